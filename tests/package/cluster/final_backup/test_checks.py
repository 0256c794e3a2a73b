"""Which guests sit out a rebuild, what their backups hold, and where those may go."""

import pytest
from attrs import evolve

from package.cluster.final_backup.stop_requests import CONSENT
from package.cluster.ok_to_stop.stop_facts import MAC, REBUILD, blocked, disk, found, guest
from package.cluster.ok_to_stop.stop_facts import read as read
from package.provisioning.preflight.rebuild_facts import GOOD, cluster, with_facts
from provd.cluster.final_backup.checks import LEFT_OUT, NAME
from provd.cluster.final_backup.plan import BackupPlan
from provd.cluster.ok_to_stop.facts import BackupRules
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.cluster.cluster import HaService
from provd.domain.cluster.untested import Untested
from provd.domain.failures import NoAnswer
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.operations import Guests
from provd.provisioning.preflight.checks.installer.installation import boot_evidence
from provd.provisioning.preflight.checks.leaving.workload import own_guest

ROOTFS = "rootfs: local-lvm:vm-100-disk-0,size=8G"
FILMS = guest(100, ROOTFS, "mp0: /tank/photos,mp=/a", "mp1: local-lvm:b", "mp2: tank:c,backup=1", kind="lxc")
FILES = guest(160, disk("local", 160), f"net0: virtio={MAC}")


@pytest.fixture
def tied(read):
    async def tied(*guests, backups=("nas",), **more):
        more = {"fixed": [guest.vmid for guest, _ in guests], **more}
        facts = await read(CONSENT, *guests, backups=backups, **more)
        return evolve(facts, backup_room=dict.fromkeys(backups, 1 << 40), backup_rules=BackupRules())

    return tied


def erased(facts, stop_request=CONSENT):
    return [(guest.vmid, guest.erased) for guest in BackupPlan.of(stop_request, facts).decided().guests]


async def test_the_refusal_names_the_option_that_lets_the_guest_sit_out(tied):
    service = HaService(sid="ct:100", node="pve3", state="started")
    facts = await tied(FILMS, guest(101), fixed=[100], ha_services=(service,))
    assert "`--back-up-guests`" in found(REBUILD, facts, "guests").advice
    assert blocked(CONSENT, facts) == {}
    assert erased(facts) == [(100, ("rootfs", "mp1"))]
    assert erased(facts, evolve(CONSENT, guests=Guests.STAY)) == [(101, ()), (100, ("rootfs", "mp1"))]
    assert (101, ()) in erased(evolve(facts, away=Away(via_backup=frozenset([101]))))


async def test_a_guest_that_loses_nothing_needs_no_storage(tied):
    facts = await tied(guest(100, disk("data")), backups=())
    assert blocked(CONSENT, facts) == {}
    assert erased(facts) == [(100, ())]


async def test_the_client_of_a_server_sits_out_with_it_and_stops_first(tied):
    facts = await tied(guest(100, disk("vm-by-mac")), FILES, fixed=[160])
    assert blocked(CONSENT, facts) == {}
    assert erased(facts) == [(100, ()), (160, ("scsi0",))]


async def test_only_a_storage_that_outlives_the_system_and_the_guests_is_fit(tied):
    unfit = ("local", "claimed", "unmounted", "ram", "self", "nfs-tank", "pbs-tank", "vm-by-mac")
    facts = await tied(FILMS, FILES, backups=("data", "nas", *unfit))
    plan = BackupPlan.of(CONSENT, facts)
    assert [(name, plan.reader(name)) for name in plan.choices] == [("nas", "pve1"), ("data", "pve3")]
    for room in (1 << 30, "it is not active"):
        assert (
            BackupPlan.of(CONSENT, evolve(facts, backup_room={"nas": room, "data": 1 << 40})).storage
            == "data"
        )
    for name in (*unfit, "typo"):
        check = found(evolve(REBUILD, final_backup_plan=FinalBackupPlan(storage=name)), facts, NAME)
        assert check.final is True
        assert "`--backup-storage nas`" in check.advice
    assert not blocked(evolve(REBUILD, final_backup_plan=FinalBackupPlan(storage="nas")), facts)


async def test_the_only_node_verifies_its_backups_itself(tied):
    alone = evolve(cluster(3), nodes=cluster(3).nodes[2:])
    decided = BackupPlan.of(CONSENT, await tied(FILMS, fixed=(), cluster=alone)).decided()
    assert decided.storage == "nas"
    assert decided.reader == "pve3"
    assert len(decided.guests) == 1


@pytest.mark.parametrize(
    ("line", "blocks"),
    [
        ("unused0: local-lvm:vm-100-disk-1", True),
        ("mp0: /srv/photos,mp=/a", True),
        ("lxc.mount.entry: /srv/photos a none bind", True),
        (f"[old]\t{ROOTFS}", True),
        ("ide2: local:iso/a.iso,media=cdrom", False),
    ],
)
async def test_what_no_backup_holds_is_named_and_gives_up_no_guest(tied, line, blocks):
    check = found(CONSENT, await tied(guest(100, ROOTFS, line)), LEFT_OUT)
    assert check.blocks == blocks
    assert check.final is False
    assert check.guests == ()
    assert "100" in check.message


async def test_no_override_lets_a_doubtful_backup_pass(tied):
    facts = await tied(FILMS)
    doubtful = [
        evolve(facts, backup_rules=BackupRules(excludes_paths=True)),
        evolve(facts, backup_rules=BackupRules(next_id={"enforce": "1", "lower": "500"})),
        evolve(facts, backup_rules=NoAnswer("no response")),
        evolve(facts, backup_room={"nas": NoAnswer("no response")}),
        evolve(facts, views={"pve3": NoAnswer("no response")}),
        evolve(facts, migrations=NoAnswer("no response")),
        await tied(guest(100, ROOTFS, status="paused")),
        await tied(guest(100, ROOTFS, "lock: suspended", status="stopped")),
        await tied(FILMS, guest(101, "mp0: local-lvm:b")),
    ]
    assert [found(CONSENT, variant, NAME).final for variant in doubtful] == [True] * len(doubtful)
    assert found(evolve(CONSENT, keep_entry=True), facts, NAME).final


async def test_provd_does_not_sit_out_and_the_router_needs_the_owners_word(tied):
    seen = await tied(guest(100, name="opnsense"))
    same = {key: getattr(seen, key) for key in ("survey", "configs", "views", "migrations")}
    facts = with_facts(GOOD, final_backup_plan=FinalBackupPlan(), drain=True, **same)
    assert own_guest(with_facts(facts, own_guest="provd runs in guest 100", own_vmid=100)).final
    assert boot_evidence(facts).blocks
    assert not boot_evidence(with_facts(facts, accept_untested=(Untested.NETWORK_BOOT,))).blocks


async def test_a_stopped_machine_is_backed_up_when_its_device_is_free(tied):
    card = "hostpci0: 0000:01:00"
    facts = await tied(guest(100, card), guest(101, card, status="stopped"), guest(102, status="stopped"))
    facts = evolve(facts, away=Away(via_backup=frozenset([101, 102])))
    assert [vmid for vmid, _ in erased(facts)] == [102, 100, 101]


@pytest.mark.parametrize("storage", ["fast", "local", "local-lvm", "local-zfs", "tank"])
async def test_a_storage_that_no_installer_creates_is_named(tied, storage):
    check = found(CONSENT, await tied(guest(100, disk(storage))), NAME)
    assert ("`provd host repair pve3`" in check.advice) == (storage == "fast")


@pytest.mark.parametrize(
    ("volume", "unprivileged", "blocks"),
    [("local-lvm:b", 1, True), ("local-lvm:b", 0, False), ("tank:b", 1, False), ("/tank/photos", 1, False)],
)
async def test_a_volume_that_would_lose_its_mapped_owners_is_named(tied, volume, unprivileged, blocks):
    lines = (ROOTFS, f"unprivileged: {unprivileged}", f"mp0: {volume},mp=/a,idmap=u:33:1000:1")
    facts = await tied(guest(100, *lines, kind="lxc"))
    assert (LEFT_OUT in blocked(CONSENT, facts)) == blocks
    if blocks:
        check = found(CONSENT, facts, LEFT_OUT)
        assert "mp0 of 100" in check.message
        assert "`idmap`" in check.message
        assert check.final is False
