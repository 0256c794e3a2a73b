"""Which guests are servers: from the answers of look.sh to the record, the gate and the fates."""

from types import SimpleNamespace

import pytest
import trio
from attrs import evolve

from package.cluster.dead_node.dead_node_lab import lab as lab
from package.cluster.ok_to_stop.qdevice_facts import SHUTS_DOWN, with_qdevice
from package.cluster.ok_to_stop.stop_facts import MAC, RESTART, blocked, disk, found, guest
from package.cluster.ok_to_stop.stop_facts import read as read
from provd.cluster.infrastructure_guests.wait import wait_until_answers, why_unreachable
from provd.domain.cluster.cluster import Guest, Storage
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.data_sources import awaited_servers
from provd.domain.guests.infrastructure_guests import (
    Correction,
    GuestRole,
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    Service,
)
from provd.monitoring.infrastructure_guests.probe import read_addresses, read_services
from provd.monitoring.infrastructure_guests.recorder import merge_services
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot

STORAGES = [
    Storage(id="pbs", kind="pbs", server="keeper.lan"),
    Storage(id="far", kind="nfs", server="10.7.0.9"),
    Storage(id="dumps", kind="dir", path="/mnt/my nas/dumps"),
    Storage(id="other", kind="dir", path="/mnt/my nas2"),
]
GUESTS = {
    100 + n: KnownGuest(vmid=100 + n, configured=frozenset({f"bc:24:11:00:00:0{n}"})) for n in range(1, 6)
}
CARD = "net0: name=eth0,ip=10.0.0.60/24\n"


@pytest.fixture
def node(tmp_path):
    """Guest 10N has the address 10.0.0.N."""
    root = FakeRoot(tmp_path)
    root.put("etc/network/interfaces", "iface vmbr0 inet static\n\tgateway 10.0.0.1\n#\tgateway 10.0.0.5\n")
    root.put("etc/resolv.conf", "nameserver 10.0.0.2\n")
    root.put("etc/corosync/corosync.conf", "net {\n  host: 10.0.0.3\n}\n")
    root.put("etc/fstab", "#10.0.0.5:/a /old nfs\n10.0.0.4:/a /mnt/my\\040nas/ nfs rw 0 0\n")
    root.put("etc/systemd/system/srv.mount", "[Mount]\nWhat=//10.0.0.4/b\nWhere=/srv\n")
    root.program("getent", "echo 10.0.0.5 STREAM")
    root.program(
        "ip",
        """case "$*" in
        neighbour) for n in 1 2 3 4 5; do echo "10.0.0.$n dev a lladdr bc:24:11:00:00:0$n STALE"; done;;
        *10.7.*) echo "$3 via 10.0.0.1 dev a";; esac""",
    )
    root.program("findmnt")
    for name in ("ping", "dig", "mount", "mountpoint", "corosync-quorumtool"):
        root.program(name, "exit 1")
    return root


async def visited(record, node, name="pve1"):
    seen = {name: await read_services(node.run, name, STORAGES)}
    return merge_services(record, seen, ["pve1", "pve2"], STORAGES)


async def test_each_role_is_found_and_outlasts_an_outage(node):
    record = await visited(InfrastructureGuests(candidates=GUESTS), node)
    assert [(guest.vmid, guest.role, guest.storage or guest.path) for guest in record.all] == [
        (101, "gateway", ""),
        (102, "name_server", ""),
        (103, "qdevice", ""),
        *((104, "storage", place) for place in ("/mnt/my nas", "/srv", "dumps")),
        (105, "backup_server", "pbs"),
    ]
    assert [record.needed_for(storage.id) for storage in STORAGES] == [{102, 105}, {101}, {104}, set()]
    assert [len(record.of_path("/srv/photos", node)) for node in ("PVE1", "pve2")] == [1, 0]

    node.program("getent", "exit 2")
    node.program("ip", "")
    assert (await visited(record, node)).all == record.all
    assert merge_services(record, {}, ["pve1"], STORAGES).all == record.all
    assert merge_services(record, {}, ["pve1"], []).of_storage("pbs") == ()

    node.program("ip", "echo 10.0.0.1 dev a lladdr 00:11:32:00:00:01 STALE")
    assert (await visited(record, node, "pve2")).of_guest(101) == (), "another machine has the address"


async def test_a_guest_agent_tells_of_a_card_that_is_passed_through():
    async def get(path):
        assert path == "/nodes/pve1/qemu/100/agent/network-get-interfaces"
        cards = {"lo": "127.0.0.1", "docker0": "172.17.0.1", "Local Area Connection": "10.0.0.1"}
        rows = [{"name": name, "ip-addresses": [{"ip-address": ip}]} for name, ip in cards.items()]
        return {"result": [*rows, {"name": "igb1", "hardware-address": MAC}]}

    asked = Guest(vmid=100, kind="qemu", node="pve1", name="", status="running")
    assert await read_addresses(SimpleNamespace(get=get), asked) == {"10.0.0.1", MAC.lower()}


@pytest.mark.parametrize(
    ("of_a", "of_b", "locked"),
    [("a", "", [1]), ("ax", "a", []), ("a", "a", [1]), ("b", "a", [1, 2]), ("b", "x", []), ("", "", [])],
)
def test_backups_that_need_their_own_guest(of_a, of_b, locked):
    record = InfrastructureGuests(
        candidates={n: KnownGuest(vmid=n, backups_on=frozenset(on)) for n, on in enumerate((of_a, of_b), 1)},
        corrections=tuple(
            Correction(vmid=n, role=InfrastructureRole.STORAGE, storage=name)
            for n, name in enumerate("ab", 1)
        ),
    )
    assert [guest.vmid for guest in record.locked_in] == locked


@pytest.mark.parametrize(("storage", "is_denied"), [("vm-by-mac", True), ("nas", False), ("fstab", False)])
async def test_the_gate_honours_a_correction(read, storage, is_denied):
    guests = guest(160, f"net0: hwaddr={MAC}", kind="lxc"), guest(100, disk(storage), on="pve1")
    word = Correction(
        vmid=160, role=InfrastructureRole.STORAGE, is_denied=is_denied, storage="" if is_denied else storage
    )
    assert bool(blocked(RESTART, await read(RESTART, *guests))) is is_denied
    assert (
        bool(
            blocked(
                RESTART,
                await read(RESTART, *guests, infrastructure_guests=InfrastructureGuests(corrections=(word,))),
            )
        )
        is not is_denied
    )


async def test_the_owner_names_the_guest_of_the_qdevice(read):
    record = InfrastructureGuests(corrections=(Correction(vmid=100, role=InfrastructureRole.QDEVICE),))
    facts = await with_qdevice(read, SHUTS_DOWN, "10.0.0.50", fixed=[100], infrastructure_guests=record)
    assert found(SHUTS_DOWN, facts, "quorum").final


async def test_a_storage_that_has_died_with_its_guest_is_not_asked(lab):
    lab.storages["its"] = {"type": "nfs", "shared": 1, "server": "10.0.0.60", "content": "images,backup"}
    saved, stored, server = await lab.recoveries(
        "rootfs: local-lvm:a\n", "rootfs: its:b\n", f"{CARD}rootfs: local-lvm:c\nmp0: tank:d\n", kind="lxc"
    )
    assert [awaited_servers(recovery.guest) for recovery in (saved, stored, server)] == [(102,), (102,), ()]
    assert [len(recovery.guest.disks_wait_for) for recovery in (saved, stored)] == [0, 1]
    assert saved.guest.holds_own_backup is False
    assert server.guest.holds_own_backup is True
    assert "CT 102" in saved.message
    assert "mp0 (tank:d) is on a data disk" in server.message
    assert not [call for node in lab.nodes.values() for call in node.calls() if "/its/" in call]


async def test_a_bind_mount_waits_for_its_server_and_a_named_storage_for_dns(lab):
    lab.storages["far"] = {"type": "pbs", "shared": 1, "server": "far.lan", "content": "backup"}
    services = (
        Service(role=InfrastructureRole.STORAGE, host="10.0.0.60", path="/mnt/a", node="pve3"),
        Service(role=InfrastructureRole.NAME_SERVER, host="10.0.0.60", node="pve1"),
        Service(
            role=InfrastructureRole.BACKUP_SERVER, host="far.lan", storage="far", node="pve1", needs_dns=True
        ),
    )
    lab.view = evolve(lab.view, infrastructure_guests=InfrastructureGuests(services=services))
    client, _ = await lab.recoveries("rootfs: local-lvm:a\nmp0: /mnt/a/photos,mp=/a\n", CARD, kind="lxc")
    awaited = (*client.guest.disks_wait_for, *client.guest.backups_wait_for)
    assert [(guest.vmid, guest.role) for guest in awaited] == [(101, "storage"), (101, "name_server")]


@pytest.mark.parametrize(
    ("role", "path", "program", "body"),
    [
        (InfrastructureRole.GATEWAY, "", "ping", ""),
        (InfrastructureRole.GATEWAY, "", "ip", "echo 10.0.0.1 dev a lladdr b REACHABLE"),
        (InfrastructureRole.NAME_SERVER, "", "dig", ""),
        (InfrastructureRole.STORAGE, "/mnt/my nas", "mount", ""),
    ],
)
async def test_a_server_answers(node, role, path, program, body):
    server = GuestRole(role=role, vmid=100, address="10.0.0.1", path=path)
    node.put("mnt/my nas/file", "")
    assert await why_unreachable(node.run, server)
    node.program(program, body)
    assert await why_unreachable(node.run, server) == ""


@pytest.mark.parametrize(("error", "is_dropped"), [("Stale file handle", True), ("Host is down", False)])
@pytest.mark.parametrize("path", ["", "/mnt/my nas"])
async def test_only_a_stale_mount_is_detached(node, path, error, is_dropped):
    node.program("stat", f"echo 'stat: cannot read: {error}' >&2; exit 1")
    for name in ("ping", "umount", "pvesh"):
        node.program(name)
    await why_unreachable(
        node.run,
        GuestRole(role=InfrastructureRole.STORAGE, vmid=100, address="10.0.0.4", storage="a", path=path),
    )
    assert (f"umount --lazy {node.root}{path or '/mnt/pve/a'}" in node.calls()) is is_dropped


async def test_a_qdevice_answers_on_its_port(node):
    server = GuestRole(role=InfrastructureRole.QDEVICE, vmid=100, address="127.0.0.1")
    with trio.socket.socket() as listener:
        await listener.bind((server.address, 0))
        node.put("etc/pve/corosync.conf", f"net {{\n port: {listener.getsockname()[1]}\n}}\n")
        assert await why_unreachable(node.run, server)
        listener.listen()
        assert await wait_until_answers(node.run, server) == ""


async def test_the_wait_outlasts_errors_and_is_bounded(autojump_clock):
    async def run(_command):
        if trio.current_time() < 10:
            raise SshFailed("refused")
        if trio.current_time() < 100:
            await trio.sleep_forever()
        return Completed(0, "", "")

    server = GuestRole(role=InfrastructureRole.STORAGE, vmid=100, storage="nas")
    assert "refused" in await wait_until_answers(run, server, 30)
    assert trio.current_time() == 30
    assert await wait_until_answers(run, server) == ""


@pytest.mark.parametrize("program", ["cat", "findmnt"])
async def test_a_failed_read_is_not_a_node_without_servers(node, program):
    node.program(program, "echo broken >&2; exit 1")
    with pytest.raises(ClusterFailed, match="broken"):
        await read_services(node.run, "pve1", STORAGES)
