"""Deprecated fields of JSON responses. Each function returns today's view with the old fields beside it."""

from collections.abc import Mapping
from typing import Any

from provd.domain.checks import Result

View = Mapping[str, Any]

VERDICTS = "The verdicts are ok, warning and blocked. provd 0.1 called them 'yes', 'yes, but' and 'no'."

_FINDINGS = {Result.BLOCKED: "problem", Result.UNKNOWN: "skipped"}
_MISSING_AT_FIRST = ("Image", "Machines")


def preflight(view: View) -> View:
    """A dry run, or the problem document of a blocked rebuild."""
    old: dict[str, object] = {}
    if "checks" in view:
        old["checks"] = [{**check, **_texts(check)} for check in view["checks"]]
    if "verdict" in view:
        old |= {"sentence": view["message"], "notice": VERDICTS}
    return {**view, **old}


def findings(view: View) -> View:
    """The report of the doctor or of the cluster."""
    found = [
        {"check": check["name"], "result": _FINDINGS.get(check["result"], check["result"]), **_texts(check)}
        for check in view["checks"]
    ]
    return {**view, "findings": found}


def readiness(view: View) -> View:
    items = [
        {"name": check["name"], "state": _readiness_state(check), "href": check["href"], **_texts(check)}
        for check in view["checks"]
    ]
    return {**view, "sentence": view["message"], "items": items}


def lateness(view: View) -> View:
    return {**view, "reasons": [{**reason, "sentence": reason["message"]} for reason in view["reasons"]]}


def _texts(check: View) -> View:
    return {"what": check["message"], "mend": check["advice"]}


def _readiness_state(check: View) -> str:
    if check["result"] == Result.OK:
        return "ok" if check["used"] else "off"
    return (
        "problem" if check["result"] == Result.BLOCKED and check["name"] not in _MISSING_AT_FIRST else "todo"
    )
