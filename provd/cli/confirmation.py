"""Prints the checks and the summary before a rebuild, a replacement or an update is confirmed."""

import re
import shutil
from collections.abc import Iterable, Mapping, Sequence
from typing import Literal, cast

import click

from provd.cli import views
from provd.cli.output import WIDEST, print_checks, wrapped_text
from provd.cli.provisioning.restore_preview import print_restore_preview
from provd.cli.words import guest_labels
from provd.domain.text.wording import counted

type DryRun = (
    views.InstallCheckView
    | views.JoinView
    | views.MemberCheckView
    | views.MoveCheckView
    | views.PreflightView
    | views.RehearsalCheckView
    | views.ReplacementView
    | views.RescueView
)
"""The result of an operation's checks. A field that several of them have means the same in each."""

verbose_option = click.option(
    "-v", "--verbose", is_flag=True, help="Show all checks and details before the question."
)


def print_findings(dry_runs: Sequence[DryRun], verbose: bool) -> None:
    """Print the warnings and blockers of preflight reports to stderr, and count the other checks.

    A finding that several hosts share is printed once. With `verbose`, it prints all checks, the restore
    preview and the steps of each host.
    """
    reports = _as_preflights(dry_runs)
    if verbose:
        for report in reports:
            click.secho(f"{report['hostname']}:", bold=True, err=True)
            print_checks(report["checks"], err=True)
            print_restore_preview(report, err=True)
            if report.get("steps"):
                click.echo(click.wrap_text(f"Steps: {' → '.join(report['steps'])}"), err=True)
        return
    host_checks = [
        (report["hostname"], _without_lists(check, report))
        for report in reports
        for check in report["checks"]
    ]
    passed = sum(check["result"] == "ok" for _, check in host_checks)
    notes = sum(_is_routine(check) for _, check in host_checks)
    hosts_of: dict[tuple[str, ...], tuple[views.PreflightCheckView, list[str]]] = {}
    for host, check in host_checks:
        if check["result"] != "ok" and not _is_routine(check):
            key = tuple(check[field] for field in ("name", "result", "message", "evidence", "advice"))
            hosts_of.setdefault(key, (check, []))[1].append(host)
    shown = [
        check | {"message": _with_hostnames(check["message"], hosts, len(reports))}
        for check, hosts in hosts_of.values()
    ]
    counts = f"{counted(passed, 'check')} passed" + (f", {counted(notes, 'note')}" if notes else "")
    print_checks(shown, f"{counts}. To see all: --verbose", err=True)


def _as_preflights(dry_runs: Sequence[DryRun]) -> Sequence[views.PreflightView]:
    """Type dry runs as those of a rebuild. Read each field with `get` that the others may lack."""
    return cast("Sequence[views.PreflightView]", dry_runs)


def _without_lists(check: views.PreflightCheckView, report: views.PreflightView) -> views.PreflightCheckView:
    """Shorten the warning about settings, whose lists follow in the summary."""
    if (check["name"], check["result"]) == ("settings", "warning") and report.get("forecast"):
        return check | {"message": "Not everything comes back. The summary below has the lists."}
    return check


def _is_routine(check: views.PreflightCheckView) -> bool:
    return bool(check.get("routine"))


def _with_hostnames(text: str, hosts: Sequence[str], total: int) -> str:
    """Return `text` with the host names in front, unless it applies to all `total` hosts."""
    return text if len(hosts) == total else f"{', '.join(hosts)}: {text}"


def losses(dry_runs: Sequence[DryRun]) -> dict[str, list[str]]:
    """Return what an operation migrates, interrupts, changes, archives and loses, for `print_summary`."""
    reports = _as_preflights(dry_runs)

    def lines(key: Literal["changes", "archived", "lost"]) -> list[str]:
        """Return the entries of one list of all restore previews, each once, with the hosts it applies to."""
        hosts_of: dict[str, dict[str, None]] = {}
        for report in reports:
            forecast = report.get("forecast")
            for item in forecast.get(key, ()) if forecast else ():
                # What every system has differs only in its size.
                text = re.sub(r" \([\d.]+ \w+\)$", "", item["text"]) if item.get("usual") else item["text"]
                hosts_of.setdefault(text, {})[report["hostname"]] = None
        return [_with_hostnames(text, list(hosts), len(reports)) for text, hosts in hosts_of.items()]

    restarts = [
        name
        for report in reports
        if report.get("drain")
        for name in guest_labels(report, report.get("interrupted", ()))
    ]
    off = [
        name
        for report in reports
        if report.get("back_up_guests")
        for name in guest_labels(report, report.get("sitting_out", ()))
    ]
    migrating = [
        name
        for report in reports
        if report.get("drain")
        for name in guest_labels(report, report.get("migrating", ()))
    ]
    return {
        "Migrated": [", ".join(migrating)] if migrating else [],
        "Interrupted": [", ".join([*restarts, *off])] if restarts or off else [],
        "Changes": lines("changes"),
        "Archived": lines("archived"),
        "Lost": lines("lost"),
    }


def print_summary(parts: Mapping[str, Iterable[str]]) -> None:
    """Print titled sections to stderr in two columns, wrapped to the terminal. Empty ones are left out."""
    indent = " " * (max(map(len, parts)) + 2)
    width = min(shutil.get_terminal_size().columns, WIDEST) - len(indent)
    click.echo(err=True)
    for title, texts in parts.items():
        if lines := f"\n{indent}".join(wrapped_text(text, width, indent + "  ") for text in texts):
            click.echo(click.style(title.ljust(len(indent)), bold=True) + lines, err=True)
