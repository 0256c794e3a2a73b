"""Which boot loader a UEFI machine gets, boot after boot."""

from datetime import timedelta
from unittest.mock import Mock

import pytest
from attrs import evolve

from package.baremetal.pxe.policies import MAC, UNKNOWN_MACHINE, policy_of
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.domain.baremetal.boot_loaders import GRUB, SHIM, LoaderRecord
from provd.domain.baremetal.hardware import Hardware, Link
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import HostOptions
from provd.domain.lifecycle import State
from provd.store import hosts
from provd.store.baremetal import boot_once, hardware, inspections, wipes
from provd.store.database import now

SNP = "snponly.efi"
IPXE = "ipxe.efi"


class Machine:
    """A registered machine that is offered the installer."""

    def __init__(self, store):
        self.store = store
        self.records = LoaderRecords(store)
        self.host = store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), now()))
        self.set_state(State.PXE_READY)

    def set_state(self, state):
        self.store.read(lambda db: hosts.set_state(db, self.host.id, state, now()))
        self.store.read(lambda db: hosts.arm(db, self.host.id, now() + timedelta(hours=1)))

    def boot(self, *, secure=False, http=False, hangs=(), has_shim=True):
        """Boot as far as the firmware gets, and return the loader that provd has offered."""
        policy = policy_of(self.store, records=self.records, has_shim=has_shim)
        offered = (policy.policy(MAC).http_loader if http else policy.policy(MAC).loader) or SNP
        for hop, loader in steps(offered, secure, hangs):
            policy.on_contact(BootContact(mac=MAC, hop=hop, message="", loader=loader))
        return offered


def steps(loader, secure, hangs):
    yield Hop.DISCOVER, ""
    if loader == SHIM:
        yield from ((Hop.SHIM, name) for name in (SHIM, GRUB, ""))
        if SHIM in hangs:
            return
        if secure:
            yield Hop.SCRIPT, GRUB
            return
        loader = SNP
    yield Hop.LOADER, loader
    if not secure and loader not in hangs:
        yield from ((Hop.IPXE, ""), (Hop.SCRIPT, ""))


@pytest.fixture
def machine(store):
    return Machine(store)


@pytest.mark.parametrize(
    ("firmware", "offers"),
    [
        ({}, [SHIM, SNP, SNP]),
        ({"secure": True}, [SHIM, SHIM]),
        ({"http": True}, [SNP, SNP]),
        ({"http": True, "secure": True}, [SNP, SHIM, SHIM]),
        ({"hangs": [SHIM]}, [SHIM, SNP, SNP]),
        ({"hangs": [SNP]}, [SHIM, IPXE, IPXE]),
        ({"hangs": [SHIM], "secure": True}, [SHIM, SNP, IPXE, SHIM, SNP]),
        ({"has_shim": False}, [SNP, SNP]),
        ({"has_shim": False, "hangs": [SNP]}, [SNP, IPXE, IPXE]),
    ],
)
async def test_a_new_machine_finds_its_loader_across_restarts_of_provd(machine, store, firmware, offers):
    for offer in offers:
        assert machine.boot(**firmware) == offer
        await machine.records.save()
        machine.records = LoaderRecords(store)


@pytest.mark.parametrize("http", [False, True])
@pytest.mark.parametrize(("secure", "offers"), [(True, [SHIM, SHIM]), (False, [SNP, IPXE, SNP])])
async def test_a_running_node_gets_only_loaders_that_can_help(machine, http, secure, offers):
    for offer in offers:
        machine.records.set_secure_boot(machine.host, secure)
        assert machine.boot(secure=secure, http=http, hangs=[offer]) == offer


async def test_follows_an_owner_who_switches_secure_boot(machine):
    machine.records.set_secure_boot(machine.host, True)
    assert [machine.boot(hangs=[SHIM]) for _ in range(3)] == [SHIM, SNP, SNP]
    assert [machine.boot(secure=True) for _ in range(4)] == [SNP, IPXE, SHIM, SHIM]


async def test_the_way_back_to_the_disk_avoids_the_loader_that_hangs(machine):
    assert machine.boot(secure=True, hangs=[SHIM]) == SHIM
    machine.set_state(State.FAILED)
    assert SHIM not in [machine.boot(secure=True, hangs=[SHIM]) for _ in range(5)]


@pytest.mark.parametrize(
    ("disks", "secure", "offer"), [(None, False, SHIM), ((), False, SNP), ((), True, SHIM)]
)
async def test_a_completed_installation_of_an_earlier_release_counts(machine, store, disks, secure, offer):
    known = Hardware(identity="a", product="", installer=(9, 2), links=(), disks=disks, secure_boot=secure)
    store.read(lambda db: hardware.keep(db, machine.host.id, known, now()))
    assert machine.boot() == offer


@pytest.mark.parametrize(
    ("option", "has_shim", "offer"), [(SNP, True, SNP), (SHIM, True, SHIM), (SHIM, False, SNP)]
)
async def test_the_option_wins_unless_it_needs_a_missing_grub(machine, store, option, has_shim, offer):
    store.read(lambda db: hosts.set_options(db, machine.host.id, HostOptions(loader=option)))
    assert [machine.boot(has_shim=has_shim, hangs=[option]) for _ in range(2)] == [offer, offer]


async def test_describes_the_last_boot_of_this_machine_only(machine):
    for description in ("shim and GRUB, then iPXE (snponly.efi)", "iPXE (snponly.efi)"):
        machine.boot()
        assert machine.records.of(machine.host).description == description
    await machine.records.save()
    assert machine.records.of(evolve(machine.host, mac=UNKNOWN_MACHINE)) == LoaderRecord()
    machine.records.on_contact(BootContact(mac=MAC, hop=Hop.IPXE, message="iPXE in a ROM"))
    assert machine.records.of(machine.host).description == ""


@pytest.mark.parametrize(("hangs", "working"), [([], SNP), ([SNP], IPXE)])
async def test_an_ordinary_reboot_keeps_the_build_that_has_worked(machine, hangs, working):
    for _ in range(2):
        machine.boot(has_shim=False, hangs=hangs)
    machine.set_state(State.READY)
    assert [machine.boot(has_shim=False, hangs=[working]) for _ in range(3)] == [working] * 3


async def test_a_boot_that_works_ends_the_stalls_of_other_builds(machine):
    assert [machine.boot(has_shim=False, hangs=[SNP]) for _ in range(2)] == [SNP, IPXE]
    assert [machine.boot(hangs=[IPXE]) for _ in range(3)] == [IPXE, SNP, SNP]


async def test_http_boot_gets_no_shim_while_secure_boot_was_last_off(machine):
    machine.boot(http=True)
    assert SHIM not in [machine.boot(http=True, hangs=[SNP, IPXE]) for _ in range(4)]


async def test_the_installation_of_another_machine_does_not_count(machine, store):
    dead = Hardware(
        identity="a", product="", installer=(9, 2), links=(Link("lan", UNKNOWN_MACHINE),), disks=()
    )
    store.read(lambda db: hardware.keep(db, machine.host.id, dead, now()))
    assert machine.records.of(machine.host).secure_boot is None


@pytest.mark.parametrize("state", [State.FAILED, State.READY, State.REGISTERED])
@pytest.mark.parametrize("hangs", [[], [SNP]])
async def test_no_loader_keeps_a_machine_from_its_disk_after_a_stall(machine, store, state, hangs):
    policy = policy_of(store, records=machine.records)
    machine.boot(hangs=hangs)
    assert not policy.policy(MAC).hangs
    machine.set_state(state)
    assert policy.policy(MAC).hangs is bool(hangs)

    machine.set_state(State.PXE_READY)
    assert not policy.policy(MAC).hangs
    machine.boot()
    machine.set_state(state)
    assert not policy.policy(MAC).hangs


@pytest.mark.parametrize("records", [inspections, wipes, boot_once])
@pytest.mark.parametrize("is_offered", [True, False])
async def test_a_task_gets_a_loader_after_a_stall(machine, store, monkeypatch, records, is_offered):
    machine.boot(hangs=[SNP])
    machine.set_state(State.READY)
    running = """INSERT INTO operations (host_id, hostname, kind, started_by, started_at)
                 SELECT id, hostname, 'wipe', 'a test', state_since FROM hosts"""
    store.read(lambda db: db.execute(running))
    monkeypatch.setattr(records, "find", lambda *_: Mock(is_offered=lambda _: is_offered))
    assert policy_of(store, records=machine.records).policy(MAC).hangs is not is_offered
