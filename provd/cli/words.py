"""Formats states, kinds and health for people. JSON output keeps the names of the API."""

from collections.abc import Iterable
from typing import TypedDict

import click

from provd.cli import views
from provd.cli.output import age
from provd.domain.text.labels import state_words
lazy from provd.domain.operations import kind_words  # Most commands start faster without it.

STATE_COLOURS = {"ready": "green", "failed": "red", "registered": None}


class NamedGuest(TypedDict):
    """What each view of a guest has."""

    vmid: int
    name: str
    label: str


def named_state(state: str) -> str:
    """Return a host state in words, with its API name if that differs: `waiting for boot (pxe_ready)`."""
    return state if state_words(state) == state else f"{state_words(state)} ({state})"


def styled_state(state: str) -> str:
    """Return a host state in words, coloured for the terminal."""
    return click.style(named_state(state), fg=STATE_COLOURS.get(state, "cyan"))


def styled_health(node: views.NodeHealthView | None) -> str:
    """Return a node's health as coloured text, like `offline for 5 min`.

    It is empty for a host that is no node.
    """
    if node is None:
        return ""
    lasts = f" for {age(node['since']).removesuffix(' ago')}" if node["since"] else ""
    if node["needs_attention"]:
        colour = "red"
    elif node["status"] == "well":
        colour = "green"
    else:
        colour = "blue"
    return click.style(f"{state_words(node['status'])}{lasts}", fg=colour)


def attention_word(host: views.HostView) -> str:
    """Return in a word or two why a host needs attention, or an empty text if it needs none."""
    node = host.get("health")
    if host["attention"] == "leftovers":
        return "unfinished steps"
    return str(host["attention"] or (node["status"] if node and node["needs_attention"] else ""))


def kind_of(operation: views.BuildView | views.OperationView | views.RenewalView) -> str:
    """Return the kind of an operation as people read it, such as `rebuild`."""
    return str(operation.get("noun") or kind_words(operation.get("kind", "rebuild")))


def title_of(operation: views.OperationView) -> str:
    """Return an operation's title, like `rebuild 17 of pve1`."""
    return f"{kind_of(operation)} {operation['id']} of {operation['hostname']}"


def guest_label(guest: NamedGuest) -> str:
    """Return a guest as Proxmox VE names it, like `VM 100 (web)`."""
    return guest["label"]


def guest_labels(report: views.RemovalView, guests: Iterable[str]) -> list[str]:
    """Return the labels of these guests of a report."""
    return [report.get("labels", {}).get(guest, guest) for guest in guests]


def guest_progress(guest: views.GuestProgressView) -> str:
    """Return one line about a guest in an operation, like `VM 100 (web) → pve1: restoring (40%)`."""
    target = f" → {guest['node']}" if guest["node"] else ""
    detail = f" ({guest['detail']})" if guest["detail"] else ""
    return f"{guest_label(guest)}{target}: {guest['stage']}{detail}"
