"""From what each guest would come back, and why a copy is missing."""

import pytest
from attrs import evolve

from package.recovery.forecast.forecast_lab import DATA, gaps, ways
from package.recovery.forecast.forecast_lab import lab as lab
from package.recovery.forecast.scripted_cluster import SERVER, SERVES, share
from provd.domain.guests.infrastructure_guests import InfrastructureRole, Service
from provd.domain.recovery.forecast.gaps import gaps_of, risk_of


@pytest.mark.parametrize(
    ("size", "on", "backup", "expected"),
    [
        (3, "nas", "", ["rescue shared"] * 2),
        (3, "local-lvm", "nas", ["rescue backup:5"] * 2),
        (3, "local-lvm", "local", ["none nothing"] * 2),
        (3, "local-lvm", "usb", ["replacement backup:5", "none nothing"]),
        (3, "local-lvm", "own", ["replacement backup:5", "none nothing"]),
        (3, "tank", "", ["replacement data_disk", "none nothing"]),
        (3, "own", "", ["replacement data_disk", "none nothing"]),
        (1, "nas", "", ["replacement shared"] * 2),
        (1, "tank", "nas", ["replacement data_disk", "replacement backup:5"]),
        (1, "local-lvm", "local", ["none nothing"] * 2),
        (1, "local-lvm", "usb", ["replacement backup:5", "none nothing"]),
    ],
)
async def test_only_a_copy_that_survives_counts(lab, size, on, backup, expected):
    lab.shrink(size)
    lab.storages["usb"] = {"type": "dir", "path": "/mnt/data", "content": "backup"}
    lab.storages["own"] = share("10.0.0.3", export="/mnt/data/export")
    lab.guest(100, on=on)
    if backup:
        lab.back_up(100, backup, 5)
    found = await lab.observe()
    assert ways(found) == expected
    assert risk_of(found) == ("loss" if "none" in expected[1] else None)


@pytest.mark.parametrize(
    ("job", "reason", "command"),
    [
        ({"all": 1, "enabled": 0}, "job_disabled", "pvesh set /cluster/backup/night --enabled 1"),
        ({"all": 1, "node": "pve1"}, "job_elsewhere", "pvesh set /cluster/backup/night --delete node"),
        ({"vmid": "100,101"}, "job_without_result", "vzdump 100 101 --storage nas"),
        ({"all": 1, "exclude": "100,101"}, "no_job", "pvesh create /cluster/backup --vmid 100,101"),
        ({"all": 1, "storage": "local"}, "no_job", "pvesh create /cluster/backup --vmid 100,101"),
    ],
)
async def test_a_job_explains_a_gap_and_never_closes_it(lab, job, reason, command):
    lab.jobs = [{"id": "night", "storage": "nas"} | job]
    for vmid in (100, 101, 102):
        lab.guest(vmid)
    lab.back_up(101, "nas", 500)
    lab.back_up(102, "nas", 5)
    [gap] = gaps_of([await lab.observe()])
    assert gap.name == reason
    assert gap.severity == "loss"
    assert gap.guests == (100, 101)
    assert gap.commands[0].line.startswith(command)


async def test_each_volume_and_directory_outside_the_backup_is_named(lab):
    lab.guest(100, DATA, "mp1: /srv,mp=/srv", "unused0: local-lvm:vm-100-disk-2")
    lab.back_up(100, "nas", 5)
    found = await lab.observe()
    assert ways(found) == [
        "replacement backup:5 data_disk nothing nothing",
        "rescue backup:5 nothing nothing nothing",
    ]
    assert {gap[0] for gap in gaps(found)} == {"excluded", "outside", "unused"}


@pytest.mark.parametrize(
    ("data", "own_backup", "expected"),
    [
        (DATA, "nas", ["replacement backup:5", "none nothing"]),
        (DATA, "inner", ["by_hand backup:5", "none nothing"]),
        (f"{DATA},backup=1", "nas", ["rescue backup:50"] * 2),
        (DATA.replace("tank", "nas"), "nas", ["rescue backup:5"] * 2),
        (DATA.replace("tank", "local-lvm"), "nas", ["none nothing"] * 2),
    ],
)
async def test_backups_on_a_guest_are_as_safe_and_as_new_as_its_data(lab, data, own_backup, expected):
    lab.storages["inner"] = share(SERVER, export="/data")
    lab.guest(139, SERVES, data)
    lab.guest(100)
    for vmid, storage, hours in ((139, own_backup, 20), (100, "inner", 5), (100, "inner", 50)):
        lab.back_up(vmid, storage, hours)
    found = await lab.observe()
    assert ways(found) == expected
    assert any(gap[:2] == ("storage_dies", "inner") for gap in gaps(found)) == ("none" in expected[1])


async def test_a_guest_on_another_node_shares_the_recovery_of_its_file_server(lab):
    lab.storages["inner"] = share(SERVER, export="/data")
    lab.guest(139, SERVES, DATA)
    lab.back_up(139, "nas", 5)
    lab.guest(100, on="inner", node="pve1")
    lab.guest(101, on="nas", node="pve1")
    found = await lab.observe()
    assert ways(found) == ["server data_disk", "none nothing"]
    assert [stop.guests for stop in found.scenarios[0].stops if stop.name == "other guests"] == [(100,)]


@pytest.mark.parametrize(
    ("origin", "expected"),
    [("10.0.0.3", "none nothing"), (SERVER, "none nothing"), ("10.0.0.50", "rescue shared")],
)
async def test_a_share_that_another_node_passes_on_dies_with_its_origin(lab, origin, expected):
    lab.storages["first"] = share(origin, export="/srv/vms")
    lab.storages["second"] = share("10.0.0.2", export="/mnt/pve/first/more")
    lab.guest(139, SERVES)
    lab.guest(100, on="second")
    assert ways(await lab.observe()) == [expected] * 2


@pytest.mark.parametrize("origin", ["10.0.0.3", SERVER])
async def test_a_guest_on_another_node_stops_with_the_origin_of_its_share(lab, origin):
    lab.storages["first"] = share(origin, export="/srv/vms")
    lab.storages["second"] = share("10.0.0.2", export="/mnt/pve/first/more")
    lab.guest(139, SERVES)
    lab.guest(100, on="second", node="pve1")
    assert ways(await lab.observe()) == ["none nothing"] * 2


async def test_a_router_is_not_restored_from_behind_itself(lab):
    nas = Service(role=InfrastructureRole.STORAGE, host="10.0.0.50", storage="nas", node="pve3", via=SERVER)
    lab.uses(nas, Service(role=InfrastructureRole.GATEWAY, host=SERVER, node="pve3"))
    lab.guest(100, SERVES)
    lab.back_up(100, "nas", 5)
    found = await lab.observe()
    assert ways(found) == ["by_hand backup:5"] * 2
    assert risk_of(found) == "obstacle"


@pytest.mark.parametrize("on", ["local-lvm", "nas"])
async def test_a_storage_that_does_not_answer_is_neither_safe_nor_a_loss(lab, on):
    lab.guest(100, on=on)
    lab.silent = {"nas"}
    found = await lab.observe()
    assert ways(found) == ["none unknown"] * 2
    assert gaps(found) == [("unread", "nas", "unknown", (100,))]


async def test_without_saved_settings_no_disk_is_known_to_survive(lab):
    lab.guest(100, on="tank")
    lab.settings = None
    assert ways(await lab.observe()) == ["none unknown", "none nothing"]


async def test_ceph_on_the_only_node_is_no_shared_storage(lab):
    lab.shrink(1)
    lab.survey = evolve(lab.survey, ceph_nodes=frozenset({"pve3"}))
    lab.storages["pool"] = {"type": "rbd", "shared": 1}
    lab.guest(100, on="pool")
    assert ways(await lab.observe()) == ["none unknown"] * 2


@pytest.mark.parametrize(
    ("template", "expected"), [(0, [("replication", "100-0", "outdated", (100,))]), (1, [])]
)
async def test_an_old_copy_is_a_gap_unless_its_guest_cannot_run(lab, template, expected):
    lab.guest(100, f"template: {template}", on="tank", status="stopped")
    lab.replicate(100, 500)
    found = await lab.observe()
    assert ways(found) == ["rescue replica:500"] * 2
    assert gaps(found) == expected


@pytest.mark.parametrize(
    ("storage", "way", "severity"), [("nas", "replacement", "note"), ("local", "by_hand", "obstacle")]
)
async def test_a_guest_that_fits_nowhere_waits_for_its_node(lab, storage, way, severity):
    lab.guest(100, "memory: 65536")
    lab.back_up(100, storage, 5, node="pve1")
    found = await lab.observe()
    assert ways(found) == [f"{way} backup:5"] * 2
    assert found.scenarios[0].fits is False
    assert gaps(found) == [("room", "", severity, (100,))]


@pytest.mark.parametrize(
    ("qdevice", "expected"),
    [("", ["note"]), ("10.0.0.9", []), (SERVER, ["obstacle"]), ("10.0.0.3", ["obstacle"])],
)
async def test_the_votes_are_counted_without_a_qdevice_that_dies_too(lab, qdevice, expected):
    lab.shrink(2, qdevice_votes=int(bool(qdevice)))
    lab.uses(Service(role=InfrastructureRole.QDEVICE, host=qdevice, node="pve3"))
    lab.guest(100, SERVES, on="nas")
    found = await lab.observe()
    assert [gap[2] for gap in gaps(found) if gap[0] == "quorum"] == expected
    assert found.lowers_votes == (not qdevice)


async def test_a_backup_is_opened_again_only_after_a_change_of_its_key(lab):
    async def opens():
        lab.commands.clear()
        assert ways(await lab.observe()) == ["rescue backup:5"] * 2
        return any("extractconfig" in command for command in lab.commands)

    lab.guest(100)
    lab.back_up(100, "nas", 5)
    assert await opens() is True
    assert await opens() is False
    lab.storages["nas"]["encryption-key"] = "aa:bb"
    assert await opens()
    lab.backups.clear()
    assert ways(await lab.observe()) == ["none nothing"] * 2
