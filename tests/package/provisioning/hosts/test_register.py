"""Registering, configuring and removing hosts."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from attrs import evolve

from provd.domain.errors import Conflict, Invalid
from provd.domain.hosts import Discovery, Host, HostOptions, LocalBoot, Mac
from provd.parts import Parts
from provd.provisioning.hosts.allocator import Allocator
from provd.provisioning.hosts.register import HostDefinition
from provd.store import activity
from provd.wiring import open_parts
from support.example_config import example_config

SERVER_TYPES = """
server_types:
  nuc: {display_name: NUC, boot_disk: /dev/nvme0n1, management_nic: enp2s0, hostname_prefix: nuc}
  rack:
    display_name: Rack server
    boot_disk: /dev/sda
    hostname_prefix: rack
    addresses: {first: 192.0.2.51/24, last: 192.0.2.52, gateway: 192.0.2.1, dns: 192.0.2.2}
"""


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    async with open_parts(example_config(tmp_path, server_types=SERVER_TYPES), {}) as parts:
        yield parts


async def test_new_options_replace_all_old_ones(parts: Parts) -> None:
    """The activity log has the user."""
    first = HostOptions(mailto="ops@example.org", discovery=Discovery.BOOT_SERVER)
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=Mac("02:00:00:00:00:01"), server_type="nuc", options=first), "a test"
    )
    wishes = HostOptions(local_boot=LocalBoot.SANBOOT, loader="ipxe.efi")
    changed = await parts.provisioning.registry.configure(host.id, wishes, "somebody")
    assert changed.options == parts.app_state.host(host.id).options == wishes
    [line] = parts.store.read(lambda db: activity.latest(db, 1))
    assert line.event == "host.configured"
    assert line.message == "options changed by somebody"


async def test_rejects_invalid_options(parts: Parts) -> None:
    """For example a mirror with one disk. The host keeps its options."""
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=Mac("02:00:00:00:00:01"), server_type="nuc"), "a test"
    )
    with pytest.raises(Invalid):
        await parts.provisioning.registry.configure(
            host.id, HostOptions(filesystem="zfs", raid="raid1"), "somebody"
        )
    assert parts.app_state.host(host.id).options == HostOptions()


async def test_new_hosts_get_static_addresses(parts: Parts) -> None:
    """The first free one. A definition without an address does not take it away."""

    async def register(number: int) -> Host:
        mac = Mac(f"02:00:00:00:00:0{number}")
        return await parts.provisioning.registry.register(
            HostDefinition(mac=mac, server_type="rack"), "a test"
        )

    registered = [await register(number) for number in (1, 2)]
    addresses = [host.options.address for host in registered]
    assert [str(address.cidr) for address in addresses if address] == ["192.0.2.51/24", "192.0.2.52/24"]
    with pytest.raises(Conflict):
        await register(3)
    options = HostOptions(mailto="me@example.org")
    definition = HostDefinition(mac=registered[1].mac, server_type="rack", options=options)
    changed = await parts.app_state.change(
        lambda change: parts.provisioning.registry.update(
            change, registered[1], definition, "a test", Allocator(change.db)
        )
    )
    assert changed.options == evolve(options, address=addresses[1])
