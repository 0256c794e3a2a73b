"""Where guests really have their data: from the answers of the API and of view.sh to the checks."""

from functools import partial

import pytest
from attrs import evolve

from package.cluster.ok_to_stop.stop_facts import (
    DISKS,
    MAC,
    REBUILD,
    REMOVAL,
    RESTART,
    blocked,
    disk,
    found,
    guest,
    node,
)
from package.cluster.ok_to_stop.stop_facts import read as read
from package.provisioning.preflight.rebuild_facts import cluster
from provd.cluster.drain.plan import plan_guests
from provd.cluster.ok_to_stop import conditions
from provd.cluster.ok_to_stop.replies import parse_view, view_command
from provd.cluster.ok_to_stop.storage import storage as check_storage
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain import checks
from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Result
from provd.domain.cluster.cluster import HaService, Task
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.guests.infrastructure_guests import Correction, InfrastructureGuests, InfrastructureRole
from provd.domain.operations import Safeguards


def recovery_option(stop_request, facts):
    plan = plan_guests(stop_request, facts)
    return "blocks" if blocked(stop_request, facts) else "stays" if plan.staying else plan.moves[0].way


async def test_the_advice_for_a_container_with_a_bind_mount_lets_it_stay(read):
    async def container(storage, status):
        lines = f"rootfs: {storage}:subvol-100-disk-0", "mp0: /tank/photos,mp=/srv"
        return await read(REBUILD, guest(100, *lines, kind="lxc", status=status), fixed=[100])

    assert "`provd manual guests`" in found(REBUILD, await container("local-zfs", "running"), "guests").advice
    assert recovery_option(REBUILD, await container("local-zfs", "stopped")) == "blocks"
    assert recovery_option(REBUILD, await container("tank", "stopped")) == "stays"


@pytest.mark.parametrize(
    ("storage", "stopped_in_rebuild", "running_in_restart"),
    [
        *((name, "migrates", "migrates") for name in ("local", "local-lvm", "local-zfs", "fast")),
        *((name, "migrates", "migrates") for name in ("linked", "unmounted", "ram")),
        *((name, "stays", "migrates") for name in ("data", "tank", "vg")),
        *((name, "migrates", "migrates") for name in ("nas", "ceph", "san", "ocfs", "fstab")),
        *((name, "blocks", "blocks") for name in ("claimed", "lvm-claimed", "self", "nfs-system", "on-lun")),
        *((name, "stays", "blocks") for name in ("nfs-tank", "nfs-name", "nfs-v6", "smb")),
    ],
)
async def test_a_guest_of_the_node(read, storage, stopped_in_rebuild, running_in_restart):
    stopped = guest(100, disk(storage), status="stopped")
    running = guest(100, disk(storage))
    assert recovery_option(REBUILD, await read(REBUILD, stopped)) == stopped_in_rebuild
    assert recovery_option(RESTART, await read(RESTART, running)) == running_in_restart
    assert recovery_option(RESTART, await read(RESTART, stopped)) == "stays"


@pytest.mark.parametrize(
    "lines",
    [
        [disk("tank"), "efidisk0: local-lvm:vm-100-disk-1"],
        [disk("tank"), "unused0: local:100/vm-100-disk-1.raw"],
        [disk("tank"), "vmstate: local-lvm:vm-100-state-suspend"],
        [disk("tank"), "[before]", disk("local-lvm")],
        [disk("tank"), "scsi1: /dev/zvol/rpool/own"],
        [disk("tank"), "scsi1: /dev/sda4,shared=1"],
        [disk("tank"), "args: -drive file=/srv/photos/a,if=virtio"],
        [disk("tank"), "args: -virtfs local,id=a,path=/srv/photos,mount_tag=a"],
        [disk("tank"), "virtiofs0: dirid=photos,cache=auto"],
        [disk("dir"), "virtiofs0: photos"],
        [disk("tank"), "virtiofs0: unknown"],
        [disk("tank"), "mp0: /mnt/bound,mp=/media"],
        [disk("tank"), "lxc.mount.entry: /usr/local/data data none bind 0 0"],
        [disk("tank"), "lxc.mount.entry: /etc/letsencrypt certs none bind 0 0"],
        [disk("tank"), "lxc.cap.drop: ", "lxc.mount.entry: /srv/photos srv none bind 0 0"],
        [disk("tank"), "lxc.cap.drop:", "lxc.mount.entry: /srv/photos srv none bind 0 0"],
        *([disk(name)] for name in ("linked", "unmounted", "ram", "fast", "pair")),
    ],
)
async def test_one_part_on_an_erased_disk_keeps_a_guest_from_staying(read, lines):
    facts = await read(REBUILD, guest(100, *lines, status="stopped"), fixed={100})
    assert blocked(REBUILD, facts)["guests"] == {100}


@pytest.mark.parametrize(
    ("line", "result"),
    [
        ("ide2: local:iso/a.iso,media=cdrom", Result.WARNING),
        ("ide2: none,media=cdrom", Result.OK),
        ("scsi1: /dev/sdb2", Result.OK),
        ("virtiofs0: kept", Result.OK),
        ("scsi1: local:100/linked.raw", Result.WARNING),
    ],
)
async def test_a_guest_stays_with(read, line, result):
    facts = await read(REBUILD, guest(100, disk("tank"), line, status="stopped"))
    assert recovery_option(REBUILD, facts) == "stays"
    assert found(REBUILD, facts, "stopped guests").result == result


async def test_a_mapped_directory_only_ties_a_guest_if_it_would_be_lost(read):
    running = guest(100, disk("nas"), "virtiofs0: photos")
    assert recovery_option(RESTART, await read(RESTART, running)) == "migrates"
    assert recovery_option(REBUILD, await read(REBUILD, running)) == "blocks"


async def test_a_shared_volume_group_may_be_on_a_target_of_the_node(read):
    facts = await read(RESTART, guest(100, disk("san"), on="pve1"), more={"lun"})
    assert blocked(RESTART, facts) == {"storage": {100}}


NAS_IN_A_CONTAINER = guest(
    139, f"net0: name=eth0,hwaddr={MAC}", "rootfs: nas:139/vm-139-disk-0.raw", kind="lxc"
)


@pytest.mark.parametrize("storage", ["fabric", "on-fabric"])
async def test_a_guest_that_serves_nvme_over_fabrics_does_not_stop_under_its_users(read, storage):
    facts = await read(RESTART, NAS_IN_A_CONTAINER, guest(100, disk(storage), on="pve1"))
    assert blocked(RESTART, facts) == {"storage": {100}}


@pytest.mark.parametrize("storage", ["plugin", "on-plugin"])
async def test_a_storage_of_an_unknown_type_may_depend_on_each_guest_that_stops(read, storage):
    async def result(*corrections, user="running"):
        facts = await read(
            RESTART,
            NAS_IN_A_CONTAINER,
            guest(100, disk(storage), on="pve1", status=user),
            infrastructure_guests=InfrastructureGuests(corrections=corrections),
        )
        return check_storage(RESTART, facts).result

    named = partial(Correction, vmid=139, role=InfrastructureRole.STORAGE)
    assert await result() is Result.UNKNOWN
    assert await result(named(storage=storage)) is Result.BLOCKED
    assert await result(named(is_denied=True)) is Result.WARNING
    assert await result(named(is_denied=True, storage=storage)) is Result.WARNING
    assert await result(named(is_denied=True, storage="nas")) is Result.UNKNOWN
    assert await result(user="stopped") is Result.WARNING


async def test_a_shared_volume_group_may_be_on_a_disk_that_could_not_be_read(read):
    facts = await read(REBUILD, guest(100, disk("san"), status="stopped"))
    assert recovery_option(REBUILD, evolve(facts, contents={})) == "blocks"


@pytest.mark.parametrize("storage", ["data", "tank", "vg", "fast", "pair", "local-lvm"])
async def test_no_guest_stays_on_a_node_whose_disks_could_not_be_read(read, storage):
    facts = await read(REBUILD, guest(100, disk(storage), status="stopped"), fixed={100})
    assert blocked(REBUILD, evolve(facts, machine=Identity(), contents={})) == {"guests": {100}}


async def test_a_removed_node_is_not_in_maintenance(read):
    assert (await read(RESTART, ha_maintenance=frozenset({"pve2", "gone"}))).others_off == {"pve2"}


@pytest.mark.parametrize(
    "stop_request", [evolve(REBUILD, erased_disks=DISKS[2:3]), evolve(REBUILD, erased_disks=()), REMOVAL]
)
async def test_a_data_disk_is_only_safe_if_it_is_known_to_stay_in_the_cluster(read, stop_request):
    facts = await read(stop_request, guest(100, disk("tank"), status="stopped"), fixed={100})
    assert blocked(stop_request, facts) == {"guests": {100}}


@pytest.mark.parametrize(("state", "expected"), [("stopped", "blocks"), ("disabled", "stays")])
async def test_ha_would_take_a_stopped_service_away_from_its_disk(read, state, expected):
    service = HaService(sid="vm:100", node="pve3", state=state)
    stopped = guest(100, disk("tank"), status="stopped")
    assert (
        recovery_option(REBUILD, await read(REBUILD, stopped, fixed={100}, ha_services=(service,)))
        == expected
    )


@pytest.mark.parametrize(
    ("line", "while_it_runs", "while_it_is_stopped"),
    [
        *((disk(name), False, False) for name in ("local", "claimed", "tank", "nas", "fstab", "san")),
        *((disk(name), True, False) for name in ("nfs-tank", "nfs-name", "nfs-v6", "smb")),
        *((disk(name), True, True) for name in ("nfs-system", "on-lun")),
        ("ide2: nfs-system:iso/a.iso,media=cdrom", True, False),
        ("unused0: nfs-system:100/a.raw", False, True),
        ("mp0: /mnt/media/films,mp=/films", True, False),
        ("lxc.mount.entry: /mnt/share srv none bind 0 0", True, True),
        ("mp0: /mnt/nas,mp=/films", False, False),
    ],
)
async def test_a_guest_of_another_node(read, line, while_it_runs, while_it_is_stopped):
    """Whether it blocks a restart while it runs, and a rebuild while it is stopped."""
    for stop_request, status, blocks in (
        (RESTART, "running", while_it_runs),
        (REBUILD, "stopped", while_it_is_stopped),
    ):
        facts = await read(stop_request, guest(100, line, on="pve1", status=status))
        assert blocked(stop_request, facts) == ({"storage": {100}} if blocks else {}), stop_request.purpose


async def test_a_node_that_was_not_read_can_pass_on_a_share_of_the_erased_disk(read):
    facts = await read(
        REBUILD, guest(100, disk("passed-on"), on="pve1", status="stopped"), more=["nfs-system"]
    )
    assert blocked(REBUILD, facts) == {"storage": {100}}


async def test_a_disk_that_a_migration_has_left_behind_blocks(read):
    read.roots["pve3"].put("var/lib/vz/images/100/vm-100-disk-0.raw", "")
    moved = guest(100, disk("claimed"), on="pve1", status="stopped")
    assert blocked(REBUILD, await read(REBUILD, moved)) == {"storage": {100}}
    read.roots["pve1"].put("var/lib/vz/images/100/vm-100-disk-0.raw", "")
    assert blocked(REBUILD, await read(REBUILD, moved)) == {}


@pytest.mark.parametrize("storage", ["vm-by-mac", "vm-by-address", "vm-by-name"])
async def test_a_storage_in_a_guest_stops_with_it(read, storage):
    lines = (
        f"net0: virtio={MAC},bridge=vmbr0",
        "ipconfig0: ip=10.5.0.60/24,gw=10.5.0.1",
        disk("local-lvm", 60),
    )
    user = guest(100, disk(storage), on="pve1")
    assert blocked(RESTART, await read(RESTART, guest(60, *lines, name="TrueNAS"), user)) == {}
    for stopping in ({"kind": "lxc"}, {"status": "stopped"}):
        facts = await read(RESTART, guest(60, *lines, name="truenas", **stopping), user)
        assert blocked(RESTART, facts) == {"storage": {100}}
    stopped = guest(100, disk(storage), on="pve1", status="stopped")
    facts = await read(REBUILD, guest(60, *lines, name="truenas"), stopped, fixed={60})
    assert blocked(REBUILD, facts) == {"guests": {60}, "storage": {100}}


async def test_a_server_that_may_be_a_guest_is_named(read):
    guests = guest(60, kind="lxc"), guest(100, disk("routed"), on="pve1"), guest(101, disk("nas"), on="pve1")
    check = found(RESTART, await read(RESTART, *guests), "storage")
    assert check.result == Result.WARNING
    assert "10.7.0.1" in check.message
    assert "10.0.0.50" not in check.message


async def test_a_backup_server_on_the_node(read):
    backup = (Task(node="pve1", kind="vzdump"),)
    assert blocked(REBUILD, await read(REBUILD, more={"pbs-system"})) == {"shares": set()}
    facts = await read(REBUILD, more={"pbs-tank"}, tasks=backup)
    assert blocked(REBUILD, facts) == {}
    assert found(REBUILD, facts, "tasks").waits is True
    assert not found(REBUILD, await read(REBUILD, more={"nas"}, tasks=backup), "tasks").waits


@pytest.mark.parametrize(
    ("line", "running_in_restart", "stopped_in_rebuild"),
    [
        ("dev0: /dev/ttyUSB0,gid=20", "blocks", "migrates"),
        ("dev1: mode=0660,path=/dev/ttyACM0", "blocks", "migrates"),
        ("dev0: /dev/dri/renderD128", "migrates", "migrates"),
        ("lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file", "migrates", "migrates"),
        ("lxc.mount.entry: /dev/net dev/net none bind,create=dir", "migrates", "migrates"),
        ("lxc.mount.entry: /etc/localtime etc/localtime none bind,ro 0 0", "migrates", "migrates"),
        ("lxc.mount.entry: /dev/ttyUSB0 dev/ttyUSB0 none bind,optional,create=file", "blocks", "migrates"),
        ("lxc.mount.entry: /dev/ttyUSB1 dev/ttyUSB1 none bind,optional,create=file", "migrates", "migrates"),
        ("lxc.mount.entry = /srv/photos srv none bind 0 0", "blocks", "blocks"),
        ("lxc.mount.entry:\t/srv/photos/\tsrv none bind 0 0", "blocks", "blocks"),
        ("lxc.mount.entry: /tank/photos srv none bind 0 0", "blocks", "stays"),
        ("lxc.mount.entry: /mnt/nas srv none bind 0 0", "migrates", "migrates"),
        ("lxc.mount.entry: tmpfs tmp tmpfs defaults", "migrates", "migrates"),
        ("mp0: /srv/photos,mp=/srv,shared=1", "blocks", "blocks"),
        ("mp0: /mnt/nas,mp=/srv,shared=1", "migrates", "migrates"),
    ],
)
async def test_devices_and_paths_of_a_container(read, line, running_in_restart, stopped_in_rebuild):
    lines = (line, "lxc.mount.entry: /dev/null dev/null none bind")
    assert recovery_option(RESTART, await read(RESTART, guest(100, *lines, kind="lxc"))) == running_in_restart
    stopped = guest(100, *lines, kind="lxc", status="stopped")
    assert recovery_option(REBUILD, await read(REBUILD, stopped)) == stopped_in_rebuild


async def test_an_override_gives_up_only_the_guests_that_it_names(read):
    guests = [guest(vmid, disk("nfs-system", vmid), on="pve1") for vmid in (100, 101)] + [
        guest(102),
        guest(103),
    ]
    due = evolve(REBUILD, is_due=True, discarded=frozenset({100, 102}))
    forced = Safeguards(overridden=("guests", "storage"), unread=())
    waited_for = conditions.obstacles(conditions.check(due, await read(due, *guests)), forced)
    assert {check.name: [guest.vmid for guest in check.guests] for check in waited_for} == {
        "guests": [103],
        "storage": [101],
    }


@pytest.mark.parametrize("broken", ["findmnt", "ip", "realpath"])
async def test_a_failing_program_is_no_empty_answer(tmp_path, broken):
    root = node(tmp_path, "pve3")
    root.program(broken, "exit 1")
    with pytest.raises(ClusterFailed):
        parse_view(await root.run(view_command(["/srv"])), ["/srv"])


@pytest.mark.parametrize(
    "unread", [{"configs": NoAnswer("no route")}, {"views": {"pve1": NoAnswer("no route")}}]
)
async def test_what_provd_cannot_read_blocks(read, unread):
    facts = evolve(await read(RESTART, guest(100, disk("local"), on="pve1")), **unread)
    assert found(RESTART, facts, "storage").result is Result.UNKNOWN


@pytest.mark.parametrize(
    ("now", "after_a_finding", "after_a_failed_read"),
    [
        (checks.blocked("a", "It is lost."), True, False),
        (checks.unknown("a", "provd could not read it."), False, True),
        (checks.waiting("a", "A task runs."), False, False),
        (checks.impossible("a", "It is lost."), False, False),
        (checks.blocked("b", "It is lost."), False, False),
    ],
)
def test_an_override_covers_only_what_it_has_seen(now, after_a_finding, after_a_failed_read):
    assert conditions.is_overridden(now, Safeguards(overridden=("a",), unread=())) is after_a_finding
    assert conditions.is_overridden(now, Safeguards(overridden=("a",), unread=("a",))) is after_a_failed_read


async def test_backups_are_not_given_up_with_a_guest(read):
    facts = await read(REBUILD, guest(100, disk("nfs-system"), on="pve1"), more={"pbs-system"})
    assert blocked(REBUILD, facts) == {"storage": {100}, "shares": set()}


async def test_a_stopped_guest_does_not_serve_the_address_of_another_machine(read):
    former = guest(60, "ipconfig0: ip=10.0.0.50/24", status="stopped")
    assert blocked(RESTART, await read(RESTART, former, guest(100, disk("nas"), on="pve1"))) == {}


async def test_a_migration_may_lead_to_the_node(read):
    facts = await read(RESTART, tasks=(Task(node="pve1", kind="qmigrate"),))
    assert found(RESTART, facts, "tasks").waits


async def test_a_restart_waits_for_the_node_that_a_rebuild_has_removed(read):
    facts = await read(RESTART, cluster=cluster(3).without_node("pve2"))
    assert "has no quorum for the minutes" in found(RESTART, facts, "quorum").message
    assert found(RESTART, evolve(facts, away=Away(returning=frozenset({"pve2"}))), "quorum").waits


async def test_a_node_does_not_go_away_between_two_restores_of_a_rescue(read):
    facts = await read(RESTART, tasks=())
    assert not found(RESTART, facts, "tasks").waits
    assert found(RESTART, evolve(facts, away=Away(receiving=frozenset({facts.name}))), "tasks").waits
