"""The boot policy for a MAC, from the database."""

from datetime import UTC, datetime, timedelta

import pytest
import trio
from attrs import evolve
from trio.testing import MockClock

from provd.baremetal.images.signed_loaders import SHIM
from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.database_policy import HostBootPolicy
from provd.baremetal.pxe.dhcp.probe import PROBE_MAC
from provd.config.provisioning import Unknown
from provd.domain.baremetal.hardware import Hardware
from provd.domain.baremetal.machine_contacts import Contact, Hop
from provd.domain.hosts import Discovery, HostOptions, Mac
from provd.domain.lifecycle import BOOTS, Boots, State
from provd.store import hosts
from provd.store.baremetal import hardware
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now
from provd.store.host_changes import Fleet

NOW = datetime(2026, 11, 23, tzinfo=UTC)
MAC, STRANGER = Mac("02:00:00:00:00:01"), Mac("02:00:00:00:00:02")


def contact(mac: Mac) -> Contact:
    return Contact(mac=mac, hop=Hop.DISCOVER, message="asked")


@pytest.mark.parametrize("state", State)
async def test_the_state_decides_what_a_host_boots(store: Store, state: State) -> None:
    """The policy includes the host's own options."""
    options = HostOptions(discovery=Discovery.BOOT_SERVER, loader="ipxe.efi")
    host = store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", options, NOW))
    store.read(lambda db: hosts.set_state(db, host.id, state, now()))
    store.read(lambda db: hosts.arm(db, host.id, now() + timedelta(hours=1)))
    boot_policy = HostBootPolicy(Fleet(store, ChangeSignal()), Unknown.LOG, lambda _: None)
    expected = Policy(boots=BOOTS[state], discovery=Discovery.BOOT_SERVER, loader="ipxe.efi")
    assert boot_policy.policy(MAC) == expected
    assert boot_policy.policy(STRANGER) == Policy(boots=None)


@pytest.mark.parametrize(("unknown", "told"), [("ignore", [MAC]), ("log", [MAC, STRANGER])])
async def test_pxe_unknown_decides_whether_unregistered_machines_are_reported(
    store: Store, unknown: str, told: list[Mac]
) -> None:
    """`ignore` drops them; registered hosts are always reported."""
    store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), NOW))
    heard: list[Contact] = []
    boot_policy = HostBootPolicy(Fleet(store, ChangeSignal()), Unknown(unknown), heard.append)
    for mac in (MAC, STRANGER):
        boot_policy.heard(contact(mac))
    assert [one.mac for one in heard] == told


async def test_answers_the_probe_of_the_doctor_without_reporting_it(store: Store) -> None:
    """`provd doctor` expects an answer from provd, but is not a machine."""
    heard: list[Contact] = []
    boot_policy = HostBootPolicy(Fleet(store, ChangeSignal()), Unknown.LOG, heard.append)
    assert boot_policy.policy(PROBE_MAC).boots is Boots.LOCAL_DISK
    boot_policy.heard(contact(PROBE_MAC))
    assert heard == []


async def test_only_downloads_of_ipxe_count_as_a_boot_loop(store: Store, autojump_clock: MockClock) -> None:
    """Anyone can forge DHCP requests. A machine that runs iPXE is not in a loop."""
    store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), NOW))
    boot_policy = HostBootPolicy(Fleet(store, ChangeSignal()), Unknown.LOG, lambda _: None)

    def reach(*hops: Hop) -> bool:
        for hop in hops:
            boot_policy.heard(evolve(contact(MAC), hop=hop))
        return boot_policy.policy(MAC).looping

    assert not reach(*[Hop.DISCOVER] * 100)
    assert not any(reach(Hop.DISCOVER, Hop.LOADER, Hop.IPXE) for _ in range(10))
    assert [reach(Hop.DISCOVER, Hop.LOADER) for _ in range(3)] == [False, False, True]
    assert not boot_policy.policy(STRANGER).looping
    await trio.sleep(119)
    assert boot_policy.policy(MAC).looping, "the firmware asks for a minute before it boots from disk"
    await trio.sleep(1)
    assert not boot_policy.policy(MAC).looping


async def test_offers_shim_where_secure_boot_may_be_on(store: Store) -> None:
    """At the first installation, and later as the installer has reported it."""
    host = store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), NOW))
    boot_policy = HostBootPolicy(Fleet(store, ChangeSignal()), Unknown.LOG, lambda _: None, lambda: True)
    assert boot_policy.policy(MAC).loader is None, "as before its first rebuild"
    store.read(lambda db: hosts.set_state(db, host.id, State.PXE_READY, now()))
    store.read(lambda db: hosts.arm(db, host.id, now() + timedelta(hours=1)))
    assert boot_policy.policy(MAC).loader == SHIM
    begun = Hardware(identity="a", product="", installer=(9, 2), links=())
    for known, loader in (
        (begun, SHIM),
        (evolve(begun, disks=()), None),
        (evolve(begun, disks=(), secure_boot=True), SHIM),
    ):
        store.read(lambda db, known=known: hardware.keep(db, host.id, known, NOW))
        store.read(lambda db, known=known: hardware.update(db, host.id, lambda _: known, NOW))
        assert boot_policy.policy(MAC).loader == loader
    store.read(lambda db: hosts.set_options(db, host.id, HostOptions(loader="snponly.efi")))
    assert boot_policy.policy(MAC).loader == "snponly.efi"


async def test_offers_shim_after_the_firmware_has_refused_ipxe(store: Store) -> None:
    """Somebody has enabled Secure Boot."""
    store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), NOW))
    boot_policy = HostBootPolicy(Fleet(store, ChangeSignal()), Unknown.LOG, lambda _: None, lambda: True)
    for hop, loader in ((Hop.LOADER, SHIM), (Hop.IPXE, None)):
        boot_policy.heard(evolve(contact(MAC), hop=hop))
        assert boot_policy.policy(MAC).loader == loader
