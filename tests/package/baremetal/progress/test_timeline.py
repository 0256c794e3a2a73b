"""The timeline: complete, and its texts match the host's settings."""

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import host
from provd.baremetal.progress.timeline import (
    CONTACTS,
    MILESTONES,
    BootFacts,
    expected_after,
    original_advice,
    what_to_check,
)
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.hosts import Discovery
from provd.domain.lifecycle import REBUILD_STATES, SETTLED, State
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.text.untrusted_json import one_line
from provd.provisioning.progress.delays import FIRST_START
from provd.store.host_changes import MESSAGE_LIMIT

ORDER = list(Hop)
SETTING = BootFacts(
    public_url="http://provisioning.example.org:8080",
    installer_url="http://provisioning.example.org:8081/images/pve-9.2-1",
    memory_mib=6144,
)


def test_every_state_of_an_operation_is_a_milestone() -> None:
    """In the order of the lifecycle, each leads to the next."""
    assert set(MILESTONES) == set(State) - SETTLED
    assert [milestone.next for milestone in MILESTONES.values()] == list(REBUILD_STATES[1:])


@pytest.mark.parametrize("hop", ORDER[: ORDER.index(Hop.ANSWER)])
@pytest.mark.parametrize("own_images", [True, False])
@pytest.mark.parametrize("discovery", Discovery)
def test_steps_before_the_answer_have_deadlines(hop: Hop, own_images: bool, discovery: Discovery) -> None:
    """In seconds. The warning fits into one activity row."""
    setting = BootFacts(
        public_url=SETTING.public_url,
        installer_url=SETTING.installer_url,
        own_images=own_images,
        discovery=discovery,
        memory_mib=131_072,
    )
    expectation = expected_after(hop, setting)
    assert expectation is not None
    assert all(ORDER.index(later) > ORDER.index(hop) for later in expectation.next)
    assert 20 <= expectation.seconds <= 600
    assert one_line(expectation.missing(setting), MESSAGE_LIMIT) == expectation.missing(setting)


@pytest.mark.parametrize("hop", ORDER[ORDER.index(Hop.ANSWER) :])
def test_later_steps_have_no_deadlines(hop: Hop) -> None:
    """The states have their own, and warnings are not duplicated."""
    assert expected_after(hop, SETTING) is None


def test_the_first_boot_may_take_longer_without_internet_access() -> None:
    """The page says for how long the host does not count as late."""
    assert f"({FIRST_START:.0f} s later without internet access)" in MILESTONES[State.INSTALLED].expected


def test_warnings_precede_the_timeout() -> None:
    """The first within a minute, the last before `pxe_booted` times out after 15 minutes."""
    first = expected_after(Hop.DISCOVER, SETTING)
    booted = [expected_after(hop, SETTING) for hop in (Hop.SCRIPT, Hop.KERNEL, Hop.INITRD)]
    assert first is not None
    assert first.seconds <= 60
    assert sum(step.seconds for step in booted if step is not None) < 15 * 60


@pytest.mark.parametrize(
    ("hop", "options", "advice"),
    [
        (Hop.DISCOVER, {"discovery": Discovery.OFFER}, "discovery: boot-server"),
        (Hop.DISCOVER, {"discovery": Discovery.BOOT_SERVER}, "discovery: offer"),
        (Hop.LOADER, {}, "offers another loader"),
        (Hop.LOADER, {"loader": "snponly.efi"}, "loader: ipxe.efi"),
        (Hop.LOADER, {"loader": "ipxe.efi"}, "loader: snponly.efi"),
        (Hop.IPXE, {}, SETTING.public_url),
        (Hop.SCRIPT, {}, SETTING.installer_url),
        (Hop.INITRD, {"memory_mib": 6144}, "6144 MiB"),
    ],
)
def test_the_advice_is_an_alternative(hop: Hop, options: dict[str, object], advice: str) -> None:
    """To the current settings of the host, with real addresses."""
    wanted = {"public_url": SETTING.public_url, "installer_url": SETTING.installer_url} | options
    setting = BootFacts(**wanted)  # type: ignore[arg-type]
    expectation = expected_after(hop, setting)
    assert expectation is not None
    assert advice in expectation.missing(setting)


def test_no_downloads_expected_with_another_web_server() -> None:
    """provd does not see them."""
    foreign = BootFacts(public_url=SETTING.public_url, installer_url="http://nas/pve", own_images=False)
    expectation = expected_after(Hop.SCRIPT, foreign)
    assert expectation is not None
    assert expectation.next == (Hop.ANSWER,)
    own = expected_after(Hop.SCRIPT, SETTING)
    assert own is not None
    assert own.next == (Hop.KERNEL,)


@pytest.mark.parametrize(
    ("cause", "possible", "ruled_out"),
    [
        ("8 GiB", {"memory_mib": None}, {"memory_mib": 32_000}),
        ("8 GiB", {"memory_mib": 4000}, {"memory_mib": 7800}),
        ("nomodeset to installer_arguments", {}, {"arguments": ["nomodeset"]}),
        ("installer_url", {"own_images": False}, {"own_images": True}),
    ],
)
def test_a_stalled_installer_gets_no_cause_that_is_ruled_out(cause, possible, ruled_out):
    for changes, is_named in ((possible, True), (ruled_out, False)):
        setting = evolve(SETTING, **changes)
        assert (cause in what_to_check(State.PXE_BOOTED, setting)) is is_named
        assert (cause in CONTACTS[Hop.INITRD].missing(setting)) is is_named


@pytest.mark.parametrize("hop", [Hop.LIVE_SYSTEM, Hop.INITRD])
@pytest.mark.parametrize("choice", BootChoice)
def test_a_stuck_boot_names_the_original_mode_unless_the_host_has_it(hop, choice):
    message = CONTACTS[hop].missing(evolve(SETTING, way_out=original_advice(host(), choice)))
    assert ("`provd host edit pve3 --boot-mode original`" in message) is (choice is BootChoice.AUTO)
    assert one_line(message, MESSAGE_LIMIT) == message
