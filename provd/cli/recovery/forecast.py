"""`provd recovery check` and `provd recovery expendable`."""

import shutil
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import groupby
from typing import TypeVar

import click
from cattrs.preconf.json import make_converter

from provd.cli.client import Client, Json
from provd.cli.errors import Blocked, Failed, WrongUse
from provd.cli.output import (
    SYMBOLS,
    WIDEST,
    age,
    complete_host,
    folded,
    minute,
    output_option,
    print_json,
    print_table,
)
from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.result import Failure, GuestForecast, NodeForecast, Scenario
from provd.domain.text import wording
from provd.domain.text.wording import guest_label, listed

T = TypeVar("T")

PATH = "/api/recovery"
_RESULTS = {None: "ok", "loss": "blocked", "unknown": "unknown", "note": "note"}
_PARTS = {Failure.SYSTEM_DISK: "system disk", Failure.MACHINE: "whole machine"}


@click.command()
@click.argument("host", required=False, shell_complete=complete_host)
@click.option("--last", is_flag=True, help="Show the stored result, and ask no node.")
@output_option
@click.pass_obj
def check(client: Client, host: str | None, last: bool, output: str) -> None:
    """Say what would happen if a node died tonight. It changes nothing.

    The exit code is 3 if a node is at risk, also by something unknown. Otherwise it is 1 if a node could
    not be checked.
    """
    name = _node_name(client, host) if host else None
    if not last and output != "json":
        click.echo("Looking at the nodes, their guests and the backups...", err=True)
    found = (
        client.get(f"{PATH}/forecast", host=name) if last else client.post(f"{PATH}/check", {"host": name})
    )
    if output == "json":
        print_json(found)
    else:
        for node in found["nodes"]:
            _print_node(node, with_age=last)
        _print_gaps(found["gaps"])
    if not found["nodes"]:
        raise Failed("provd knows no node yet. Run `provd cluster connect`, and then `provd recovery check`")
    if found["risk"]:
        is_certain = any(one["risk"] and not one["problem"] for one in found["nodes"])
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
        found = client.request("DELETE" if undo else "PUT", f"{PATH}/expendable/{vmid}", volume=volume)
    elif undo:
        raise WrongUse("Name the guest whose mark you want to remove")
    else:
        found = client.get(f"{PATH}/forecast")
    if output == "json":
        print_json({"expendable": found["expendable"]})
        return
    rows = [
        (
            guest_label(one["vmid"], one["name"]),
            f"{one['key']} ({one['volume']})" if one["key"] else "the whole guest",
            one["by"],
            minute(one["at"]),
        )
        for one in found["expendable"]
    ]
    print_table(("guest", "expendable", "marked by", "at"), rows, none="Nothing is marked as expendable")


def _node_name(client: Client, host: str) -> str:
    """A node that was not imported is no host."""
    nodes = {one["node"].lower() for one in client.get(f"{PATH}/forecast")["nodes"]}
    return host if host.lower() in nodes else str(client.host(host)["hostname"])


def _print_node(view: Json, *, with_age: bool) -> None:
    node = make_converter().structure(view, NodeForecast)
    checked = f" (checked {age(view['at'])})" if node.scenarios and (with_age or node.problem) else ""
    click.echo(f"{_symbol(view['risk'])} {click.style(view['headline'], bold=True)}{checked}")

    def cells(scenario: Scenario) -> list[tuple[int, str, str, str, str]]:
        return [
            (one.vmid, one.label, words.source(one), words.data_age(one, node.at), words.target(one))
            for one in scenario.guests
        ]

    if guests := sorted(_merged(node, cells), key=lambda pair: pair[0][0]):
        rows = [("", *row[1:], part and f"if the {part} is lost") for row, part in guests]
        print_table(("", "guest", "comes back from", "age of data", "would run", ""), rows, none="")
    for sentence, part in (*_merged(node, _remarks), *_merged(node, _consequences)):
        _say("  - ", f"If the {part} is lost: {sentence}" if part else sentence)
    if node.settings_at:
        _say("  - ", f"The saved settings of {node.node} are {wording.age(node.settings_at, node.at)} old.")
    click.echo()


def _consequences(scenario: Scenario) -> list[str]:
    """Effects with a next step are among the gaps."""
    found = [one.message for one in (*scenario.stops, *scenario.obstacles) if not one.advice]
    return [*found, words.ROOM[scenario.fits]] if scenario.guests else found


def _remarks(scenario: Scenario) -> list[str]:
    return [f"{one.label}: {text}" for one in scenario.guests if (text := _about(one))]


def _about(guest: GuestForecast) -> str:
    volumes = [f"{one.key} ({one.name}) is {words.exposure(one)}." for one in words.exposed(guest)]
    return " ".join([*volumes, *words.notes(guest), *["This guest is expendable."] * guest.is_expendable])


def _merged(node: NodeForecast, items: Callable[[Scenario], Collection[T]]) -> Iterator[tuple[T, str]]:
    """Each item once, with the part whose loss causes it. That is empty if both failures agree."""
    each = {one.failure: dict.fromkeys(items(one)) for one in node.scenarios}
    for item in dict.fromkeys(one for found in each.values() for one in found):
        failures = [failure for failure, found in each.items() if item in found]
        yield item, "" if len(failures) == len(each) else _PARTS[failures[0]]


def _print_gaps(gaps: Sequence[Json]) -> None:
    if gaps:
        click.secho("Next steps", bold=True)
    for gap in gaps:
        is_named = all(one in gap["message"] for one in gap["nodes"])
        nodes = "" if is_named else f"{listed(gap['nodes'])}: "
        _say(f"{_symbol(gap['severity'])} ", nodes + gap["message"])
        _say("  → ", gap["advice"])
        for index, (node, commands) in enumerate(groupby(gap["commands"], lambda one: one["node"])):
            click.secho(f"    {'Then' if index else 'Or'} as root on {node}:", dim=True)
            click.echo("\n".join(f"      {one['line']}" for one in commands))
    if any(one["guests"] and one["severity"] == "loss" for one in gaps):
        click.echo("\nTo accept a loss: provd recovery expendable VMID [VOLUME]")


def _symbol(severity: str | None) -> str:
    symbol, colour = SYMBOLS[_RESULTS.get(severity, "warning")]
    return click.style(symbol, fg=colour)


def _say(start: str, text: str) -> None:
    indent = len(click.unstyle(start))
    click.echo(start + folded(text, min(shutil.get_terminal_size().columns, WIDEST) - indent, " " * indent))
