"""A host in a rebuild, and the requests of its installer."""

import json
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from provd.domain.hosts import Host, Mac
from provd.domain.operations import Kind
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.wiring import open_parts
from support.example_config import example_config

MAC = Mac("02:00:00:00:00:01")
SERVER_TYPES = """
server_types:
  nuc: {display_name: NUC, boot_disk: /dev/nvme0n1, management_nic: enp2s0, hostname_prefix: nuc}
"""


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    async with open_parts(example_config(tmp_path, server_types=SERVER_TYPES), {}) as parts:
        yield parts


def posted(*macs: Mac, serial: str = "G6", release: str = "9.2", nic: str | None = None) -> bytes:
    """The request of the PVE 9.2 installer, with upper-case MACs."""
    return json.dumps(
        {
            "$schema": {"version": "1.0"},
            "product": {"fullname": "Proxmox VE", "product": "pve", "enable_btrfs": True},
            "iso": {"release": release, "isorelease": "1"},
            "dmi": {
                "system": {"serial": serial, "uuid": "1111", "name": "NUC"},
                "baseboard": {},
                "chassis": {},
            },
            "network_interfaces": [
                {"link": nic or f"enp{number}s0", "mac": str(mac).upper()}
                for number, mac in enumerate(macs, start=2)
            ],
        }
    ).encode()


async def start_rebuild(parts: Parts, mac: Mac = MAC, *, booted: bool = True) -> Host:
    """A host with an active rebuild whose machine has loaded its boot script."""
    host = await parts.provisioning.registry.register(HostDefinition(mac=mac, server_type="nuc"), "a test")
    await parts.operations.start(host.id, Kind.REBUILD, "a test")
    if booted:
        await parts.provisioning.callbacks.boot_scripts.script(str(mac), "192.0.2.9", None)
    return parts.app_state.host(host.id)
