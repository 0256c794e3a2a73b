"""The checks of several hosts before provd erases all of them."""

from collections.abc import Iterable, Sequence
from typing import TypedDict

from quart import Response

from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.view import PreflightView, report_view
from provd.web.rendering import fragment, wants_fragment


class CheckedHosts(TypedDict):
    hosts: Sequence[PreflightView]
    whole_cluster: str | None
    """The name of the cluster, if these are all its hosts. A person types it to confirm."""


def checked_hosts(
    found: Iterable[tuple[PreflightReport, RebuildFacts]], *, whole_cluster: str | None, verb: str
) -> CheckedHosts | Response:
    """Return the preflight results of several hosts that are to be erased, as JSON or as a form for pages.

    In the form, the user confirms by typing the name of the whole cluster, or else `verb`.
    """
    checked = [report_view(*pair) for pair in found]
    if wants_fragment():
        confirm = whole_cluster or verb
        button = f"{verb} the cluster"
        return fragment("hosts/checked-hosts.html", checked=checked, confirm=confirm, button=button)
    return {"hosts": checked, "whole_cluster": whole_cluster}
