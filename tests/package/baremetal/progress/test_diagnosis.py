"""A known cause replaces every guess, and a guess fits the last step and the host's settings."""

from datetime import timedelta
from itertools import product

import pytest

from package.baremetal.progress.boots import OFFER, observed
from package.web.page_lab import active, host_in
from provd.baremetal.progress.diagnosis import REBOOT, diagnose
from provd.baremetal.progress.observation import observe
from provd.baremetal.progress.timeline import CONTACTS, MILESTONES
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.machine_contacts import BootContact, Hop, TimedContact
from provd.domain.hosts import Discovery, Mac
from provd.domain.lifecycle import Boots, State
from provd.domain.provisioning.boot_mode import BootChoice
from provd.store.database import now
from provd.store.host_changes import MESSAGE_LIMIT

OTHER = Mac("52:54:00:12:34:99")


@pytest.mark.parametrize(
    ("seen", "next_step"),
    [
        (observed(), "has a cable"),
        (observed(other_card=OTHER), "has a cable"),
        (
            observed(other_card=OTHER),
            f"Only if that is in this machine, run `provd host edit pve3 --mac {OTHER}`",
        ),
        (observed(Hop.DISCOVER), "UDP 69 or 4011"),
        (observed(Hop.BOOT_SERVER), "Allow TFTP"),
        (observed(Hop.SHIM), "disable Secure Boot"),
        (observed(Hop.LOADER), "next loader"),
        (observed(Hop.DISCOVER, loader_boots=4), "next loader"),
        (observed(Hop.INITRD, is_test=True), "Then start again"),
        (observed(Hop.LOADER, loader="snponly.efi"), "loader: ipxe.efi"),
        (observed(Hop.LOADER, loader="ipxe.efi"), "loader: snponly.efi"),
        (observed(Hop.IPXE), "server.public_url"),
        (observed(Hop.SCRIPT), "TCP port 8081"),
        (observed(Hop.SCRIPT, own_images=False), OFFER.installer_url),
        (observed(Hop.KERNEL), "cable and switch port"),
        (observed(Hop.KERNEL, memory_mib=4000), "only 4000 MiB"),
        (observed(Hop.LIVE_SYSTEM), "the installer directly"),
        (observed(Hop.LIVE_SYSTEM, installs=False), "edge port"),
        (observed(Hop.LIVE_SYSTEM, live_boots=3), "edge port"),
        (observed(Hop.INITRD), "add nomodeset to installer_arguments of the server type nuc"),
        (observed(Hop.INITRD, memory_mib=6144), "only 6144 MiB"),
        (observed(Hop.ANSWER, state=State.INSTALLING), "`provd operation cancel 7`"),
        (observed(Hop.FIRST_BOOT_SCRIPT, state=State.INSTALLING), "slow or failing disk"),
        (observed(Hop.REPORT, state=State.INSTALLED), "boot order"),
        (observed(Hop.SCRIPT, state=State.INSTALLED), "local_boot: sanboot"),
        (observed(state=State.FIRST_BOOT), "SSH port"),
        (observed(state=State.JOINING), "pvecm status"),
        (observed(is_test=True), "bridge and VLAN"),
    ],
)
def test_a_guess_fits_the_last_step(seen, next_step):
    assert next_step in diagnose(seen).next_step


@pytest.mark.parametrize(
    ("seen", "cause", "next_step"),
    [
        (
            observed(Hop.INITRD, refusal=f"it is full. Empty it. {REBOOT}"),
            "It is full.",
            f"Empty it. {REBOOT}.",
        ),
        (observed(Hop.INITRD, refusal=f"it is slow. {REBOOT}"), "It is slow.", "Reboot the machine by PXE."),
        (observed(Hop.INITRD, refusal="it is pve1. Cancel"), "It is pve1.", "Cancel."),
        (observed(was_sent_to_disk=True), "sent to its local disk", "Reboot the machine by PXE."),
        (observed(pxe_trouble="port 67 is in use"), "port 67 is in use", "`provd doctor`"),
        (observed(discovery=Discovery.OFF), "discovery: off", "Remove that option"),
        (observed(other_card=OTHER, has_other_card=True), str(OTHER), f"--mac {OTHER}`"),
        (
            observed(Hop.INITRD, installer_error="Network is unreachable", lacks_answer=True),
            "no answer",
            "edge port",
        ),
        (
            observed(Hop.INITRD, installer_error="timeout: global", lacks_answer=True),
            "no answer",
            "can reach",
        ),
        (observed(Hop.DISCOVER, state=State.INSTALLING), "rebooted", "`provd operation cancel 7`"),
        (observed(state=State.FIRST_BOOT, other_change="Operation 6 of pve2"), "Operation 6", "after it"),
        (observed(state=State.JOINING, cluster_trouble="no quorum"), "no quorum", "`provd cluster check`"),
    ],
)
def test_a_known_cause_replaces_every_guess(seen, cause, next_step):
    diagnosis = diagnose(seen)
    assert cause in diagnosis.cause
    assert next_step in diagnosis.next_step
    assert diagnosis.guesses == ()


@pytest.mark.parametrize(
    ("words", "hop", "possible", "ruled_out"),
    [
        ("8 GiB", Hop.INITRD, {"memory_mib": None}, {"memory_mib": 32_000}),
        ("8 GiB", Hop.KERNEL, {"memory_mib": 4000}, {"memory_mib": 7800}),
        ("nomodeset", Hop.INITRD, {}, {"arguments": ["nomodeset"]}),
        ("--boot-mode original", Hop.INITRD, {}, {"boot_choice": BootChoice.ORIGINAL}),
        ("--boot-mode original", Hop.LIVE_SYSTEM, {}, {"installs": False}),
        ("discovery: boot-server", Hop.DISCOVER, {}, {"discovery": Discovery.BOOT_SERVER}),
        ("pxe.enabled", None, {"hears_dhcp": False}, {}),
        ("machine is on", None, {}, {"runs_old_system": True}),
        (
            "operation cancel 7",
            Hop.SCRIPT,
            {"runs_old_system": True},
            {"runs_old_system": True, "has_ended": True},
        ),
    ],
)
def test_no_advice_that_is_ruled_out(words, hop, possible, ruled_out):
    assert words in str(diagnose(observed(hop, **possible)))
    assert words not in str(diagnose(observed(hop, **ruled_out)))


def test_each_diagnosis_fits_a_row_of_the_log_and_an_ended_operation_gets_no_reboot():
    for state, hop, own_images, has_ended in product(
        MILESTONES, (None, *CONTACTS), (True, False), (True, False)
    ):
        facts = {"own_images": own_images, "memory_mib": None, "has_ended": has_ended}
        message = str(diagnose(observed(hop, state=state, runs_old_system=True, **facts)))
        assert len(message) <= MESSAGE_LIMIT
        assert ".." not in message
        assert not (has_ended and ("eboot the machine" in message or "operation cancel" in message))


async def test_a_script_that_the_log_omits_is_the_same_as_the_last(parts):
    host = await host_in(parts, State.PXE_READY)
    [operation] = active(parts)
    message = f"10.0.0.5 fetched its boot script: {Boots.LOCAL_DISK}"
    await parts.app_state.note(NewActivity(event=Event.HOST_SCRIPT_FETCHED, message=message, host_id=host.id))
    contact = BootContact(mac=host.mac, hop=Hop.SCRIPT, message="fetched its boot script")
    again = TimedContact(contact=contact, at=now() + timedelta(seconds=30))
    assert observe(parts.store, host, operation, observed().offer, again).was_sent_to_disk


@pytest.mark.parametrize(
    ("hops", "advice"),
    [(["discover", "loader"], "next loader"), (["discover", "loader", "ipxe"], "TCP port")],
)
async def test_a_boot_loop_keeps_the_advice_of_its_furthest_step(parts, hops, advice):
    host = await host_in(parts, State.PXE_READY)
    [operation] = active(parts)
    for hop in [*hops * 5, "discover"]:
        await parts.app_state.note(NewActivity(event=Event(f"boot.{hop}"), message=hop, host_id=host.id))
    assert advice in diagnose(observe(parts.store, host, operation, observed().offer, None)).advice[0]


def test_after_the_join_it_names_the_running_step():
    diagnosis = diagnose(observed(state=State.JOINING, step_after_join="Remove the temporary key"))
    assert diagnosis.cause == "The host has joined, and provd is at the step “Remove the temporary key”."
