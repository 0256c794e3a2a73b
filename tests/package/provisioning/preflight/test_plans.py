"""A plan says what will happen with the options that were given."""

from contextlib import nullcontext
from unittest.mock import AsyncMock, Mock

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, cluster, seen
from provd.cli.recovery.replace import _plan
from provd.domain.updates.packages import Package, Updates
from provd.updates.checks import GuestConsent, NodeChecks
from provd.web.updates.api import _preview_view

CURL = (Package("curl", "1", "2"),)


def preflight_of(facts):
    return Mock(collect_node=AsyncMock(return_value=facts), planning=lambda _: nullcontext({}))


@pytest.mark.parametrize(
    ("packages", "restart", "summary"),
    [
        (CURL, True, "It reboots only if a package requests that."),
        (CURL, False, "No reboot."),
        ((), True, "No reboot."),
    ],
)
async def test_an_update_promises_no_restart_only_if_none_can_follow(packages, restart, summary):
    pending = Mock(ask=AsyncMock(return_value=Updates(packages=packages)), check_kernel=lambda *_: [])
    checks = NodeChecks(preflight_of(GOOD), pending, Mock())
    found = await checks.update(GOOD.host.id, GuestConsent(), restart=restart)
    assert _preview_view(found.report.update_preview, "")["summary"] == summary


@pytest.mark.parametrize(
    ("asked", "restorable", "backup", "said"),
    [
        (102, True, "nas:a", " --restore-guest 101 restores it."),
        (102, False, None, ""),
        (101, True, "nas:a", " provd restores it."),
        (101, True, None, " provd restores it if it needs and has a backup."),
        (101, False, None, " --restore-guest 101 does not restore it, so leave that out."),
    ],
)
def test_a_replacement_advises_no_restore_that_was_asked_for(asked, restorable, backup, said):
    guest = {
        "vmid": 101,
        "label": "VM 101 (web)",
        "message": "Its fate.",
        "restorable": restorable,
        "backup": backup,
    }
    plan = _plan({"cards": [], "new_disks": {}, "guests": [guest]}, {"restore_guests": (asked,)})
    assert plan["Guests"] == [f"VM 101 (web): Its fate.{said}"]


@pytest.mark.parametrize(
    ("count", "restart", "warns"), [(2, True, 1), (2, False, 0), (1, True, 0), (3, True, 0)]
)
async def test_a_pair_hears_beforehand_what_an_unexpected_restart_costs(count, restart, warns):
    facts = seen(cluster=evolve(cluster(3), nodes=cluster(3).nodes[-count:]))
    pending = Mock(ask=AsyncMock(return_value=Updates(packages=CURL)), check_kernel=lambda *_: [])
    checks = NodeChecks(preflight_of(facts), pending, Mock())
    found = await checks.update(GOOD.host.id, GuestConsent(), restart=restart)
    assert [check.result for check in found.report.checks if check.name == "quorum"] == (
        ["warning"] if warns else []
    )
