"""A rehearsal only warns of the doubts that it will settle."""

from contextlib import nullcontext
from unittest.mock import AsyncMock, Mock

import pytest

from package.provisioning.preflight.rebuild_facts import GOOD, WARNING, with_facts
from provd.domain.checks import warning
from provd.provisioning.preflight.install_facts import InstallFacts
from provd.provisioning.preflight.secure_boot_facts import SecureBootFacts
from provd.rehearsal.start import RehearsalRequest, RehearsalStarter


@pytest.mark.parametrize("name", ["boot entry", "boot servers", "secure boot"])
async def test_a_doubt_is_a_warning_without_advice_to_rehearse_or_override(name):
    checks = AsyncMock()
    checks.preflight.planning = lambda _: nullcontext({})
    checks.preflight.collect.return_value = with_facts(
        GOOD,
        busy="Update 1 is in progress",  # This skips the checks of the reboot.
        install_facts=InstallFacts(lacks_boot_entry=True, secure_boot=SecureBootFacts(problem="old GRUB")),
        other_boot_servers=[warning("dhcp", "192.0.2.9 answers.", advice="Turn it off.")],
    )
    report, _ = await RehearsalStarter(Mock(), checks, Mock()).check(GOOD.host.id, RehearsalRequest())
    [check] = [check for check in report.checks if check.name == name]
    assert check.result is WARNING
    assert not any(word in check.advice for word in ("rehearse", "override", "Afterwards"))
