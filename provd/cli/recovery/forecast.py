"""`provd recovery check` and `provd recovery expendable`."""

import shutil
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import groupby
from pathlib import Path

import click
from cattrs.preconf.json import make_converter

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Blocked, Failed, WrongUse
from provd.cli.output import (
    SYMBOLS,
    WIDEST,
    age,
    complete_host,
    minute,
    output_option,
    print_json,
    print_table,
    wrapped_text,
)
from provd.cli.output_file import FILE
from provd.cli.words import guest_label
from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.result import Failure, GuestForecast, NodeForecast, Scenario
from provd.domain.text import wording
from provd.domain.text.wording import listed
lazy from provd.cli.recovery.first_look import INSTALLING_ADDS, look_over_ssh

PATH = "/api/recovery"
_RESULTS = {None: "ok", "loss": "blocked", "unknown": "unknown", "note": "note"}
_PARTS = {Failure.SYSTEM_DISK: "system disk", Failure.MACHINE: "whole machine"}


@click.command()
@click.argument("host", required=False, shell_complete=complete_host)
@click.option("--last", is_flag=True, help="Show the stored result, and ask no node.")
@click.option(
    "--ssh",
    "destination",
    metavar="root@NODE",
    help="Look through your own ssh login on any node, as root or with sudo. It needs no installed provd.",
)
@click.option("--html", type=FILE, metavar="FILE", help="With --ssh: also write the result as one web page.")
@click.option("--verbose", "-v", is_flag=True, help="With --ssh: print each command before it runs.")
@output_option
@click.pass_obj
def check(
    client: Client,
    host: str | None,
    last: bool,
    destination: str | None,
    html: Path | None,
    verbose: bool,
    output: str,
) -> None:
    """Say what would happen if a node died tonight. It changes nothing.

    The exit code is 3 if a node is at risk, also by something unknown. Otherwise it is 1 if a node could
    not be checked.
    """
    if destination is not None and last:
        raise WrongUse("--ssh stores no result, so it cannot be used with --last")
    if destination is None and (html or verbose):
        raise WrongUse("--html and --verbose need --ssh")
    if destination is not None:
        found = look_over_ssh(destination, host, html, verbose=verbose)
        last_line = INSTALLING_ADDS
    else:
        found = _ask_daemon(client, host, last=last)
        has_loss = any(gap["guests"] and gap["severity"] == "loss" for gap in found["gaps"])
        last_line = "To accept a loss: provd recovery expendable VMID [VOLUME]" if has_loss else ""
    if output == "json":
        print_json(found)
    else:
        nodes = [(make_converter().structure(view, NodeForecast), view) for view in found["nodes"]]
        for node, view in nodes:
            _print_answer(node, view, with_age=last)
        _print_gaps(found["gaps"])
        for node, _ in nodes:
            _print_details(node)
        if last_line:
            click.echo(f"\n{last_line}")
    if not found["nodes"]:
        raise Failed("provd knows no node yet. Run `provd cluster connect`, and then `provd recovery check`")
    if found["risk"]:
        is_certain = any(node["risk"] and not node["problem"] for node in found["nodes"])
        raise click.exceptions.Exit(Blocked.exit_code if is_certain else Failed.exit_code)


@click.command()
@click.argument("vmid", type=click.IntRange(100, 999_999_999), required=False)
@click.argument("volume", required=False)
@click.option("--undo", is_flag=True, help="Remove the mark. Without VOLUME: all marks of the guest.")
@output_option
@click.pass_obj
def expendable(client: Client, vmid: int | None, volume: str | None, undo: bool, output: str) -> None:
    """Accept the loss of a guest or a volume in the forecast.

    VOLUME is a key like scsi1, or the name of a volume or directory. Without VMID, it lists the marks.
    A mark changes no check of an operation.
    """
    if vmid is not None:
        found = client.request(
            "DELETE" if undo else "PUT",
            f"{PATH}/expendable/{vmid}",
            volume=volume,
            returns=views.RecoveryForecastView,
        )
    elif undo:
        raise WrongUse("Name the guest whose mark you want to remove")
    else:
        found = client.get(f"{PATH}/forecast", returns=views.RecoveryForecastView)
    if output == "json":
        print_json({"expendable": found["expendable"]})
        return
    rows = [
        (
            guest_label(mark),
            f"{mark['key']} ({mark['volume']})" if mark["key"] else "the whole guest",
            mark["by"],
            minute(mark["at"]),
        )
        for mark in found["expendable"]
    ]
    print_table(("guest", "expendable", "marked by", "at"), rows, none="Nothing is marked as expendable")


def _ask_daemon(client: Client, host: str | None, *, last: bool) -> views.RecoveryForecastView:
    """Return the daemon's forecast for all nodes or for `host`: a new one, or the `last` one."""
    name = _node_name(client, host) if host else None
    return (
        client.get(f"{PATH}/forecast", host=name, returns=views.RecoveryForecastView)
        if last
        else client.post(f"{PATH}/check", {"host": name}, returns=views.RecoveryForecastView)
    )


def _node_name(client: Client, host: str) -> str:
    """Return the node name for the argument HOST: itself if the forecast has that node, else the host's name.

    A node that was not imported is not a registered host.
    """
    nodes = {
        node["node"].lower()
        for node in client.get(f"{PATH}/forecast", returns=views.RecoveryForecastView)["nodes"]
    }
    return host if host.lower() in nodes else str(client.host(host)["hostname"])


def _print_answer(node: NodeForecast, view: views.NodeForecastView, *, with_age: bool) -> None:
    """Print what would become of a node's guests after each kind of failure."""
    guests = {guest.vmid for scenario in node.scenarios for guest in scenario.guests}
    title = f"{node.node}: {wording.counted(guests, 'guest') if node.scenarios else 'unknown'}"
    checked = f"checked {age(view['at'])}{', out of date' if node.problem else ''}"
    checked = f" ({checked})" if node.scenarios and (with_age or node.problem) else ""
    click.echo(f"{_symbol(view['risk'])} {click.style(title, bold=True)}{checked}")
    width = len(words.BOTH_FAILURES)
    is_idle = not guests and not any(scenario.resets for scenario in node.scenarios)
    for failure, answer in () if is_idle else words.answers(node).items():
        _print_wrapped(f"    {failure:{width}}  ", answer)


def _print_details(node: NodeForecast) -> None:
    """Print a table of a node's guests, in which those with the same result share a row, and then notes."""
    if not node.scenarios:
        return

    def results(scenario: Scenario) -> list[tuple[str, tuple[str, ...]]]:
        """Return each guest of a scenario with its source, the age of its data, and its target node."""
        return [
            (guest.label, (words.source(guest), words.data_age(guest, node.at), words.target(guest, node)))
            for guest in scenario.guests
        ]

    rows = [(*cells, part, labels) for cells, part, labels in _by_result(node, results)]
    remarks = [(f"{labels}: {text}", part) for text, part, labels in _by_result(node, _remarks)]
    notes = [
        f"If the {part} is lost: {sentence}" if part else sentence
        for sentence, part in (*remarks, *_merged(node, _consequences))
    ]
    if node.settings_at:
        notes.append(f"Its configuration backup is {wording.age(node.settings_at, node.at)} old.")
    if rows or notes:
        click.secho(f"\nDetails of {node.node}", bold=True)
    if rows:
        only_if = "if it loses" if any(row[3] for row in rows) else ""
        header = ("comes back from", "age of data", "would run", only_if, "guests")
        print_table(header, rows, none="", indent="  ")
    for note in notes:
        _print_wrapped("  - ", note)


def _by_result[T](
    node: NodeForecast, results: Callable[[Scenario], Collection[tuple[str, T]]]
) -> list[tuple[T, str, str]]:
    """Group the guests. Returns each result, the part whose loss causes it, and the guests that have it."""
    groups = defaultdict[tuple[T, str], list[str]](list)
    for (label, result), part in _merged(node, results):
        groups[result, part].append(label)
    return [(result, part, ", ".join(labels)) for (result, part), labels in groups.items()]


def _consequences(scenario: Scenario) -> list[str]:
    """Return what stops or hinders the recovery in a scenario, and whether its guests fit on other nodes.

    Effects with a next step are left out, because they are among the gaps.
    """
    messages = [effect.message for effect in (*scenario.stops, *scenario.obstacles) if not effect.advice]
    return list(filter(None, (*messages, words.capacity(scenario))))


def _remarks(scenario: Scenario) -> list[tuple[str, str]]:
    """Return each guest of a scenario that has unsaved or expendable volumes or other notes, with those."""
    return [(guest.label, text) for guest in scenario.guests if (text := _guest_remark(guest))]


def _guest_remark(guest: GuestForecast) -> str:
    """Return sentences on a guest's unsaved or expendable volumes, its notes, and if it is expendable."""
    volumes = [
        f"{volume.key} ({volume.name}) is {words.exposure(volume)}." for volume in words.remarkable(guest)
    ]
    return " ".join(
        [*volumes, *words.notes(guest), *(["Marked as expendable."] if guest.is_expendable else [])]
    )


def _merged[T](node: NodeForecast, items: Callable[[Scenario], Collection[T]]) -> Iterator[tuple[T, str]]:
    """Yield each item of a node's scenarios once, with the part whose loss causes it.

    The part is the system disk or the whole machine. It is empty if all scenarios have the item.
    """
    by_failure = {scenario.failure: dict.fromkeys(items(scenario)) for scenario in node.scenarios}
    for item in dict.fromkeys(entry for found in by_failure.values() for entry in found):
        failures = [failure for failure, found in by_failure.items() if item in found]
        yield item, "" if len(failures) == len(by_failure) else _PARTS[failures[0]]


def _print_gaps(gaps: Sequence[views.GapView]) -> None:
    """Print the gaps of the forecast as next steps, each with its advice and the commands that close it."""
    if gaps:
        click.secho("\nWhat to do", bold=True)
    first_with: dict[str, int] = {}
    for number, gap in enumerate(gaps, 1):
        is_named = all(name in gap["message"] for name in gap["nodes"])
        nodes = "" if is_named else f"{listed(gap['nodes'])}: "
        _print_wrapped(f"{_symbol(gap['severity'])} {number}. ", nodes + gap["message"])
        earlier = first_with.setdefault(gap["advice"], number)
        _print_wrapped("     → ", gap["advice"] if earlier == number else f"As in step {earlier}.")
        for index, (node, commands) in enumerate(groupby(gap["commands"], lambda command: command["node"])):
            click.secho(f"       {'Then' if index else 'Or'} as root on {node}:", dim=True)
            click.echo("\n".join(f"         {command['line']}" for command in commands))


def _symbol(severity: str | None) -> str:
    """Return the coloured symbol for a severity of the forecast. None means that there is no risk."""
    symbol, colour = SYMBOLS[_RESULTS.get(severity, "warning")]
    return click.style(symbol, fg=colour)


def _print_wrapped(start: str, text: str) -> None:
    """Print `text` after the prefix `start`, wrapped to the terminal with a hanging indent."""
    indent = len(click.unstyle(start))
    click.echo(
        start + wrapped_text(text, min(shutil.get_terminal_size().columns, WIDEST) - indent, " " * indent)
    )
