"""The plan that each dry run returns: its checks, choices, changes and losses, and the question.

The daemon writes all of it. A client asks the choices, shows the rest, and starts the same request with the
fields of `as_shown`.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, TypedDict

from provd.domain.checks import Check, CheckView, Result, check_view
from provd.domain.cluster.untested import Untested
from provd.host_os.restore.preview import PreviewItem, RestorePreview, without_size
from provd.provisioning.preflight.run import PreflightReport

Sections = Mapping[str, Sequence[str]]

GUEST_QUESTIONS = {
    "restart_guests": ("May guests restart to migrate?", True),
    "shut_down_guests": ("May guests that cannot migrate be off during the reboot?", False),
    "back_up_guests": ("May guests that cannot migrate go through a backup, and be off meanwhile?", False),
}
"""The consents about guests, each with its question and the proposed answer, by the field of the request."""
DEAD_NODE_QUESTIONS = {
    "old_system_is_off": ("old system", "Is the old system off, and does it stay off?"),
    "all_nodes_are_off": ("last node", "Are all old nodes off, and do they stay off?"),
    "lower_expected_votes": ("quorum", "Lower the expected votes?"),
}
"""The consents about a dead node, each with the check that blocks without it, and its question."""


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
    """The field of the request that takes the answer."""
    item: str
    """If that field is a list: what a yes adds to it."""
    question: str
    """Empty: this plan gives no reason to ask it. That can change with another answer."""
    options: Mapping[str, str]
    """The possible values, each with its label. Empty: the answer is true or false."""
    value: bool | str | None
    """What this plan assumes. null: each answer makes another plan."""
    default: bool | str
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
    """What to ask, unless the request has the answer."""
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
    """Add these fields to the request, and provd starts this plan or nothing."""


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
    blockers = _blockers(checks)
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


def _blockers(checks: Iterable[PreflightCheckView]) -> list[PreflightCheckView]:
    return [check for check in checks if check["result"] in (Result.BLOCKED, Result.UNKNOWN)]


def _without_lists(check: PreflightCheckView) -> PreflightCheckView:
    """Shorten the warning about settings, whose lists follow in the losses."""
    if (check["name"], check["result"]) == ("settings", Result.WARNING):
        return check | {"message": "Not everything comes back. The summary below has the lists."}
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


# --- choices ---


def choice(
    field: str,
    question: str,
    *,
    value: bool | str | None = False,
    default: bool | str = False,
    options: Mapping[str, str] = frozendict(),
    item: str = "",
    check: str = "",
    follows: bool = False,
) -> PlanChoiceView:
    """Return a choice of a plan. With `check`, it is a consent."""
    return {
        "field": field,
        "item": item,
        "question": question,
        "options": dict(options),
        "value": value,
        "default": default,
        "check": check,
        "follows": follows,
    }


def guest_consents(checks: Iterable[PreflightCheckView], *fields: str) -> Iterator[PlanChoiceView]:
    """Yield those of these consents about guests that a blocked check advises."""
    blockers = _blockers(checks)
    for field in fields:
        if reasons := [check for check in blockers if _advises(check, field)]:
            question, default = GUEST_QUESTIONS[field]
            lines = [*dict.fromkeys(check["message"] for check in reasons), question]
            yield choice(field, "\n".join(lines), default=default, check=reasons[0]["name"], follows=True)


def _advises(check: PreflightCheckView, field: str) -> bool:
    """Whether the advice of a check asks for a consent. One that follows a restart is only an alternative."""
    needed = "".join(check["advice"].partition('"restart_guests": true')[:2])
    return f'"{field}": true' in needed


def dead_node_consents(checks: Iterable[PreflightCheckView], **is_needed: bool) -> Iterator[PlanChoiceView]:
    """Yield the consents about a dead node that are needed. `is_needed` has their fields."""
    reasons = {check["name"]: check["message"] for check in _blockers(checks)}
    for field, (name, question) in DEAD_NODE_QUESTIONS.items():
        if is_needed.get(field):
            yield choice(field, f"{reasons[name]}\n{question}" if name in reasons else "", check=name)


def untested_consents(checks: Iterable[Check]) -> Iterator[PlanChoiceView]:
    """Yield a consent for each untested part that blocks."""
    for name, check in {
        check.name: check for check in checks if check.needs_consent and check.blocks
    }.items():
        question = f"{check.message}\nAccept the untested part “{name}”?"
        yield choice("accept_untested", question, item=name, check=name)


def untested_parts(checks: Sequence[Check]) -> Sequence[Untested]:
    """Return the untested parts of a rebuild whose checks need the operator's consent."""
    return [Untested(check.name) for check in checks if check.needs_consent]


# --- losses ---


def pinned_losses(report: PreflightReport) -> dict[str, list[str]]:
    """Return the field of `as_shown` with which a start refuses any loss that this report does not have."""
    return {"shown_losses": report.losses}


def interruptions(report: PreflightReport) -> Sections:
    """Return the section that names the guests which restart, or are off for a while."""
    labels = ", ".join(guest.label for guest in report.interrupted)
    return {"Interrupted": [labels] if labels else []}


def restore_losses(preview: RestorePreview | None, lost: str = "Lost") -> Sections:
    """Return the sections with what does not come back as it was. `lost` is the title of the last one."""

    def lines(*items: PreviewItem) -> list[str]:
        # What every system has differs only in its size.
        return [without_size(str(item)) if item.is_usual else str(item) for item in items]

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
    losses = [loss for plan in by_host.values() for loss in plan["as_shown"]["shown_losses"]]
    return plan_view(
        checks,
        " ".join(refusals) or passed,
        choices=choices(checks),
        losses=merged_sections({host: plan["losses"] for host, plan in by_host.items()}),
        details=merged_sections({host: plan["details"] for host, plan in by_host.items()}),
        as_shown={"shown_losses": losses},
    ) | {
        "findings": merged_checks({host: plan["findings"] for host, plan in by_host.items()}),
        "overridable": False,
    }


def _with_hostnames(text: str, hosts: Sequence[str], total: int) -> str:
    """Return `text` with the host names in front, unless it applies to all `total` hosts."""
    return text if len(hosts) == total else f"{', '.join(hosts)}: {text}"
