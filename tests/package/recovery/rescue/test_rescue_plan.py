"""The plan of a rescue, decided from facts. pve3 is dead."""

import random
from collections import Counter
from datetime import timedelta
from unittest.mock import AsyncMock, Mock

import pytest
from attrs import evolve

from package.cluster.guests.restore_volumes.archives import opened
from package.provisioning.preflight.rebuild_facts import cluster
from package.recovery.rescue.rescue_facts import (
    LOCAL,
    NOW,
    ON_FILES,
    ON_NAS,
    SHARED,
    facts,
    guest,
    random_facts,
    rows,
)
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.power_check import SignsOfLife
from provd.domain.errors import Invalid
from provd.domain.failures import NoAnswer
from provd.domain.guests.guest_orders import GuestTask, finding_of
from provd.domain.guests.infrastructure_guests import (
    InfrastructureGuests,
    InfrastructureRole,
    Service,
)
from provd.domain.guests.migration import Affinity
from provd.domain.guests.recovery_options import recovery_of
from provd.domain.recovery.rescue import GuestChoice, RescueRequest
from provd.recovery.rescue.collect import _down_since
from provd.recovery.rescue.decide import decide


def test_each_guest_comes_from_its_best_source():
    found = rows(
        facts(
            guest(100, ON_NAS),
            guest(101, LOCAL, replica="pve2", backup=9),
            guest(102, LOCAL, "scsi1: nas:b", backup=9, holder="pve2"),
            guest(103, LOCAL, "scsi1: nas:b"),
        )
    )
    assert [found[vmid].source for vmid in range(100, 104)] == ["shared", "replica", "backup", None]
    assert found[101].target == "pve2"
    assert found[102].targets == ("pve2",)
    assert found[102].storages == {"scsi0": "lvm"}
    assert found[102].data_at == NOW - timedelta(hours=9)
    assert found[102].losses == ()


def test_a_backup_stands_in_for_a_replica_unless_the_replica_was_confirmed():
    found = facts(guest(100, LOCAL, replica="pve2", backup=9), closed={"pve2": "pve2 is in maintenance"})
    assert rows(found)[100].source == "backup"
    assert "pve2 has a newer replica" in rows(found)[100].message
    confirmed = rows(
        facts(guest(100, LOCAL, backup=9)), GuestChoice(vmid=100, target="pve2"), only_chosen=True
    )
    assert confirmed[100].verdict == "cannot_come"


@pytest.mark.parametrize(
    "line",
    [
        "usb0: host=1-2",
        "usb0: mapping=other",
        "hostpci0: 0000:01:00,pcie=1",
        "hostpci0: mapping=stick",
        "serial0: /dev/ttyS0",
        "net1: virtio=BC:24:11:00:00:01,bridge=vmbr7",
        "ide2: local:iso/a.iso,media=cdrom\tboot: order=ide2;scsi0",
        "ide2: local:iso/a.iso,media=cdrom\tboot: dc",
        "ide2: cdrom,media=cdrom",
        "hookscript: local:snippets/a",
        "virtiofs0: photos",
        "dev0: /dev/ttyUSB0",
        "lxc.mount.entry: /srv/a a none bind",
        "mp0: /srv/photos,mp=/a",
        "scsi1: lvm:b",
    ],
)
def test_what_no_node_has_is_dropped_only_with_consent(line):
    found = facts(guest(100, ON_NAS, line))
    key = line.partition(":")[0]
    plan = decide(found, RescueRequest())
    assert plan.guests[0].verdict == "needs_consent"
    assert plan.has_work is False
    [order] = decide(found, RescueRequest(guests=plan.accepted())).orders().guests
    assert order.without == (key,)


@pytest.mark.parametrize(
    "line", ["usb0: mapping=stick", "net0: bridge=vmbr1", "dev0: /dev/dri/card0", "cores: 6"]
)
def test_a_guest_goes_where_it_has_everything(line):
    affected = guest(100, ON_NAS, line, "serial0: socket", "usb1: spice", "ide2: none,media=cdrom")
    row = rows(facts(affected, memory=(64, 2)))[100]
    assert row.verdict == "comes"
    assert row.target == "pve2"


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("cores: 9", "too few cores"),
        ("cpu: x86-64-v3", "CPU type"),
        ("cpu: EPYC-Rome", "CPU type"),
        ("memory: 99999", "too little free memory"),
        ("memory: much", "no number"),
        ("scsi0: lvm:a,size=1T", "too little free space"),
        ("lock: rollback", "half changed"),
    ],
)
def test_a_guest_that_cannot_come_has_a_reason(line, words):
    row = rows(facts(guest(100, LOCAL, line, backup=1)))[100]
    assert row.verdict == "cannot_come"
    assert words in row.message


def test_a_full_storage_gives_way_to_another_and_shared_space_counts_once():
    found = rows(facts(*(guest(n, LOCAL, backup=1) for n in range(100, 104)), lvm=5, zfs=10, nas=15))
    assert sorted(planned.storages.get("scsi0", "") for planned in found.values()) == [
        "",
        "nas",
        "zfs",
        "zfs",
    ]


def test_a_disk_gets_the_chosen_storage_or_none():
    found = facts(guest(100, LOCAL, backup=1))
    taken, full, unknown = (
        rows(found, GuestChoice(vmid=100, storages={"scsi0": storage}))[100]
        for storage in ("zfs", "nas", "typo")
    )
    assert taken.storages == {"scsi0": "zfs"}
    assert full.verdict == "cannot_come"
    assert "cannot restore scsi0 to “typo”" in unknown.message


def test_a_disk_avoids_a_storage_from_which_it_cannot_migrate_home():
    def planned(nas):
        found = facts(guest(100, LOCAL, backup=1), lvm=0, nas=nas)
        pool = evolve(found.storages["zfs"], type="zfspool")
        row = rows(evolve(found, storages={**found.storages, "zfs": pool}))[100]
        return row.storages["scsi0"], "Its return may need" in row.message

    assert planned(50) == ("nas", False)
    assert planned(0) == ("zfs", True)


def test_servers_get_the_room_first_and_stopped_guests_need_no_memory():
    off = guest(102, ON_NAS, was_off=True), guest(103, ON_NAS, is_template=True)
    found = facts(
        guest(100, ON_NAS), guest(101, ON_NAS), *off, guest(201, ON_NAS, "memory: 2048"), memory=(2, 0)
    )
    orders = decide(found, RescueRequest()).orders().guests
    assert [(order.vmid, order.start) for order in orders] == [(201, True), (102, False), (103, False)]
    assert rows(found, leave_out=(201,))[101].verdict == "comes"


def test_clients_come_after_their_servers_or_from_what_is_at_hand():
    clients = (guest(n, LOCAL, unsearched=["pbs"], backup=age) for n, age in ((100, 0), (101, 900), (102, 3)))
    found = facts(*clients, guest(200, ON_FILES), guest(201, ON_NAS))
    assert {n: row.after for n, row in rows(found).items()} == {
        201: (),
        200: (201,),
        100: (200,),
        101: (200,),
        102: (),
    }
    alone = rows(found, leave_out=(201,))
    assert [n for n, planned in alone.items() if planned.target] == [101, 102]
    assert "guest 200" in alone[100].advice


def with_replica(hours, **more):
    client = guest(100, LOCAL, replica="pve2", synced=hours, unsearched=["pbs"])
    return facts(client, guest(200, ON_NAS), **more)


@pytest.mark.parametrize(("hours", "source"), [(25, "replica"), (27, "backup"), (900, "backup")])
def test_a_guest_with_an_old_replica_waits_for_its_backup_server(hours, source):
    assert rows(with_replica(hours))[100].source == source


def test_an_old_replica_serves_if_the_backup_server_stays_down():
    assert rows(with_replica(900), leave_out=(200,))[100].source == "replica"


def test_an_old_replica_serves_if_a_restore_has_no_space():
    row = rows(with_replica(900, lvm=0, zfs=0))[100]
    assert row.source == "replica"
    assert row.target == "pve2"
    assert row.data_at == NOW - timedelta(hours=900)
    assert "could not look for a newer backup" in row.message


def test_only_the_guest_without_space_takes_its_old_replica():
    large = guest(101, "scsi0: lvm:b,size=1T", replica="pve2", synced=900, unsearched=["pbs"])
    found = with_replica(900)
    planned = rows(evolve(found, guests=(*found.guests, large)))
    assert planned[100].source == "backup"
    assert planned[101].source == "replica"


def test_only_the_newest_replica_makes_room_for_a_guest_without_one():
    clients = (guest(n, LOCAL, replica="pve2", synced=n + 800, unsearched=["pbs"]) for n in range(100, 104))
    found = facts(*clients, guest(104, LOCAL, unsearched=["pbs"]), guest(200, ON_NAS), lvm=25, zfs=0)
    planned = rows(found)
    assert [planned[n].source for n in range(100, 105)] == ["replica", *["backup"] * 4]


def test_a_replica_from_just_before_the_failure_does_not_get_old_while_the_node_is_down():
    found = with_replica(48, down_since=NOW - timedelta(hours=47))
    assert rows(found)[100].source == "replica"


def test_a_guest_that_is_restored_elsewhere_leaves_the_node_of_the_replicas_to_the_other():
    old = {"replica": "pve2", "synced": 900, "unsearched": ["pbs"]}
    clients = guest(100, "scsi0: lvm:b,size=1T", **old), guest(101, LOCAL, **old)
    planned = rows(facts(*clients, guest(200, ON_NAS, "memory: 2048"), memory=(3, 1)))
    assert [(planned[n].source, planned[n].target) for n in (100, 101)] == [
        ("replica", "pve2"),
        ("backup", "pve1"),
    ]


@pytest.mark.parametrize(
    ("missed", "heartbeat", "hours"),
    [(47, 48, 47), (500, 1, 1), (1, 500, 1), (None, 48, None), (48, None, None)],
)
async def test_a_node_is_only_down_since_both_provd_and_the_cluster_have_missed_it(missed, heartbeat, hours):
    def ago(age):
        return age and NOW - timedelta(hours=age)

    reader = Mock(view=Mock(at=NOW), probe=Mock(ask=AsyncMock(return_value=heartbeat and heartbeat * 3600)))
    assert await _down_since(reader, ago(missed)) == ago(hours)


def test_a_bind_mount_that_no_copy_has_does_not_keep_a_guest_from_its_old_replica():
    lines = ("rootfs: lvm:a,size=10G", "mp0: /srv/media,mp=/media")
    client = guest(100, *lines, replica="pve2", synced=900, unsearched=["pbs"])
    assert rows(facts(client, guest(200, ON_NAS), lvm=0, zfs=0))[100].source == "replica"


@pytest.mark.parametrize(
    ("seen", "source"),
    [
        ({"backup": 9}, "backup"),
        ({"backup": 999}, None),
        ({}, None),
        ({"unsearched": ["pbs"]}, None),
        ({"unsearched": ["pbs"], "backup": 500}, None),
    ],
)
def test_no_older_data_stands_in_for_a_confirmed_backup_whose_server_ha_has_started(seen, source):
    client = guest(100, LOCAL, replica="pve2", synced=900, **seen)
    found = facts(client, guest(200, ON_NAS, node="pve1", runs=True))
    confirmed = GuestChoice(vmid=100, target="pve2", storages={"scsi0": "lvm"})
    assert rows(found, confirmed, only_chosen=True)[100].source == source


def test_a_guest_that_cannot_come_anyway_costs_no_other_its_newer_backup():
    found = with_replica(900)
    assert rows(evolve(found, guests=(*found.guests, guest(101, LOCAL))))[100].source == "backup"


def test_a_confirmed_guest_keeps_its_kind_of_source():
    server = GuestChoice(vmid=200, target="pve1")
    client = GuestChoice(vmid=100, target="pve2")
    assert rows(with_replica(900), server, client, only_chosen=True)[100].source == "replica"
    restored = evolve(client, storages={"scsi0": "lvm"})
    assert rows(with_replica(900), server, restored, only_chosen=True)[100].source == "backup"
    assert rows(with_replica(900, lvm=0), server, restored, only_chosen=True)[100].verdict == "cannot_come"


def test_a_row_names_the_newer_backup_that_is_not_used():
    why = "nas:new, because it is damaged"
    assert why in rows(facts(guest(100, LOCAL, backup=30, passed_over=[why])))[100].message


def test_servers_that_need_each_other_stay():
    found = rows(facts(guest(200, ON_FILES), guest(201, LOCAL, unsearched=["pbs"])))
    assert {planned.verdict for planned in found.values()} == {"cannot_come"}


def test_a_client_is_told_that_its_server_comes_without_its_data():
    row = rows(facts(guest(100, ON_FILES), guest(201, ON_NAS, "scsi1: zfs:data")))[100]
    assert row.verdict == "needs_consent"
    assert "201 comes without scsi1" in row.message


def test_only_what_ha_and_an_earlier_rescue_have_left_is_done():
    moved = guest(104, ON_NAS, node="pve2")
    task = GuestTask(
        vmid=104, finding=finding_of(moved.found), checked_at=NOW, came_without=(), is_provisional=True
    )
    found = rows(
        facts(
            guest(100, ON_NAS, ha_state="fence"),
            guest(101, LOCAL, ha_state="error", node="pve1", backup=1),
            guest(102, ON_NAS, node="pve1", runs=True),
            guest(103, ON_NAS, node="pve1"),
            evolve(moved, task=task),
            guest(105, ON_NAS, node="pve4"),
        )
    )
    assert [found[n].verdict for n in sorted(found)] == [
        "by_ha",
        "comes",
        "done",
        "done",
        "comes",
        "cannot_come",
    ]
    assert found[104].targets == ("pve2",)


def test_a_pair_shows_its_plan_before_either_consent():
    found = facts(guest(100, ON_NAS), cluster=evolve(cluster(3, 3).without_node("pve2"), quorate=False))
    plan = decide(found, RescueRequest())
    assert plan.is_blocked is True
    assert plan.needs_off_confirmation is True
    assert plan.lowers_votes is True
    assert plan.guests[0].target == "pve1"
    plan = decide(evolve(found, guests=()), RescueRequest(old_system_is_off=True, lower_expected_votes=True))
    assert plan.is_blocked is False
    assert plan.has_work is True


@pytest.mark.parametrize(
    "change",
    [
        {"cluster": NoAnswer("no answer")},
        {"cluster": cluster(3)},
        {"cluster": cluster(2)},
        {"life": SignsOfLife(answers=True)},
    ],
)
def test_no_word_helps_without_a_dead_node_and_a_survivor(change):
    plan = decide(facts(**change), RescueRequest(old_system_is_off=True))
    assert plan.is_blocked is True
    assert plan.needs_off_confirmation is False


@pytest.mark.parametrize(
    ("choices", "words"),
    [
        ([{"vmid": 7}], "no guest 7"),
        ([{"vmid": 101, "storages": {"scsi7": "lvm"}}], "no volume “scsi7”"),
        ([{"vmid": 100}] * 2, "only once"),
        ([{"vmid": 100, "target": "pve3"}], "no running node"),
        ([{"vmid": 100, "backup": "nas:backup/101"}], "have survived"),
        ([{"vmid": 101, "backup": "nas:backup/7"}], "has no backup"),
    ],
)
def test_a_wrong_choice_is_refused(choices, words):
    with pytest.raises(Invalid, match=words):
        rows(
            facts(guest(100, ON_NAS), guest(101, LOCAL, backup=1)),
            *(GuestChoice(**choice) for choice in choices),
        )


def check_orders(found, plan):
    nodes = found.offers.migrations
    used = Counter()
    started = set()
    stored = {guest.vmid: guest.stored for guest in found.guests}
    assert sorted(guest.vmid for guest in plan.guests) == sorted(stored)
    assert all(guest.advice for guest in plan.guests if guest.verdict == "cannot_come")
    for order in plan.orders().guests:
        assert order.target not in found.closed
        assert set(order.without) <= set(plan.request.choice(order.vmid).without)
        assert started.issuperset(order.after)
        started |= {order.vmid} if order.start else set()
        used[order.target] += stored[order.vmid].config.memory * order.start
        assert used[order.target] <= nodes.capacities[order.target].memory
        for disk in stored[order.vmid].disks:
            assert disk.storage not in SHARED or disk.key not in (*order.storages, *order.without)
            if storage := order.storages.get(disk.key):
                place = ("pve1" if storage in SHARED else order.target, storage)
                used[place] += disk.size
                assert used[place] <= nodes.room[place]


@pytest.mark.parametrize("seed", [*range(100, 200), 262, 936, 1025])
def test_any_plan_fits_and_its_confirmation_does_what_was_shown(seed):
    found = random_facts(random.Random(seed).choice)
    shown = decide(found, RescueRequest())
    confirmed = decide(found, RescueRequest(guests=shown.accepted(), only_chosen=True))
    check_orders(found, shown)
    check_orders(found, confirmed)
    assert {
        (
            guest.vmid,
            guest.target,
            guest.source,
            guest.backup,
            guest.losses,
            guest.starts,
            *guest.storages.items(),
        )
        for guest in shown.guests
        if guest.target
    } == {
        (
            guest.vmid,
            guest.target,
            guest.source,
            guest.backup,
            guest.losses,
            guest.starts,
            *guest.storages.items(),
        )
        for guest in confirmed.guests
        if not guest.stays_behind
    }


@pytest.mark.parametrize("boot", ["", "boot: order=scsi0;ide2;net0", "boot: cdn"])
def test_an_idle_cd_image_is_ejected_without_consent(boot):
    plan = decide(facts(guest(100, ON_NAS, "ide2: local:iso/a.iso,media=cdrom", boot)), RescueRequest())
    assert [order.without for order in plan.orders().guests] == [("ide2",)]
    assert plan.guests[0].has_real_loss is False


@pytest.mark.parametrize("rules", [Affinity(priorities={"pve3": 2, "pve2": 1}), Affinity(avoided={"pve1"})])
@pytest.mark.parametrize(
    ("disk", "memory", "target"),
    [(ON_NAS, 2, "pve2"), (ON_NAS, 0, ""), (LOCAL, 2, "pve2"), (LOCAL, 0, "pve1")],
)
def test_an_ha_guest_goes_to_the_next_node_of_its_rule(rules, disk, memory, target):
    found = facts(guest(100, disk, backup=9, ha_state="started"), memory=(64, memory))
    offers = evolve(found.offers, migrations=evolve(found.offers.migrations, services={100: rules}))
    assert rows(evolve(found, offers=offers))[100].target == target


@pytest.mark.parametrize(("free", "target"), [(400, "pve1"), (300, "")])
def test_the_data_of_volumes_without_a_limit_counts_once(free, target):
    config = "rootfs: tank:subvol-100-disk-0,size=0T\nmp0: tank:subvol-100-disk-1,mp=/a,backup=1,size=0T"
    container = guest(100, *config.splitlines())
    backup = evolve(opened(config, volume="nas:backup/ct/100/a")[1], size=302 << 30, at=NOW)
    container = evolve(container, found=recovery_of(evolve(container.guest, backup=backup), NOW))
    assert rows(facts(container, lvm=free))[100].target == target


@pytest.mark.parametrize(("host", "stays"), [("10.0.0.50", False), ("10.0.0.3", True), ("localhost", True)])
def test_a_share_only_stays_on_the_dead_node_if_that_has_served_it(host, stays):
    share = Service(role=InfrastructureRole.STORAGE, host=host, path="/mnt/cloud", node="pve3")
    container = guest(100, "rootfs: nas:a", "mp0: /mnt/cloud/files,mp=/data")
    servers = InfrastructureGuests(services=(share,))
    layout = DeadNode().in_cluster("", {}, servers, cluster(3, 3).nodes)
    row = rows(facts(container, infrastructure_guests=servers, layout=layout))[100]
    [loss] = row.losses
    expected = "stays on pve3" if stays else f"is on a share: mount {host} at /mnt/cloud on {row.target} too"
    assert loss.reason == f"/mnt/cloud/files {expected}"


def replicated_facts(*guests, **more):
    found = facts(*guests, replica_nodes={affected.vmid: {"pve2"} for affected in guests}, **more)
    return evolve(found, storages=found.storages | {"zfs": evolve(found.storages["zfs"], type="zfspool")})


def test_the_plan_adds_up_the_space_of_old_data_and_names_the_guests_without_a_replica():
    found = replicated_facts(*(guest(vmid, "scsi0: zfs:a,size=10G", replica="pve2") for vmid in (100, 101)))
    messages = {check.name: check.message for check in decide(found, RescueRequest()).checks}
    assert "20 GiB more in zfs on pve3" in messages["old data"]
    assert "no replica until a full copy has ended: VM 100, VM 101." in messages["replication"]


def test_only_old_data_that_a_complete_replica_replaces_is_discarded():
    found = replicated_facts(
        guest(100, "scsi0: zfs:a,size=1G", replica="pve2"),
        guest(101, "scsi0: zfs:a,size=1G", backup=1),
        guest(102, "scsi0: zfs:a,size=1G", "scsi1: zfs:b,size=1G", replica="pve2"),
    )
    plan = decide(found, RescueRequest(discard_old_data=True))
    assert {old.vmid: old.is_kept for old in plan.old_data} == {100: False, 101: True, 102: True}


@pytest.mark.parametrize(
    ("request_", "kept"),
    [
        (RescueRequest(), (100, 101)),
        (RescueRequest(leave_out=(100,)), (101,)),
        (RescueRequest(only_chosen=True, old_data_of=(100,)), (100,)),
    ],
)
def test_the_old_data_of_running_guests_is_kept_as_confirmed_even_if_the_node_may_run(request_, kept):
    running = (guest(vmid, "scsi0: zfs:a,size=1G", node="pve2", runs=True) for vmid in (100, 101, 102))
    plan = decide(replicated_facts(*running, with_reversed_job={100, 101}), request_)
    assert plan.orders().keep_old_data == kept
    assert not plan.is_blocked
