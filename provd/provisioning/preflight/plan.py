"""The plan that each dry run returns: its checks, choices, changes and losses, and the question.

The daemon writes all of it. A client asks the choices, shows the rest, and starts the same request with the
fields of `as_shown`.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Literal, TypedDict

from provd.domain.checks import Check, CheckView, Result, check_view
from provd.host_os.restore.preview import PreviewItem, RestorePreview
from provd.provisioning.preflight.run import PreflightReport

Sections = Mapping[str, Sequence[str]]
Answer = bool | int | str | None
ChoiceKind = Literal["tick", "select", "text", "number", "words", "password"]


class PreflightCheckView(CheckView):
    overridable: bool
    """A rebuild can be started anyway, with the host's name in `force`."""
    note: bool
    """A warning that only informs: there is nothing to do about it."""
    routine: bool
    """A note that only repeats what you have asked for."""
    href: str
    """The page of the dashboard that resolves it; empty if there is none."""


class PlanChoiceView(TypedDict):
    field: str
    """The field of the request that takes the answer. A dot separates a field from one of its own."""
    item: str | int
    """If that field is a list: what a yes adds to it."""
    yes: Answer
    """Otherwise, what a yes sets it to."""
    kind: ChoiceKind
    """`words` is a list of texts."""
    label: str
    hint: str
    group: str
    """The title under which it stands with its neighbours."""
    is_rare: bool
    """Few owners need it."""
    within: str
    """The answer ends when this other field changes."""
    question: str
    """Empty: this plan gives no reason to ask it. That can change with another answer."""
    options: Mapping[str, str]
    """The possible values, each with its label. Unless `default` is a text, they are JSON."""
    value: Answer
    """What this plan assumes. null: nothing."""
    default: Answer
    """The answer that provd proposes."""
    check: str
    """For a consent, the check that blocks without it. provd never assumes a consent."""
    follows: bool
    """The question depends on the answers before it."""


class OperationPlanView(TypedDict):
    verdict: Result
    """`blocked`, `warning` or `ok`."""
    message: str
    checks: Sequence[PreflightCheckView]
    findings: Sequence[PreflightCheckView]
    """The checks that a person should read before the question."""
    choices: Sequence[PlanChoiceView]
    """What the owner can choose. A dialog shows all of them, and a terminal asks their questions."""
    still_blocked: Sequence[str]
    """The checks that block even with all consents, as far as provd knows."""
    overridable: bool
    """Checks block, and all of them can be overridden."""
    override: Mapping[str, Any]
    """The fields of a request that override exactly these checks."""
    changes: Sections
    """What happens, as lines under their titles."""
    losses: Sections
    """What is interrupted and lost, in the same form."""
    details: Sections
    """Longer lists, which a person can ask for."""
    steps: Sequence[str]
    """What the operation would do, in order. It can be empty."""
    effect: str
    """What a person confirms, if the question does not say it."""
    question: str
    """Empty: it needs no confirmation."""
    typed_name: str | None
    """A person has to type this to confirm."""
    as_shown: Mapping[str, Any]
    """Add these fields to the request, so that the start keeps to this plan."""


def plan_view(
    checks: Sequence[PreflightCheckView],
    message: str,
    *,
    choices: Iterable[PlanChoiceView] = (),
    still_blocked: Iterable[str] | None = None,
    override: Mapping[str, Any] = frozendict(),
    changes: Sections = frozendict(),
    losses: Sections = frozendict(),
    details: Sections = frozendict(),
    steps: Sequence[str] = (),
    effect: str = "",
    question: str = "Continue?",
    as_shown: Mapping[str, Any] = frozendict(),
) -> OperationPlanView:
    """Return a plan, with the verdict and the findings of its checks. Empty sections are left out.

    By default, `still_blocked` has each check that blocks and that no consent is for.
    """
    choices = list(choices)
    blockers = blocking(checks)
    if still_blocked is None:
        resolved = {choice["check"] for choice in choices}
        still_blocked = dict.fromkeys(check["name"] for check in blockers if check["name"] not in resolved)
    is_overridable = bool(blockers) and all(check["overridable"] for check in blockers)
    unless_blocked = (
        Result.WARNING if any(check["result"] is Result.WARNING for check in checks) else Result.OK
    )
    return {
        "verdict": Result.BLOCKED if blockers else unless_blocked,
        "message": message,
        "checks": checks,
        "findings": [
            _without_lists(check) if details else check
            for check in checks
            if check["result"] is not Result.OK and not check["routine"]
        ],
        "choices": choices,
        "still_blocked": list(still_blocked),
        "overridable": is_overridable,
        "override": dict(override) if is_overridable else {},
        "changes": {title: lines for title, lines in changes.items() if lines},
        "losses": {title: lines for title, lines in losses.items() if lines},
        "details": {title: lines for title, lines in details.items() if lines},
        "steps": steps,
        "effect": effect,
        "question": question,
        "typed_name": None,
        "as_shown": dict(as_shown),
    }


def blocking(checks: Iterable[PreflightCheckView]) -> list[PreflightCheckView]:
    """Return the checks that keep an operation from starting."""
    return [check for check in checks if check["result"] in (Result.BLOCKED, Result.UNKNOWN)]


def _without_lists(check: PreflightCheckView) -> PreflightCheckView:
    """Shorten the warning about settings, whose lists follow in the losses."""
    if (check["name"], check["result"]) == ("settings", Result.WARNING):
        return check | {"message": "Not everything comes back. The summary has the lists."}
    return check


def preflight_check_view(check: Check) -> PreflightCheckView:
    """Build the API's view of a check, with whether it can be overridden or is only a note."""
    return {
        **check_view(check),
        "overridable": check.blocks and not check.final,
        "note": check.is_note,
        "routine": check.is_note and check.routine,
        "href": check.href,
    }


def check_views(checks: Iterable[Check]) -> list[PreflightCheckView]:
    return [preflight_check_view(check) for check in checks]


# --- losses ---


def pinned_losses(report: PreflightReport) -> dict[str, list[str]]:
    """Return the field of `as_shown` with which a start refuses any loss that this report does not have."""
    return {"shown_losses": report.losses}


def interruptions(report: PreflightReport) -> Sections:
    """Return the section that names the guests which restart, or are off for a while."""
    labels = ", ".join(guest.label for guest in report.interrupted)
    return {"Interrupted": [labels] if labels else []}


def restore_losses(preview: RestorePreview | None, lost: str = "Lost") -> Sections:
    """Return the sections with what does not come back as it was. `lost` is the title of the last one.

    What every system has is only in the details.
    """

    def lines(*items: PreviewItem) -> list[str]:
        return [str(item) for item in items if not item.is_usual]

    if preview is None:
        return {}
    return {
        "Changes": lines(*preview.changes, *preview.saved),
        "Archived": lines(*preview.archived),
        lost: lines(*preview.lost),
    }


def restore_details(preview: RestorePreview | None) -> Sections:
    """Return the whole lists of what comes back, changes, is archived and is lost."""
    if preview is None:
        return {}
    return {
        "Comes back": list(map(str, preview.comes_back)) or ["Nothing"],
        "Changes": list(map(str, (*preview.changes, *preview.saved))) or ["Nothing"],
        "Is kept in the archive, for download": list(map(str, preview.archived)),
        "Is lost": list(map(str, preview.lost)) or ["Nothing"],
    }


# --- several hosts ---


def merged_checks(by_host: Mapping[str, Sequence[PreflightCheckView]]) -> list[PreflightCheckView]:
    """Return the checks of several hosts, each once. One that not all hosts have begins with their names."""
    found: dict[tuple[object, ...], tuple[PreflightCheckView, list[str]]] = {}
    for host, checks in by_host.items():
        for check in checks:
            found.setdefault(tuple(check.values()), (check, []))[1].append(host)
    return [
        check | {"message": _with_hostnames(check["message"], hosts, len(by_host))}
        for check, hosts in found.values()
    ]


def merged_sections(by_host: Mapping[str, Sections]) -> Sections:
    """Return the sections of several hosts, with each line once, as `merged_checks` does."""
    found: dict[str, dict[str, dict[str, None]]] = {}
    for host, sections in by_host.items():
        for title, lines in sections.items():
            for line in lines:
                found.setdefault(title, {}).setdefault(line, {})[host] = None
    return {
        title: [_with_hostnames(line, list(hosts), len(by_host)) for line, hosts in lines.items()]
        for title, lines in found.items()
    }


def merged_plan(
    by_host: Mapping[str, OperationPlanView],
    passed: str,
    choices: Callable[[Sequence[PreflightCheckView]], Iterable[PlanChoiceView]] = lambda _: (),
) -> OperationPlanView:
    """Return one plan with the checks and losses of several hosts. `passed` is its message if none blocks.

    `choices` gets those checks. It cannot be overridden. The caller adds the changes and the question.
    """
    checks = merged_checks({host: plan["checks"] for host, plan in by_host.items()})
    refusals = [plan["message"] for plan in by_host.values() if plan["verdict"] is Result.BLOCKED]
    pinned = {
        field: [entry for plan in by_host.values() for entry in plan["as_shown"].get(field, ())]
        for field in ("shown_losses", "pool_disks")
    }
    return plan_view(
        checks,
        " ".join(refusals) or passed,
        choices=choices(checks),
        losses=merged_sections({host: plan["losses"] for host, plan in by_host.items()}),
        details=merged_sections({host: plan["details"] for host, plan in by_host.items()}),
        as_shown=pinned if pinned["pool_disks"] else {"shown_losses": pinned["shown_losses"]},
    ) | {
        "findings": merged_checks({host: plan["findings"] for host, plan in by_host.items()}),
        "overridable": False,
    }


def _with_hostnames(text: str, hosts: Sequence[str], total: int) -> str:
    """Return `text` with the host names in front, unless it applies to all `total` hosts."""
    return text if len(hosts) == total else f"{', '.join(hosts)}: {text}"
