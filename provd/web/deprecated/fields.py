"""Deprecated fields of JSON responses. Each function returns a view with the fields of provd 0.1 added."""

from collections.abc import Mapping
from typing import Any

from provd.domain.checks import Result

View = Mapping[str, Any]

VERDICTS = "The verdicts are ok, warning and blocked. provd 0.1 called them 'yes', 'yes, but' and 'no'."

_FINDINGS = {Result.BLOCKED: "problem", Result.UNKNOWN: "skipped"}
_MISSING_AT_FIRST = ("Image", "Machines")


def preflight(view: View) -> View:
    """Add the fields of provd 0.1 to a dry run, or to the problem document of a blocked rebuild.

    Each check gets `what` and `mend`, and a verdict gets `sentence` and `notice`.
    """
    old: dict[str, object] = {}
    if "checks" in view:
        old["checks"] = [{**check, **_texts(check)} for check in view["checks"]]
    if "verdict" in view:
        old |= {"sentence": view["message"], "notice": VERDICTS}
    return {**view, **old}


def findings(view: View) -> View:
    """Add `findings` to a report of the doctor or of the cluster: its checks in the form of provd 0.1."""
    old = [
        {"check": check["name"], "result": _FINDINGS.get(check["result"], check["result"]), **_texts(check)}
        for check in view["checks"]
    ]
    return {**view, "findings": old}


def readiness(view: View) -> View:
    """Add `sentence` and `items` to the readiness view: its message and checks in the form of provd 0.1."""
    items = [
        {"name": check["name"], "state": _readiness_state(check), "href": check["href"], **_texts(check)}
        for check in view["checks"]
    ]
    return {**view, "sentence": view["message"], "items": items}


def lateness(view: View) -> View:
    """Add `sentence`, provd 0.1's name for `message`, to each reason why a host is late."""
    return {**view, "reasons": [{**reason, "sentence": reason["message"]} for reason in view["reasons"]]}


def _texts(check: View) -> View:
    """Return a check's message and advice under their names in provd 0.1, `what` and `mend`."""
    return {"what": check["message"], "mend": check["advice"]}


def _readiness_state(check: View) -> str:
    """Return provd 0.1's state for a readiness check: `ok`, `off` (not used), `problem` or `todo`.

    Only a blocked check is a problem, and not if every new installation has it (Image, Machines).
    """
    if check["result"] == Result.OK:
        return "ok" if check["used"] else "off"
    is_problem = check["result"] == Result.BLOCKED and check["name"] not in _MISSING_AT_FIRST
    return "problem" if is_problem else "todo"
