"""The judge notices each kind of fault, in a cluster that these tests change by themselves."""

from copy import deepcopy
from datetime import UTC, datetime

import pytest
from attrs import evolve

from deploy.lab.cluster.guests import guest_files, ha
from deploy.lab.cluster.state import ClusterNode, ClusterState
from deploy.lab.cluster.storage import contents, served_data
from scenarios.homelabs.data import Mark, held_by
from scenarios.homelabs.furnishing import furnish
from scenarios.homelabs.generator import DAY, HOUR, Backup, Disk, Guest, Homelab
from scenarios.homelabs.judge import Judge, doubles

NOW = 1_800_000_000
NODES = ("pve1", "pve2")
ROOT = "local-lvm:vm-100-disk-0"
PHOTOS = "tank:subvol-100-disk-0"
SERVER = Guest(
    vmid=100,
    name="files",
    node="pve1",
    kind="lxc",
    disks=(Disk("rootfs", "local-lvm"), Disk("mp0", "tank", False)),
    backups=(Backup("nas", HOUR), Backup("nas", 30 * DAY)),
)
CLIENT = Guest(vmid=101, name="app", node="pve2", kind="qemu", disks=(Disk("scsi0", "files"),))


def volume(key, origin, age=0):
    return {
        "key": key,
        "origin": origin,
        "data_at": str(datetime.fromtimestamp(NOW - age, UTC)) if age else None,
    }


RIGHT = (volume("rootfs", "backup", HOUR), volume("mp0", "data_disk"))


def death(volumes=RIGHT, server=SERVER, client=CLIENT):
    """The system disk of pve1 dies. Returns the state and the judge."""
    storages = dict.fromkeys(("local-lvm", "tank", "nas", "files"), NODES)
    home = Homelab(nodes=NODES, storages=storages, guests=(server, client), victim="pve1", failure="")
    state = ClusterState(nodes={name: ClusterNode(nodeid=1, links={}, online=True) for name in NODES})
    writes = furnish(state, home, NOW)
    before = deepcopy(state)
    contents.erase(state, "pve1", ["local-lvm"])
    said = {"vmid": 100, "way": "replacement", "volumes": volumes, "without": ()}
    return state, Judge.at_death(before, state, writes, [said])


def restore(state, age=HOUR):
    contents.write(state, "pve1", ROOT, str(Mark(100, "rootfs", NOW - age)))
    state.guests[0].status = "running"
    served_data.follow(state)


def kinds(findings):
    return [finding.partition(":")[0] for finding in findings]


def test_a_promise_needs_a_running_guest_with_data_of_that_age(tmp_path):
    state, judge = death()
    assert kinds(judge.broken_promises(state)) == ["broken promise"]
    restore(state, 30 * DAY)
    assert kinds([*judge.broken_promises(state), *judge.losses(state)]) == [
        "broken promise",
        "loss despite the steps",
    ]
    restore(state)
    assert not [*judge.false_forecasts("pve1"), *judge.broken_promises(state), *judge.losses(state)]
    assert not [*judge.harm(state), *doubles(state, tmp_path)]
    del state.guests[0].config["mp0"]
    assert kinds(judge.broken_promises(state)) == ["broken promise"]


@pytest.mark.parametrize(
    ("root", "storage", "expected"),
    [
        ([volume("rootfs", "nothing")], "nas", ["false loss"]),
        ([volume("rootfs", "unknown")], "nas", ["false loss"]),
        ([volume("rootfs", "nothing")], "files", []),
        ([volume("rootfs", "backup", HOUR)], "local-lvm", ["false copy"]),
        ([], "nas", ["unmentioned"]),
    ],
)
def test_a_loss_is_true_if_no_copy_can_be_read(root, storage, expected):
    _, judge = death([*root, RIGHT[1]], evolve(SERVER, backups=(Backup(storage, HOUR),)))
    assert kinds(judge.false_forecasts("pve1")) == expected


@pytest.mark.parametrize(("lacks", "expected"), [("", []), ("rootfs", ["false copy"])])
def test_an_older_backup_must_hold_the_volume_for_which_it_is_named(lacks, expected):
    server = evolve(SERVER, backups=(Backup("nas", HOUR, "rootfs"), Backup("nas", DAY, lacks)))
    backups = contents.storage_of(death(server=server)[0], "nas").backups
    root = volume("rootfs", "nothing") | {"older_backup": min(backups, key=backups.get)}
    assert kinds(death([root, RIGHT[1]], server)[1].false_forecasts("pve1")) == expected


@pytest.mark.parametrize(
    "damage",
    [
        lambda state: contents.free(state, "pve1", PHOTOS),
        lambda state: contents.write(state, "pve1", PHOTOS, str(Mark(100, "mp0", NOW - HOUR))),
        lambda state: contents.free(state, "", "files:101/vm-101-disk-0.raw"),
        lambda state: contents.storage_of(state, "nas").backup_details.popitem(),
    ],
)
def test_a_survivor_that_is_freed_or_overwritten_is_harm(damage):
    state, judge = death()
    damage(state)
    assert set(kinds(judge.harm(state))) == {"harm"}


def test_what_a_server_holds_is_as_old_as_its_volume():
    client = evolve(CLIENT, backups=(Backup("files", 60), Backup("files", DAY)))
    state, judge = death(RIGHT[:1], evolve(SERVER, disks=SERVER.disks[:1]), client)
    restore(state)
    assert held_by(state, state.guests[1]) == {"scsi0": Mark(101, "scsi0", NOW - HOUR)}
    assert list(contents.storage_of(state, "files").backups.values()) == [NOW - DAY]
    assert kinds(judge.broken_promises(state)) == ["broken promise"]


@pytest.mark.parametrize(
    "start_again",
    [
        lambda state, nodes: ha.move_guest(state, 101, "pve1"),
        lambda state, nodes: state.guests.append(evolve(state.guests[1], vmid=102)),
        lambda state, nodes: guest_files.save(nodes, evolve(state.guests[1], node="pve1")),
    ],
)
def test_a_guest_that_runs_twice_is_noticed(tmp_path, start_again):
    state, _ = death()
    guest_files.save(tmp_path / "nodes", state.guests[1])
    assert not list(doubles(state, tmp_path))
    start_again(state, tmp_path / "nodes")
    assert list(doubles(state, tmp_path)) == ["double: 101"]
