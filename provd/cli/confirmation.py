"""What stands before the question of a rebuild, a replacement or an update."""

import re
import shutil
from collections.abc import Iterable, Mapping, Sequence

import click

from provd.cli.client import Json
from provd.cli.output import WIDEST, folded, print_checks
from provd.cli.provisioning.restore_preview import print_forecast
from provd.domain.text.wording import counted

verbose_option = click.option(
    "-v", "--verbose", is_flag=True, help="Show all checks and details before the question."
)


def print_findings(reports: Sequence[Json], verbose: bool) -> None:
    """The warnings and blocks of each host, and the number of the other checks."""
    if verbose:
        for report in reports:
            click.secho(f"{report['hostname']}:", bold=True, err=True)
            print_checks(report["checks"], err=True)
            print_forecast(report, err=True)
            if report.get("steps"):
                click.echo(click.wrap_text(f"Steps: {' → '.join(report['steps'])}"), err=True)
        return
    found = [(one["hostname"], check) for one in reports for check in one["checks"]]
    passed = sum(check["result"] == "ok" for _, check in found)
    notes = sum(_is_mere_note(check) for _, check in found)
    hosts_of: dict[tuple[str, ...], tuple[Json, list[str]]] = {}
    for host, check in found:
        if check["result"] != "ok" and not _is_mere_note(check):
            key = tuple(check[field] for field in ("name", "result", "message", "evidence", "advice"))
            hosts_of.setdefault(key, (check, []))[1].append(host)
    shown = [
        {**check, "message": _of_hosts(check["message"], hosts, len(reports))}
        for check, hosts in hosts_of.values()
    ]
    counts = f"{counted(passed, 'check')} passed" + (f", {counted(notes, 'note')}" if notes else "")
    print_checks(shown, f"{counts}. To see all: --verbose", err=True)


def _is_mere_note(check: Json) -> bool:
    return bool(check.get("routine"))


def _of_hosts(text: str, hosts: Sequence[str], total: int) -> str:
    """With the names of the hosts, unless it applies to all."""
    return text if len(hosts) == total else f"{', '.join(hosts)}: {text}"


def losses(reports: Sequence[Json]) -> dict[str, list[str]]:
    """For `print_summary`: all that does not come back as it was."""

    def lines(key: str) -> list[str]:
        hosts_of: dict[str, dict[str, None]] = {}
        for report in reports:
            for item in (report.get("forecast") or {}).get(key, ()):
                # What every system has differs only in its size.
                text = re.sub(r" \([\d.]+ \w+\)$", "", item["text"]) if item.get("usual") else item["text"]
                hosts_of.setdefault(text, {})[report["hostname"]] = None
        return [_of_hosts(text, list(hosts), len(reports)) for text, hosts in hosts_of.items()]

    restarts = [name for report in reports if report.get("drain") for name in report.get("interrupted", ())]
    off = [name for report in reports if report.get("back_up_guests") for name in report["sitting_out"]]
    return {
        "Interrupted": [", ".join([*restarts, *off])] if restarts or off else [],
        "Changes": lines("changes"),
        "Kept 30 days": lines("archived"),
        "Lost": lines("lost"),
    }


def print_summary(parts: Mapping[str, Iterable[str]]) -> None:
    indent = " " * (max(map(len, parts)) + 2)
    width = min(shutil.get_terminal_size().columns, WIDEST) - len(indent)
    click.echo(err=True)
    for title, texts in parts.items():
        if lines := f"\n{indent}".join(folded(text, width, indent + "  ") for text in texts):
            click.echo(click.style(title.ljust(len(indent)), bold=True) + lines, err=True)
