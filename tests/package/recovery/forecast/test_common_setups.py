"""Ways in which homelabs commonly keep their disks and backups."""

import pytest
from attrs import evolve

from package.recovery.forecast.device_nodes import JOB, look_at
from package.recovery.forecast.device_nodes import home as home
from package.recovery.forecast.forecast_lab import DATA, gaps, ways
from package.recovery.forecast.forecast_lab import lab as lab
from package.recovery.forecast.scripted_cluster import SERVER, SERVES, share
from provd.domain.cluster.cluster import HaRule, HaService
from provd.domain.guests.infrastructure_guests import Correction, InfrastructureRole, Service
from provd.domain.recovery.forecast.gaps import gaps_of, risk_of
from provd.proxmox.read.node import services


@pytest.fixture
def site(home):
    return home


def backup_server(site, address, **more):
    site.storages["pbs"] = {"type": "pbs", "shared": 1, "server": address, "content": "backup"} | more
    site.jobs = [JOB | {"storage": "pbs"}]
    site.guest(100)
    site.back_up(100, "pbs", 5)


def file_server_with_controller(site):
    site.machine(139, f"ipconfig0: ip={SERVER}/24", "hostpci0: 03:00")
    site.back_up(139, "nas", 5)


def message(forecast):
    return next(guest.message for guest in forecast.scenarios[1].guests if guest.vmid == 100)


async def test_no_rescue_is_promised_from_a_file_server_that_comes_without_its_disks(site):
    file_server_with_controller(site)
    site.storages["inner"] = share(SERVER, export="/mnt/pool")
    site.guest(100, on="inner")
    site.back_up(100, "nas", 5)
    found = await site.observe()
    assert ways(found) == ["replacement data_disk", "by_hand backup:5"]
    assert "when inner answers again" in message(found)


async def test_no_rescue_is_promised_from_a_ceph_that_may_stop(site):
    site.survey = evolve(site.survey, ceph_nodes=frozenset({"pve2", "pve3"}))
    site.storages["pool"] = {"type": "rbd", "shared": 1, "content": "rootdir"}
    site.guest(100, on="pool")
    site.back_up(100, "nas", 5)
    assert ways(await site.observe()) == ["by_hand backup:5"] * 2


@pytest.mark.parametrize(("portal", "expected"), [(SERVER, "none unknown"), ("10.0.0.50", "rescue shared")])
@pytest.mark.parametrize(("kind", "key"), [("iscsi", "portal"), ("nvmeof", "portals")])
async def test_a_volume_group_may_be_on_the_target_of_a_guest(site, kind, key, portal, expected):
    file_server_with_controller(site)
    site.storages["target"] = {"type": kind, "shared": 1, key: portal}
    site.storages["san"] = {"type": "lvm", "shared": 1, "vgname": "san", "content": "rootdir"}
    site.guest(100, on="san")
    assert ways(await site.observe()) == [expected] * 2


async def test_a_server_behind_a_router_is_unknown_until_the_owner_names_it(site):
    role = InfrastructureRole.BACKUP_SERVER
    backup_server(site, "10.9.0.5")
    site.uses(Service(role=role, host="10.9.0.5", storage="pbs", node="pve3", via="10.0.0.1"))
    site.machine(139, "net0: virtio=BC:24:11:00:00:60,tag=9")
    site.back_up(139, "pbs", 5)
    assert gaps(await site.observe()) == [("hidden server", "", "unknown", (100, 139))]
    for answer, risk in (({"is_denied": True}, None), ({"address": "10.9.0.5"}, "loss")):
        servers = evolve(
            site.survey.infrastructure_guests, corrections=(Correction(vmid=139, role=role, **answer),)
        )
        site.survey = evolve(site.survey, infrastructure_guests=servers)
        assert risk_of(await site.observe()) == risk


async def test_a_storage_of_an_unknown_type_is_unknown_until_the_owner_names_its_server(site):
    site.storages["plugin"] = {"type": "truenasplugin", "shared": 1, "content": "rootdir"}
    site.guest(100, on="plugin")
    site.machine(139, "net0: virtio=BC:24:11:00:00:60")
    for vmid in (100, 139):
        site.back_up(vmid, "nas", 5)
    assert gaps(await site.observe()) == [("hidden server", "", "unknown", (100,))]
    denial = Correction(vmid=139, role=InfrastructureRole.STORAGE, is_denied=True)
    servers = evolve(site.survey.infrastructure_guests, corrections=(denial,))
    site.survey = evolve(site.survey, infrastructure_guests=servers)
    assert gaps(await site.observe()) == []


async def test_a_backup_server_that_sleeps_is_no_missing_one(site):
    backup_server(site, "10.0.0.9", disable=1)
    assert gaps(await site.observe()) == [("storage_disabled", "pbs", "unknown", (100,))]
    site.storages["pbs"]["disable"] = 0
    assert gaps(await site.observe()) == []


async def test_no_step_saves_a_datastore_into_itself(site):
    backup_server(site, SERVER)
    site.guest(139, SERVES, DATA)
    site.back_up(139, "nas", 5)
    found = await site.observe()
    [gap] = (gap for gap in gaps_of([found]) if 139 in gap.guests)
    assert gap.name == "holds_backups"
    assert gap.commands == ()
    assert message(found) == "provd assumes that CT 139 (ct139) keeps pbs in mp0."
    site.jobs[0]["exclude"] = "139"
    assert ("excluded", "", "loss", (139,)) in gaps(await site.observe())


async def test_a_loss_with_a_backup_server_on_the_node_names_its_assumption(site):
    backup_server(site, "10.0.0.3")
    assert message(await site.observe()) == "provd assumes that pve3 keeps pbs on its own disks."


async def test_a_share_that_does_not_answer_is_no_loss(site):
    site.uses(Service(role=InfrastructureRole.STORAGE, host="10.0.0.50", path="/srv", node="pve3"))
    site.storages["dump"] = {"type": "dir", "path": "/srv", "content": "backup", "nodes": "pve3"}
    site.jobs = [JOB | {"storage": "dump"}]
    site.guest(101)
    site.back_up(101, "dump", 5)
    site.nodes["pve3"].program("findmnt", "exit 1")
    assert gaps(await look_at(site, "mp0: /srv,mp=/films")) == [("unread", "/srv", "unknown", (100, 101))]
    site.nodes["pve3"].program("findmnt", 'case "$*" in */srv) echo cifs;; *) echo ext4;; esac')
    assert gaps(await site.observe()) == []


async def test_mounts_without_data_are_no_gap(site):
    found = await look_at(
        site,
        "mp0: /dev/shm,mp=/transcode",
        "mp1: /etc/localtime,mp=/etc/localtime",
        "lxc.mount.entry: /tmp/.X11-unix tmp/.X11-unix none bind,optional",
        "lxc.mount.entry: /dev/serial/by-id dev/serial/by-id none bind,optional,create=dir",
    )
    assert ways(found) == ["rescue backup:5"] * 2
    assert gaps(found) == []


async def test_a_new_backup_does_not_hide_the_old_replica_that_ha_would_start(site):
    site.shrink(2, qdevice_votes=1)
    site.guest(100, on="tank")
    site.back_up(100, "nas", 5)
    site.replicate(100, 500)
    site.survey = evolve(site.survey, ha_services=(HaService(sid="ct:100", node="pve3", state="started"),))
    found = await site.observe()
    assert ways(found) == ["rescue replica:500"] * 2
    assert gaps(found) == [("replication", "100-0", "outdated", (100,))]


@pytest.mark.parametrize("rules", [(), (HaRule(id="pair", kind="group", nodes=("pve2", "pve3")),)])
async def test_ha_is_not_trusted_to_choose_the_node_with_the_replica(site, rules):
    site.uses(Service(role=InfrastructureRole.GATEWAY, host=SERVER, node="pve3"))
    site.guest(100, SERVES, on="tank")
    site.replicate(100, 1)
    service = HaService(sid="ct:100", node="pve3", state="started")
    site.survey = evolve(site.survey, ha_services=(service,), ha_rules=rules)
    found = {gap[0] for gap in gaps(await site.observe())}
    assert found == (set() if rules else {"gateway", "ha replica"})


@pytest.mark.parametrize(
    ("path", "expected"), [("/var/lib/docker", "rescue backup:5"), ("/data/store*", "none nothing")]
)
async def test_only_an_exclusion_within_its_datastore_costs_a_server_its_backups(site, path, expected):
    backup_server(site, SERVER)
    site.guest(139, SERVES, f"{DATA},backup=1")
    site.back_up(139, "nas", 2)
    site.jobs.append(JOB | {"id": "second", "exclude-path": [path]})
    assert ways(await site.observe())[1] == expected


async def test_a_newer_backup_behind_a_server_is_restored_although_it_lacks_a_volume(site):
    site.survey = evolve(site.survey, cluster=site.survey.cluster.with_off(["pve1", "pve2"]))
    backup_server(site, SERVER)
    site.guest(139, SERVES, on="tank")
    site.guest(101, f"{DATA},backup=1".replace("tank", "local-lvm"))
    site.back_up(101, "nas", 7)
    site.configs[101] = site.configs[101].replace(",backup=1", "")
    site.back_up(101, "pbs", 1)
    [guest] = (guest for guest in (await site.observe()).scenarios[0].guests if guest.vmid == 101)
    assert guest.outcome == "incomplete"
    assert guest.backup[:4] == "pbs:"
    assert guest.volumes[1].older_backup[:4] == "nas:"


async def test_a_server_is_not_promised_the_newer_backup_for_which_it_does_not_wait(site):
    backup_server(site, SERVER)
    site.uses(Service(role=InfrastructureRole.NAME_SERVER, host="10.0.0.53", node="pve3"))
    for vmid, card in ((139, SERVES), (101, SERVES.replace(SERVER, "10.0.0.53"))):
        site.guest(vmid, card, f"mp0: tank:vm-{vmid}-disk-1,mp=/data")
        site.back_up(vmid, "nas", 100)
    site.back_up(101, "pbs", 1)
    assert ways(await site.observe(), 101)[0] == "replacement backup:100 data_disk"


@pytest.mark.parametrize("has_the_root", [False, True])
async def test_no_rescue_is_promised_from_a_backup_that_the_dead_server_lacks(site, has_the_root):
    backup_server(site, SERVER)
    site.guest(139, SERVES, on="nas")
    site.guest(101, f"{DATA},backup=1".replace("tank", "local-lvm"), on="nas")
    if has_the_root:
        site.configs[101] = site.configs[101].replace(",backup=1", "")
        site.back_up(101, "pbs", 5)
    for scenario in (await site.observe()).scenarios:
        [guest] = (guest for guest in scenario.guests if guest.vmid == 101)
        assert guest.way == "replacement"
        assert guest.outcome == "incomplete"


@pytest.mark.parametrize(("hours", "origin"), [(1, "replica"), (900, "backup")])
@pytest.mark.parametrize("mounts", [(), ("mp0: /srv/media,mp=/media",)])
async def test_only_an_old_replica_gives_way_to_a_backup_that_holds_as_much(site, mounts, hours, origin):
    backup_server(site, SERVER)
    site.guest(139, SERVES, on="nas")
    site.guest(101, *mounts, on="tank")
    site.back_up(101, "pbs", 20)
    site.replicate(101, hours)
    [guest] = (guest for guest in (await site.observe()).scenarios[1].guests if guest.vmid == 101)
    assert guest.way == "rescue"
    assert guest.volumes[0].origin == origin


@pytest.mark.parametrize("hours", [0, 900])
@pytest.mark.parametrize("mounts", [(), ("mp0: /srv/media,mp=/media",)])
async def test_an_old_replica_serves_if_the_awaited_backup_is_missing_or_older(site, mounts, hours):
    backup_server(site, SERVER)
    site.guest(139, SERVES, on="nas")
    site.guest(101, *mounts, on="tank")
    if hours:
        site.back_up(101, "pbs", hours)
    site.replicate(101, 500)
    [guest] = (guest for guest in (await site.observe()).scenarios[1].guests if guest.vmid == 101)
    assert guest.way == "rescue"
    assert guest.volumes[0].origin == "replica"
    assert guest.target == "pve2"


async def test_a_guest_of_ha_is_not_promised_the_backup_on_a_dead_server(site):
    site.shrink(2, qdevice_votes=1)
    backup_server(site, SERVER)
    site.guest(139, SERVES, on="nas")
    site.guest(101, "mp0: /srv/media,mp=/media", on="tank")
    site.back_up(101, "pbs", 20)
    site.replicate(101, 900)
    site.survey = evolve(site.survey, ha_services=(HaService(sid="ct:101", node="pve3", state="started"),))
    [guest] = (guest for guest in (await site.observe()).scenarios[1].guests if guest.vmid == 101)
    assert guest.volumes[0].origin == "replica"


@pytest.mark.parametrize("hours", [0, 900])
async def test_no_replica_is_promised_on_a_node_that_the_first_start_has_filled(site, hours):
    backup_server(site, SERVER)
    site.guest(139, SERVES, on="nas")
    site.guest(101, "mp0: /srv/media,mp=/media", "memory: 5000", on="tank")
    site.guest(102, "memory: 4000", on="tank")
    site.replicate(101, 500)
    site.back_up(102, "local", 1, node="pve2")
    if hours:
        site.back_up(101, "pbs", hours)
    scenario = (await site.observe()).scenarios[1]
    found = {guest.vmid: (guest.way, guest.volumes[0].origin, guest.target) for guest in scenario.guests}
    assert found[102] == ("rescue", "backup", "pve2")
    assert found[101] == (("rescue", "backup", "pve1") if hours else ("by_hand", "replica", ""))
    assert scenario.fits == bool(hours)


def old_replica_without_backup(site, *lines, server_on="nas"):
    backup_server(site, SERVER)
    site.guest(139, SERVES, on=server_on)
    site.guest(101, "mp0: /srv/media,mp=/media", *lines, on="tank")
    site.replicate(101, 500)


async def test_a_replica_serves_if_the_backup_server_waits_in_vain_itself(site):
    old_replica_without_backup(site, server_on="local-lvm")
    site.storages["inner"] = share("10.0.0.61")
    site.guest(140, SERVES.replace("60", "61"), on="nas")
    assert ways(await site.observe(), 101)[1] == "rescue replica:500 nothing"


async def test_a_replica_is_not_lost_with_a_backup_server_that_may_stay_down(site):
    site.survey = evolve(site.survey, ceph_nodes=frozenset({"pve2", "pve3"}))
    site.storages["pool"] = {"type": "rbd", "shared": 1, "content": "rootdir"}
    old_replica_without_backup(site, server_on="pool")
    site.back_up(139, "nas", 5)
    assert ways(await site.observe(), 101)[1] == "by_hand replica:500 nothing"


async def test_a_guest_without_a_copy_takes_no_room_in_the_second_start(site):
    old_replica_without_backup(site, "memory: 4000")
    site.guest(102, "memory: 5000")
    found = await site.observe()
    assert ways(found, 101)[1] == "rescue replica:500 nothing"
    assert found.scenarios[1].fits is True


async def test_the_second_start_finds_the_share_of_a_server_that_is_back(site):
    old_replica_without_backup(site, "mp1: /mnt/data,mp=/data")
    site.uses(
        *(
            Service(role=InfrastructureRole.STORAGE, host=SERVER, path="/mnt/data", node=node)
            for node in site.nodes
        )
    )
    for node in site.nodes.values():
        node.program("findmnt", 'case "$*" in */mnt/data) echo cifs;; *) echo ext4;; esac')
    [guest] = (guest for guest in (await site.observe()).scenarios[1].guests if guest.vmid == 101)
    assert guest.way == "rescue"
    assert [loss.key for loss in guest.without] == ["mp0"]


async def test_the_second_start_counts_a_guest_of_ha_on_the_node_of_its_replica(site):
    old_replica_without_backup(site, "memory: 4500")
    site.guest(102, "memory: 5000", on="tank")
    site.back_up(102, "local", 1, node="pve1")
    site.replicate(102, 500)
    site.survey = evolve(site.survey, ha_services=(HaService(sid="ct:102", node="pve3", state="started"),))
    found = await site.observe()
    assert ways(found, 101)[1] == "by_hand replica:500 nothing"
    assert found.scenarios[1].fits is False


async def test_no_guest_is_promised_the_room_that_ha_takes_beside_a_replica(site):
    for vmid, hours in ((101, 1), (102, 500)):
        site.guest(vmid, "memory: 5000", on="tank")
        site.replicate(vmid, hours)
    site.back_up(102, "local", 1, node="pve1")
    site.survey = evolve(site.survey, ha_services=(HaService(sid="ct:102", node="pve3", state="started"),))
    found = await site.observe()
    assert [ways(found, vmid)[1] for vmid in (101, 102)] == ["by_hand replica:1", "rescue replica:500"]


async def test_an_export_in_the_fstab_of_another_node_survives_on_its_data_disk(site):
    site.uses(*services.of_node("pve1", "", [("me@10.0.0.3:/mnt/data/cloud", "/srv")]))
    site.guest(100, "mp0: /srv,mp=/data", on="nas", node="pve1")
    scenarios = (await site.observe()).scenarios
    assert [scenario.guests[0].volumes[1].origin for scenario in scenarios] == ["data_disk", "nothing"]
    assert site.survey.infrastructure_guests.services[0].source == "10.0.0.3:/mnt/data/cloud"


@pytest.mark.parametrize(
    "source", ["curlftpfs#ftp://me:secret@nas/", "//me:secret@nas/films", "me:secret@nas:/films"]
)
def test_no_password_of_a_mount_is_recorded(source):
    [share] = services.of_node("pve1", "", [(source, "/srv")])
    assert "secret" not in repr(share)
