"""The fate of each guest, read by real shells from nodes with stand-ins for their programs."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.cluster.dead_node.dead_node_lab import SAVED, STORAGES, UUID, VM
from package.cluster.dead_node.dead_node_lab import lab as lab
from package.provisioning.preflight.rebuild_facts import SURVEY, cluster
from package.recovery.replace.replacement_facts import OLD
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.guests import RecoveryReader
from provd.cluster.dead_node.lost_storages import Outage
from provd.domain.cluster.cluster import Guest, HaService
from provd.domain.guests.condition import (
    Backup,
    GuestCondition,
    Place,
    Replica,
    VolumeCondition,
    split_volumes,
)
from provd.domain.guests.data_sources import rank_sources
from provd.domain.guests.guest_orders import finding_of
from provd.domain.guests.infrastructure_guests import (
    Correction,
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    Service,
)
from provd.domain.guests.recovery_options import recovery_of
from provd.proxmox.read_limit import READ_LIMIT


@pytest.mark.parametrize(
    ("storage", "has", "recovery_option", "words"),
    [
        ({}, {"pve1": ["a"]}, "shared", "found on shared storage"),
        ({}, {"pve1": ["b"]}, "lost", "is not on its storage"),
        ({}, {}, "unknown", "storage is not online"),
        ({"server": "10.0.0.3"}, {"pve1": ["a"]}, "unknown", "pve3 was the server"),
        ({"server": "PVE3.lan"}, {"pve1": ["a"]}, "unknown", "pve3 was the server"),
        ({"type": "iscsi", "portal": "10.0.0.3:3260"}, {"pve1": ["a"]}, "unknown", "pve3 was the server"),
        ({"nodes": "pve2,pve3"}, {"pve2": ["a"]}, "shared", "found"),
        ({"nodes": "pve3"}, {"pve1": ["a"]}, "unknown", "no running node has it"),
        ({"type": "dir", "path": "/var/lib/vz"}, {"pve1": ["a"]}, "lost", "marked as shared"),
        ({"type": "dir", "path": "/mnt/data"}, {"pve1": []}, "unknown", "marked as shared"),
        ({"type": "lvm", "vgname": "pve"}, {"pve1": []}, "lost", "marked as shared"),
    ],
)
async def test_a_shared_disk_counts_only_if_a_survivor_finds_it(lab, storage, has, recovery_option, words):
    lab.storages["it"] = {"type": "nfs", "shared": 1, **storage}
    lab.put("var/lib/vz/file", "")
    for node, names in has.items():
        lab.has("it", *names, nodes=[node])
    found = await lab.recovery("scsi0: it:a\n")
    assert found.recovery_option == recovery_option, found.message
    assert words in found.message, found.message


@pytest.mark.parametrize(("file_system", "recovery_option"), [("nfs4", "shared"), ("fuse.mergerfs", "lost")])
@pytest.mark.parametrize("mount", ["it:a,mp=/a", "/srv/share,mp=/a,shared=1"])
async def test_a_directory_is_shared_if_its_file_system_is(lab, mount, file_system, recovery_option):
    lab.storages["it"] = {"type": "dir", "shared": 1, "path": "/srv/share"}
    lab.has("it", "a")
    lab.put("srv/share/file", "")
    lab.nodes["pve1"].program("findmnt", f"echo autofs; echo {file_system}")
    assert (
        await lab.recovery(f"rootfs: nas:vm-100-disk-0\nmp0: {mount}\n", kind="lxc")
    ).recovery_option == recovery_option


async def test_a_storage_that_hangs_spoils_no_other_guest(lab):
    READ_LIMIT.set(15)  # It also limits the storage that answers.
    lab.storages["slow"] = {"type": "nfs", "shared": 1}
    lab.hangs = "slow"
    lab.refuses = "pve1"
    found = await lab.recoveries("scsi0: slow:a\n", "scsi0: nas:vm-100-disk-0\n")
    assert [recovery.recovery_option for recovery in found] == ["unknown", "shared"]


@pytest.mark.parametrize(
    ("device", "place"),
    [
        ("/dev/zvol/fast/own", "system_disk"),
        ("/dev/pve/own", "system_disk"),
        ("/dev/zvol/tank/own", "data_disk"),
        ("/dev/disk/by-id/ata-WD_TANK1234-part1", "data_disk"),
        ("/dev/disk/by-id/ata-WD_OTHER999", "unknown"),
    ],
)
async def test_a_device_is_where_the_snapshot_has_it(lab, device, place):
    assert (await lab.recovery(f"scsi0: {device}\n")).guest.volumes[0].place == place


async def test_a_replica_names_what_it_lacks_and_beats_an_older_backup(lab):
    config = (
        f"{UUID}scsi0: fast:vm-100-disk-0\nscsi1: fast:vm-100-disk-1,replicate=0\nscsi2: fast:vm-100-disk-2\n"
    )
    lab.replicate("fast/data/vm-100-disk-0", "fast/data/vm-100-disk-1", "other/vm-100-disk-2")
    lab.backup(144, SAVED)
    found = await lab.recovery(config)
    assert found.recovery_option == "replica"
    assert found.replica.node == "pve2"
    assert found.backup is None
    assert "5 min old. The replica lacks scsi1, scsi2." in found.message


@pytest.mark.parametrize(
    ("hours", "is_readable", "is_doubtful"), [(144, True, False), (0, True, True), (144, False, True)]
)
async def test_a_replica_is_doubtful_beside_a_newer_or_unreadable_backup(
    lab, hours, is_readable, is_doubtful
):
    config = f"{UUID}scsi0: fast:vm-100-disk-0\n"
    lab.replicate("fast/data/vm-100-disk-0")
    lab.backup(hours, SAVED)
    if not is_readable:
        for node in lab.nodes.values():
            (node.root / "api/storage_nas_contentbackup").unlink()
    assert ("replica" in finding_of(await lab.recovery(config)).doubtful_actions) == is_doubtful


@pytest.mark.parametrize("has_unread_storage", [False, True])
async def test_a_restore_is_doubtful_while_another_backup_storage_cannot_be_read(lab, has_unread_storage):
    lab.backup(144, SAVED)
    if has_unread_storage:
        lab.storages["pbs"] = {"type": "pbs", "shared": 1, "server": "10.0.0.51", "content": "backup"}
    found = await lab.recovery(VM)
    finding = finding_of(evolve(found, guest=evolve(found.guest, is_node_online=True)))
    assert "restore" in finding.actions
    assert ("restore" in finding.doubtful_actions) == has_unread_storage


def may_have_newer_data(guest, at):
    return rank_sources(guest).may_have_newer_data(at)


def condition(place, first=None, *, replica=None, backup=None, **more):
    """`replica` and `backup` are ages in hours. Only the backup has the second disk."""
    return GuestCondition(
        vmid=100,
        kind="qemu",
        node="pve3",
        is_node_online=True,
        volumes=[
            VolumeCondition("scsi0", "tank:a", first or place),
            VolumeCondition("scsi1", "lvm:b", place),
        ],
        replica=replica and Replica("pve2", SURVEY.at - timedelta(hours=replica), frozenset({"scsi0"})),
        backup=backup and Backup("nas:a", SURVEY.at - timedelta(hours=backup), frozenset({"scsi0", "scsi1"})),
        **more,
    )


@pytest.mark.parametrize(
    ("guest", "certain"),
    [
        (condition(Place.ABSENT, replica=900), {"replica"}),
        (condition(Place.UNKNOWN, replica=900), set()),
        (condition(Place.DATA_DISK, replica=900), set()),
        (condition(Place.ABSENT, replica=900, backup=9), {"restore"}),
        (condition(Place.ABSENT, replica=1, backup=900), set()),
        (condition(Place.ABSENT, Place.PRESENT, replica=1, backup=9), {"restore"}),
    ],
)
def test_no_action_is_certain_while_a_disk_or_another_copy_may_be_newer(guest, certain):
    finding = finding_of(recovery_of(guest, SURVEY.at))
    assert finding.actions
    assert set(finding.actions) - set(finding.doubtful_actions) == certain


@pytest.mark.parametrize(
    ("seen", "may_be_newer"),
    [
        ({"backup": 900}, False),
        ({"backup": 900, "unsearched": ["pbs"]}, True),
        ({"backup": 9, "unsearched": ["pbs"]}, False),
        ({"unsearched": ["pbs"]}, False),
        ({"backup": 9, "replica": 1}, True),
    ],
)
def test_a_replacement_knows_when_a_backup_may_not_be_the_newest_copy(seen, may_be_newer):
    assert may_have_newer_data(condition(Place.ABSENT, **seen), SURVEY.at) == may_be_newer


PBS, DNS, SPARE_DNS, CLIENT = range(100, 104)
SERVERS = InfrastructureGuests(
    services=(
        Service(role=InfrastructureRole.BACKUP_SERVER, storage="named", host="backups.lan", needs_dns=True),
        Service(role=InfrastructureRole.BACKUP_SERVER, storage="off-site", host=f"guest{PBS}.example.org"),
        *(Service(role=InfrastructureRole.NAME_SERVER, host=f"10.0.0.{vmid}") for vmid in (DNS, SPARE_DNS)),
    ),
    candidates={
        vmid: KnownGuest(vmid=vmid, name=f"guest{vmid}", configured=frozenset({f"10.0.0.{vmid}"}))
        for vmid in range(100, 104)
    },
    corrections=(Correction(vmid=PBS, role=InfrastructureRole.BACKUP_SERVER, storage="pbs"),),
)


@pytest.mark.parametrize(
    ("vmid", "unsearched", "runs", "waits"),
    [
        (PBS, ["pbs"], None, False),
        (PBS, ["usb"], None, True),
        (PBS, ["pbs", "usb"], None, True),
        (PBS, ["pbs", "data-disk"], None, False),
        (CLIENT, ["pbs"], None, True),
        (CLIENT, ["data-disk"], None, True),
        (DNS, ["pbs"], None, False),
        (DNS, ["pbs"], PBS, True),
        (DNS, ["off-site"], None, True),
        (DNS, ["named"], None, False),
        (DNS, ["named"], SPARE_DNS, True),
    ],
)
def test_only_a_server_goes_on_without_the_backups_behind_a_stopped_server(vmid, unsearched, runs, waits):
    seen = condition(Place.ABSENT, backup=900, unsearched=unsearched, unsearched_in_node=["data-disk"])
    guest = Outage(SERVERS, down=SERVERS.candidates.keys() - {runs}).explain(evolve(seen, vmid=vmid))
    assert may_have_newer_data(guest, SURVEY.at) == waits
    assert may_have_newer_data(evolve(guest, has_unread_backup=True), SURVEY.at)


@pytest.mark.parametrize(("storage", "is_guessed"), [("off-site", True), ("pbs", False)])
def test_a_guessed_server_of_an_unread_storage_leaves_the_choice_to_the_owner(storage, is_guessed):
    seen = evolve(condition(Place.ABSENT, backup=900, unsearched=[storage]), vmid=PBS)
    recovery = recovery_of(Outage(SERVERS, down=[PBS]).explain(seen), SURVEY.at)
    assert ("this guest may serve that storage" in recovery.message) == is_guessed
    assert may_have_newer_data(recovery.guest, SURVEY.at) == is_guessed
    assert "restore" in finding_of(recovery).actions


async def test_a_guest_on_a_data_disk_can_start_from_its_replica(lab):
    lab.replicate("tank/vm-100-disk-0")
    found = await lab.recovery("scsi0: tank:vm-100-disk-0\n")
    assert found.recovery_option == "kept_disk"
    assert finding_of(found).actions == ("replica", "rescue")


async def test_firmware_settings_alone_are_no_replica(lab):
    lab.replicate("fast/data/vm-100-disk-0")
    assert (
        await lab.recovery("efidisk0: fast:vm-100-disk-0\nscsi0: fast:vm-100-disk-1\n")
    ).recovery_option == "lost"


async def test_a_target_that_cannot_be_asked_may_have_a_replica(lab):
    lab.replicate("fast/data/vm-100-disk-0")
    lab.refuses = "pve2"
    found = await lab.recovery("scsi0: fast:vm-100-disk-0\n")
    assert found.recovery_option == "unknown"
    assert "or replica on pve2" in found.message


@pytest.mark.parametrize(
    ("config", "row", "words"),
    [
        (SAVED, {"verification": {"state": "failed", "upid": "x"}}, "verification has failed"),
        (SAVED, {"size": 1}, "unfinished"),
        (SAVED, {"size": 0}, "empty"),
        (None, {}, "cannot be read"),
        (SAVED.replace("aaaa", "bbbb"), {}, "of another guest"),
        (SAVED.replace(UUID, ""), {}, "nothing shows"),
        (VM, {}, "none of the guest's disks"),
    ],
)
async def test_an_unfit_backup_is_passed_over(lab, config, row, words):
    lab.backup(1, config, **row)
    found = await lab.recovery(VM)
    assert found.recovery_option == "unknown"
    assert found.backup is None
    assert words in found.message
    good = lab.backup(30, SAVED, verification={"state": "ok"})
    found = await lab.recovery(VM)
    assert found.recovery_option == "backup"
    assert found.backup.volume == good
    assert words in found.message


@pytest.mark.parametrize(("mac", "recovery_option"), [("01", "backup"), ("02", "unknown")])
async def test_a_container_is_known_by_its_cards_and_its_backup_lacks_mount_points(lab, mac, recovery_option):
    mounts = (
        "mp0: local-lvm:b,mp=/b\nmp1: local-lvm:c,mp=/c,backup=1\nmp2: /mnt/data/d,mp=/d\nmp3: /srv,mp=/e\n"
    )
    config = f"hostname: a\nnet0: name=eth0,hwaddr=BC:24:11:00:00:01\nrootfs: local-lvm:a\n{mounts}"
    lab.backup(1, config.replace(":01", f":{mac}"), "lxc")
    found = await lab.recovery(f"{config}mp4: local-lvm:later,mp=/f,backup=1\n", kind="lxc")
    assert found.recovery_option == recovery_option
    assert (
        ("The backup lacks mp0, mp3, mp4." in found.message)
        == bool(found.backup)
        == (recovery_option == "backup")
    )


@pytest.mark.parametrize("disk", ["nas:vm-100-disk-0", "tank:vm-100-disk-1"])
async def test_a_guest_with_a_disk_left_keeps_it(lab, disk):
    lab.backup(1, SAVED)
    found = await lab.recovery(f"{VM}scsi1: {disk}\n")
    assert found.recovery_option == "backup"
    assert found.backup.holds == {"scsi0"}
    assert found.guest.backup_lacks == ()
    assert "restores scsi0 and keeps scsi1" in found.message
    assert split_volumes(found.guest, elsewhere=True).lacking == (("scsi1",) if "tank" in disk else ())


async def test_a_disk_that_may_have_survived_is_not_replaced_by_its_backup(lab):
    config = f"{VM}scsi1: tank:vm-100-disk-0\n"
    lab.backup(1, f"{config}{SAVED}#qmdump#map:scsi1:drive-scsi1:tank:raw:\n")
    lab.view = evolve(lab.view, cluster=cluster(3))
    lab.has("local-lvm")
    assert (await lab.recovery(config)).backup is None
    lab.has("tank")
    assert split_volumes((await lab.recovery(config)).guest).restored == ("scsi0", "scsi1")


async def test_a_volume_with_its_name_on_the_target_of_a_restore_is_not_its_own(lab):
    lab.backup(1, SAVED)
    lab.has("local-lvm", "vm-100-disk-0")
    found = await lab.recovery(f"lock: create\n{VM}scsi1: nas:vm-100-disk-0\n", node="pve1")
    split = split_volumes(found.guest, elsewhere=True)
    assert found.guest.is_whole is False
    assert split.restored == ("scsi0",)
    assert split.kept == ("scsi1",)


@pytest.mark.parametrize(
    ("option", "refused"),
    [("lower=200", False), ("enforce=1", False), ("lower=200,enforce=1", True), ("enforce=1,unique=1", True)],
)
async def test_the_plan_says_if_next_id_refuses_a_restore(lab, option, refused):
    lab.backup(1, SAVED)
    lab.put("etc/pve/datacenter.cfg", f"keyboard: de\nnext-id: {option}\n")
    found = await lab.recovery(VM)
    assert (found.backup is None) == refused
    assert ("next-id" in found.message) == refused


async def test_backups_on_a_data_disk_of_the_dead_node_may_exist(lab):
    lab.storages["dump"] = {"type": "dir", "path": "/mnt/data/dump", "content": "backup"}
    lab.storages["local"] = {"type": "dir", "path": "/var/lib/vz", "content": "backup"}
    found = await lab.recovery(VM)
    assert found.recovery_option == "unknown"
    assert found.guest.unsearched == ["dump"]


@pytest.mark.parametrize(("storage", "recovery_option"), [("local-lvm", "lost"), ("tank", "kept_disk")])
async def test_ha_can_move_a_configuration_without_its_disk(lab, storage, recovery_option):
    lab.view = evolve(lab.view, services=[HaService(sid="vm:100", node="pve1", state="error")])
    lab.has(storage)
    found = await lab.recovery(f"scsi0: {storage}:a\n", node="pve1")
    assert found.recovery_option == recovery_option
    assert "Only its configuration" in found.message


@pytest.mark.parametrize("status", ["running", "stopped"])
async def test_a_guest_runs_only_if_its_node_confirms_that(lab, status):
    listed = Guest(vmid=100, kind="qemu", node="pve1", name="", status="running")
    lab.view = evolve(lab.view, guests=[listed])
    lab.nodes["pve1"].program("qm", f"echo status: {status}")
    assert (await lab.recovery("scsi0: nas:vm-100-disk-0\n", node="pve1")).guest.runs == (status == "running")


async def test_the_new_node_can_be_the_only_one_to_look_from(lab):
    lab.view = evolve(lab.view, cluster=cluster(3, 1, 2))
    lab.storages["dump"] = {"type": "dir", "path": "/mnt/dump", "content": "backup,images"}
    lab.has("local-lvm", "here")
    lab.has("dump")
    (lab.nodes["pve3"].root / "srv/empty").mkdir(parents=True)
    volume = lab.backup(1, SAVED, storage="dump")
    found = await lab.recoveries(
        VM, "scsi0: local-lvm:here\nscsi1: /srv/empty\n", "scsi0: tank:a\n", "scsi0: dump:a\n"
    )
    assert [(recovery.recovery_option, finding_of(recovery).actions) for recovery in found] == [
        ("backup", ("restore",)),
        ("kept_disk", ("start",)),
        ("unknown", ()),
        ("unknown", ()),
    ]
    assert found[0].backup.volume == volume
    assert "/srv/empty is empty" in found[1].message
    assert "not mounted" in found[3].message


@pytest.mark.parametrize(
    ("setting", "advice"),
    [
        ("lock: backup", "`qm unlock 100`"),
        ("ide2: local-lvm:iso/debian.iso,media=cdrom", "`qm set 100 --ide2 none,media=cdrom`"),
    ],
)
async def test_what_keeps_an_intact_guest_from_starting_is_named(lab, setting, advice):
    found = await lab.recovery(f"{UUID}scsi0: nas:vm-100-disk-0\n{setting}\n")
    assert found.recovery_option == "shared"
    assert advice in found.message


@pytest.mark.parametrize("in_backup", ["", "mp0: /tank/photos,mp=/data\n"])
async def test_a_container_keeps_its_bind_mounts(lab, in_backup):
    container = "hostname: web\nrootfs: local-lvm:vm-100-disk-0\n"
    lab.backup(24, container + in_backup, kind="lxc")
    lab.view = evolve(lab.view, cluster=cluster(3))
    lab.has("local-lvm")
    lab.nodes["pve3"].put("tank/photos/a", "x")
    found = await lab.recovery(f"{container}mp0: /tank/photos,mp=/data\n", kind="lxc")
    assert split_volumes(found.guest).kept == ("mp0",)


@pytest.mark.parametrize("has_backup", [True, False])
@pytest.mark.parametrize("left", ["tank:vm-100-disk-0", "nas:vm-100-disk-0"])
async def test_a_guest_with_a_disk_that_is_left_gets_a_warning(lab, left, has_backup):
    if has_backup:
        lab.backup(24, SAVED)
    found = await lab.recovery(f"{VM}scsi1: {left}\n")
    assert (found.backup is not None) == has_backup
    assert f"may be left: scsi1 ({left}). Do not restore over this guest" in found.message


async def test_a_container_on_several_storages_can_be_restored(lab):
    container = "hostname: web\nrootfs: local-lvm:vm-100-disk-0\nmp0: tank:subvol-100-disk-0,mp=/a,backup=1\n"
    lab.backup(24, container, kind="lxc")
    lab.view = evolve(lab.view, cluster=cluster(3))
    lab.has("local-lvm")
    lab.has("tank")
    found = await lab.recovery(container, kind="lxc")
    assert found.recovery_option == "backup"
    assert found.backup.holds == {"rootfs", "mp0"}


async def test_a_backup_on_the_own_storage_of_a_survivor_serves_only_a_rescue(lab):
    lab.storages["local"] = {"type": "dir", "path": "/var/lib/vz", "content": "backup"}
    volume = lab.backup(1, SAVED, storage="local")
    lab.answer("storage/local/contentbackup", [], ["pve1"])
    found = await lab.recovery(VM)
    assert found.recovery_option == "backup"
    assert found.backup is None
    assert finding_of(found).actions == ("rescue",)
    assert "Only pve2 has it" in found.message
    [guest], reader = await RecoveryReader.open(lab.run, lab.view, "pve3", (), dead=DeadNode(OLD))
    assert (await evolve(reader, is_rescue=True).recovery(guest, volume)).backup.volume == volume


@pytest.mark.parametrize(("path", "is_shared"), [("mnt/pve/nas/photos", True), ("srv/photos", False)])
async def test_a_bind_mount_of_a_shared_storage_needs_no_mark(lab, path, is_shared):
    lab.storages["nas"] = {**STORAGES["nas"], "path": "/mnt/pve/nas"}
    lab.put(f"{path}/file", "")
    lab.nodes["pve1"].program("findmnt", "echo nfs4")
    found = await lab.recovery(f"rootfs: nas:vm-100-disk-0\nmp0: /{path},mp=/a\n", kind="lxc")
    assert found.guest.is_whole == is_shared


async def test_a_final_backup_does_not_hide_one_that_has_more_of_the_lost_disks(lab):
    second = "scsi1: tank:vm-100-disk-1\n"
    gone = VM + second.replace("tank", "local-lvm")
    final = lab.backup(1, SAVED + second, notes="provd final backup of web.")
    lab.backup(20, SAVED + second)
    assert (await lab.recovery(gone)).backup.volume == final
    whole = lab.backup(30, f"{SAVED}{second}#qmdump#map:scsi1:drive-scsi1:tank:raw:\n")
    found = await lab.recovery(gone)
    assert found.backup.volume == whole
    assert f"{final}, because it lacks scsi1" in found.message
    assert (await lab.recovery(VM + second)).backup.volume == final


@pytest.mark.parametrize(
    ("root", "mount", "is_advised"),
    [("a", "nas:b", True), ("a", "/gone", True), ("b", "nas:a", False), ("a", "tank:b", False)],
)
async def test_a_guest_that_can_boot_learns_how_to_start_without_what_is_gone(lab, root, mount, is_advised):
    lab.view = evolve(lab.view, cluster=cluster(3))
    lab.storages["nas"] = STORAGES["nas"] | {"content": "rootdir,backup"}
    lab.has("nas", "a")
    found = await lab.recovery(f"rootfs: nas:{root}\nmp0: {mount},mp=/srv\n", kind="lxc")
    assert ("`pct set 100 --delete" in found.message) == is_advised, found.message


async def test_a_volume_that_was_excluded_lately_is_found_in_an_older_backup(lab):
    second = "scsi1: local-lvm:vm-100-disk-1\n"
    newest = lab.backup(1, SAVED + second)
    lab.backup(20, SAVED + second)
    older = lab.backup(30, f"{SAVED}{second}#qmdump#map:scsi1:drive-scsi1:tank:raw:\n")
    found = await lab.recovery(VM + second)
    assert found.backup.volume == newest
    assert f"{older} has scsi1" in found.message
    only_the_second_is_lost = await lab.recovery(VM.replace("local-lvm", "nas") + second)
    assert only_the_second_is_lost.recovery_option == "unknown"
    assert only_the_second_is_lost.backup is None
    assert f"{older} has scsi1" in only_the_second_is_lost.message


async def test_an_older_backup_that_does_not_open_may_have_the_lost_volume(lab):
    second = "scsi1: local-lvm:vm-100-disk-1\n"
    lab.backup(1, SAVED + second)
    unread = lab.backup(20, "")
    found = await lab.recovery(VM.replace("local-lvm", "nas") + second)
    assert found.recovery_option == "unknown"
    assert f"{unread}, because it cannot be read" in found.message


async def test_an_older_backup_is_named_also_behind_a_final_backup(lab):
    both = f"{VM}scsi1: local-lvm:vm-100-disk-1\nscsi2: local-lvm:vm-100-disk-2\n"
    maps = [f"#qmdump#map:scsi{slot}:drive-scsi{slot}:local-lvm:raw:\n" for slot in range(3)]
    final = lab.backup(1, both + maps[0] + maps[1], notes="provd final backup of web.")
    older = lab.backup(30, both + maps[0] + maps[2])
    found = await lab.recovery(both)
    assert found.backup.volume == final
    assert f"{older} has scsi2" in found.message


async def test_an_older_backup_does_not_beat_the_replica_with_a_disk_that_is_dropped(lab):
    second = "scsi1: local-lvm:vm-100-disk-1,replicate=0\n"
    lab.backup(700, f"{SAVED}{second}#qmdump#map:scsi1:drive-scsi1:local-lvm:raw:\n")
    lab.replicate("fast/data/vm-100-disk-0")
    guest = (await lab.recovery(VM.replace("local-lvm", "fast") + second)).guest
    assert not rank_sources(guest).replica_supersedes_backup
    assert rank_sources(guest, without=["scsi1"]).replica_supersedes_backup
