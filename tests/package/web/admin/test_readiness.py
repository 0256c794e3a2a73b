"""The readiness checks on the hosts page."""

import time
from datetime import UTC, datetime
from ipaddress import IPv4Network
from pathlib import Path
from typing import Any

from attrs import evolve

from package.web.page_lab import get, register, report_of, sighted
from provd.baremetal.pxe.boot_servers import open_network_boot
from provd.baremetal.pxe.ipxe.loaders import Loader, Loaders
from provd.cluster.monitor import ClusterReport
from provd.config.provisioning import PxeSection, Unknown
from provd.domain.baremetal.architectures import Architecture
from provd.domain.checks import blocked, ok
from provd.domain.hosts import Mac
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.proxmox.credentials.api_token import ApiToken
from provd.store import inventory_outbox
from provd.store.host_changes import Change
from provd.store.inventory_outbox import PendingRegistration
from provd.web.admin.readiness import cluster, interface, inventory, loaders, machines
from support.example_config import cluster_access
from support.namespaces import bridge, namespaces, needs_namespaces, plug
from support.timeouts import TIMEOUT

NOW = datetime(2026, 3, 1, 12, tzinfo=UTC)
MAC = Mac.parse("52:54:00:00:00:01")


async def items(parts: Parts) -> dict[str, dict[str, Any]]:
    found = await (await get(parts, "/api/readiness")).get_json()
    ready = all(item["result"] == "ok" for item in found["checks"])
    assert found["ready"] is ready
    return {item["name"]: item for item in found["checks"]}


async def test_a_new_installation(parts: Parts) -> None:
    """Lists the next steps with links, and disabled features."""
    found = await items(parts)
    assert {name: item["result"] for name, item in found.items()} == {
        "Database": "ok",
        "Disk": "ok",
        "Clock": "ok",
        "Public URL": "ok",
        "Network": "ok",
        "Ports": "ok",
        "iPXE": "ok",
        "Secure Boot": "ok",
        "Image": "ok",
        "Server types": "ok",
        "Cluster": "ok",
        "Inventory": "ok",
        "Notifications": "ok",
        "Credentials": "ok",
        "Root password": "ok",
        "Example values": "ok",
        "Database key": "ok",
        "Machines": "warning",
    }
    assert found["Cluster"]["href"] == "/cluster"
    assert "before each rebuild" in found["Cluster"]["message"]


async def test_discovered_and_registered_machines(parts: Parts) -> None:
    """The check changes with the first contact and the first host."""
    assert "None discovered" in (await items(parts))["Machines"]["message"]
    await sighted(parts, MAC, "192.0.2.7", "PXE")
    assert (await items(parts))["Machines"]["message"] == "1 discovered, none registered."
    await parts.provisioning.registry.ignore(MAC, True, "a test")
    assert "None discovered" in (await items(parts))["Machines"]["message"]
    await register(parts, "pve1")
    assert (await items(parts))["Machines"]["result"] == "ok"


async def test_pxe_unknown_ignore(parts: Parts) -> None:
    """Machines do not appear, and the check says so."""
    deaf = evolve(parts, config=evolve(parts.config, pxe=evolve(parts.config.pxe, unknown=Unknown.IGNORE)))
    assert "pxe.unknown" in machines(deaf).message
    await register(parts, "pve1")
    assert machines(deaf).result == "ok"


async def test_the_cluster_is_unknown_until_the_first_check(parts: Parts) -> None:
    """If there are credentials."""
    token = ApiToken.parse(Secret("provd@pve!reads=00000000-0000-0000-0000-000000000000"))
    access = cluster_access(parts.config.proxmox, parts.store, token=token)
    watched = evolve(parts, proxmox=evolve(parts.proxmox, access=access))
    assert cluster(watched).result == "unknown"
    parts.monitoring.cluster_monitor.last = report_of("pve1", "pve2")
    assert cluster(watched).result == "ok"
    assert cluster(watched).message == "lab: 2 nodes, quorate."


def with_network_boot(parts: Parts, name: str, subnet: str, loader_dir: Path) -> Parts:
    """A daemon that was started on this interface."""
    pxe = PxeSection(interface=name, subnet=IPv4Network(subnet), loader_dir=loader_dir)
    config = evolve(parts.config, pxe=pxe)
    return evolve(parts, config=config, baremetal=evolve(parts.baremetal, boot=open_network_boot(config)))


async def test_a_missing_interface_or_address_is_a_problem(parts: Parts, tmp_path: Path) -> None:
    """It is checked for every request."""
    there = with_network_boot(parts, "lo", "127.0.0.0/8", tmp_path)
    assert interface(there).result == "ok"
    assert "127.0.0.1 on lo" in interface(there).message
    for changed in ({"interface": "nope0"}, {"subnet": IPv4Network("192.0.2.0/24")}):
        gone = evolve(there.config, pxe=evolve(there.config.pxe, **changed))
        found = interface(evolve(there, config=gone))
        assert found.result == "blocked"
    there.baremetal.boot.trouble = "cannot open UDP port 69"
    assert interface(there).message == "PXE boot is off: cannot open UDP port 69."


def until_ok(parts: Parts) -> None:
    """The kernel reports the carrier a moment after `ip link set up`."""
    deadline = time.monotonic() + TIMEOUT
    while interface(parts).result != "ok":
        assert time.monotonic() < deadline
        time.sleep(0.01)


@needs_namespaces
async def test_a_cable_that_is_unplugged_is_a_problem(parts: Parts, tmp_path: Path) -> None:
    """Until it is plugged in again."""
    with namespaces("provd", "lan") as (here, lan):
        bridge(lan, "br0")
        plug(here, "eth0", lan, "br0", "192.0.2.1/24")
        with here.entered():
            there = with_network_boot(parts, "eth0", "192.0.2.0/24", tmp_path)
            until_ok(there)
            here.ip("link", "set", "eth0", "down")
            assert interface(there).result == "blocked"
            assert "carrier" in interface(there).message
            here.ip("link", "set", "eth0", "up")
            until_ok(there)
            here.ip("address", "delete", "192.0.2.1/24", "dev", "eth0")
            assert "no IPv4 address" in interface(there).message


async def test_missing_ipxe_builds_are_a_problem(parts: Parts, tmp_path: Path) -> None:
    """Old ones are not."""
    bare = with_network_boot(parts, "lo", "127.0.0.0/8", tmp_path)
    assert loaders(bare).result == "blocked"
    assert "BIOS and UEFI x64" in loaders(bare).message
    both = {
        kind: Loader(
            name=f"{kind}.efi",
            path=tmp_path,
            architecture=kind,
            version=None,
            signed=False,
        )
        for kind in (Architecture.BIOS, Architecture.X64)
    }
    known = Loaders(directory=tmp_path, by_name={}, usual=both)
    assert known.problems()
    found = loaders(
        evolve(bare, baremetal=evolve(bare.baremetal, boot=evolve(bare.baremetal.boot, loaders=known)))
    )
    assert found == ok("iPXE", "Available for bios, x64.")


async def test_problems(parts: Parts) -> None:
    """The worst finding of the cluster, invalid server types, and inventory errors."""
    bad = blocked("quorum", "The cluster has no quorum.", advice="Start pve2.")
    parts.monitoring.cluster_monitor.last = ClusterReport(at=NOW, survey=None, failure="", checks=[bad])
    parts.server_types.path.write_text("server_types: {compute: {boot_dsk: x}}")
    assert not parts.server_types.reload()
    found = await items(parts)
    assert found["Cluster"]["result"] == "blocked"
    assert found["Cluster"]["advice"] == "Start pve2."
    assert found["Server types"]["result"] == "blocked"
    parts.monitoring.cluster_monitor.last = ClusterReport(at=NOW, survey=None, failure="", checks=[])
    assert (await items(parts))["Cluster"]["result"] == "ok"


async def test_the_inventory(parts: Parts) -> None:
    """OK, rejected or disabled, by the last response."""
    host = await register(parts, "pve1")
    there = evolve(parts.config.infrastructure, base_url="http://192.0.2.9")
    told = evolve(parts, config=evolve(parts.config, infrastructure=there))

    assert inventory(parts).result == "ok"
    assert inventory(told).result == "ok"

    def refuse(change: Change) -> None:
        pending = PendingRegistration(
            host_id=host.id,
            hardware_id="x",
            hostname="pve1",
            ip="192.0.2.1",
            mac=str(host.mac),
            server_type_id="1",
            operation_id=None,
            next_try_at=NOW,
        )
        inventory_outbox.put(change.db, pending)
        inventory_outbox.failed(change.db, host.id, "it refuses", NOW)

    await parts.app_state.change(refuse)
    assert inventory(parts).result == "ok"
    assert inventory(told).result == "blocked"
    assert "it refuses" in inventory(told).message
