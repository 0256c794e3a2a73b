"""The boot policy for a MAC, from the database."""

from datetime import UTC, datetime, timedelta

import pytest
import trio
from attrs import evolve
from trio.testing import MockClock

from package.baremetal.pxe.policies import MAC, UNKNOWN_MACHINE, policy_of
from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.dhcp.probe import PROBE_MAC
from provd.config.provisioning import Unknown
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import Discovery, HostOptions, Mac
from provd.domain.lifecycle import BOOTS, Boots, State
from provd.store import hosts
from provd.store.database import Store, now

NOW = datetime(2026, 11, 23, tzinfo=UTC)


def contact(mac: Mac) -> BootContact:
    return BootContact(mac=mac, hop=Hop.DISCOVER, message="asked")


@pytest.mark.parametrize("state", State)
async def test_the_state_decides_what_a_host_boots(store: Store, state: State) -> None:
    """The policy includes the host's own options."""
    options = HostOptions(discovery=Discovery.BOOT_SERVER, loader="ipxe.efi")
    host = store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", options, NOW))
    store.read(lambda db: hosts.set_state(db, host.id, state, now()))
    store.read(lambda db: hosts.arm(db, host.id, now() + timedelta(hours=1)))
    boot_policy = policy_of(store)
    expected = Policy(boots=BOOTS[state], discovery=Discovery.BOOT_SERVER, loader="ipxe.efi")
    assert boot_policy.policy(MAC) == expected
    assert boot_policy.policy(UNKNOWN_MACHINE) == Policy(boots=None)


@pytest.mark.parametrize(("unknown", "told"), [("ignore", [MAC]), ("log", [MAC, UNKNOWN_MACHINE])])
async def test_pxe_unknown_decides_whether_unregistered_machines_are_reported(
    store: Store, unknown: str, told: list[Mac]
) -> None:
    """`ignore` drops them; registered hosts are always reported."""
    store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), NOW))
    seen: list[BootContact] = []
    boot_policy = policy_of(store, Unknown(unknown), seen.append)
    for mac in (MAC, UNKNOWN_MACHINE):
        boot_policy.on_contact(contact(mac))
    assert [sighting.mac for sighting in seen] == told


async def test_answers_the_probe_of_the_doctor_without_reporting_it(store: Store) -> None:
    """`provd doctor` expects an answer from provd, but is not a machine."""
    seen: list[BootContact] = []
    boot_policy = policy_of(store, Unknown.LOG, seen.append)
    assert boot_policy.policy(PROBE_MAC).boots is Boots.LOCAL_DISK
    boot_policy.on_contact(contact(PROBE_MAC))
    assert seen == []


async def test_only_downloads_of_ipxe_count_as_a_boot_loop(store: Store, autojump_clock: MockClock) -> None:
    """Anyone can forge DHCP requests. A machine that runs iPXE is not in a loop."""
    store.read(lambda db: hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), NOW))
    boot_policy = policy_of(store)

    def reach(*hops: Hop) -> bool:
        for hop in hops:
            boot_policy.on_contact(evolve(contact(MAC), hop=hop))
        return boot_policy.policy(MAC).looping

    assert not reach(*[Hop.DISCOVER] * 100)
    assert not any(reach(Hop.DISCOVER, Hop.LOADER, Hop.IPXE) for _ in range(10))
    assert [reach(Hop.DISCOVER, Hop.LOADER) for _ in range(3)] == [False, False, True]
    assert not boot_policy.policy(UNKNOWN_MACHINE).looping
    await trio.sleep(119)
    assert boot_policy.policy(MAC).looping, "the firmware asks for a minute before it boots from disk"
    await trio.sleep(1)
    assert not boot_policy.policy(MAC).looping
