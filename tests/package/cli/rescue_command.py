"""Runs `provd host rescue` against made-up plans."""

from datetime import UTC, datetime, timedelta
from unittest.mock import Mock

import cattrs
import click

from provd.cli.recovery.rescue import rescue
from provd.domain.checks import impossible
from provd.domain.guests.data_sources import Source
from provd.domain.recovery.rescue import PlannedGuest, RescuePlan, RescueRequest, Verdict
from provd.web.recovery.rescue import rescue_view

AT = datetime(2026, 5, 1, tzinfo=UTC)
OFF = "--old-system-is-off"


def planned(vmid, verdict, **more):
    target = "pve1" if "source" in more else ""
    return PlannedGuest(vmid=vmid, kind="lxc", name="", verdict=verdict, message="", target=target, **more)


WHOLE = planned(101, Verdict.COMES, source=Source.BACKUP, backup="nas:b", data_at=AT - timedelta(hours=9))


def run(guests, *words, lowers_votes=False):
    """The exit code, and the request that has started a rescue."""
    started = []

    def post(_path, body, dry_run=None, assume_confirmed=None, returns=None):
        assumed = (
            {"old_system_is_off": True, "lower_expected_votes": lowers_votes} if assume_confirmed else {}
        )
        request = cattrs.structure(body | assumed, RescueRequest)
        if not dry_run:
            started.append(request)
            return {"id": 1, "kind": "guests", "hostname": "pve2"}
        may = request.old_system_is_off and request.lower_expected_votes >= lowers_votes
        checks = () if may else (impossible("old system", "It may run."),)
        facts = {
            "checks": checks,
            "guests": guests,
            "needs_off_confirmation": True,
            "lowers_votes": lowers_votes,
        }
        return rescue_view(RescuePlan(node="pve2", at=AT, request=request, **facts))

    try:
        rescue.main(["pve2", *words], obj=Mock(post=post, host=lambda _: {"id": 1}), standalone_mode=False)
    except click.ClickException as exc:
        return exc.exit_code, next(iter(started), None)
    return 0, next(iter(started), None)
