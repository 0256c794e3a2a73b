"""The choices of a plan, with the labels of a dialog and the questions of a terminal."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from provd.domain.checks import Check
from provd.domain.cluster.untested import Untested
from provd.provisioning.preflight.plan import Answer, ChoiceKind, PlanChoiceView, PreflightCheckView, blocking

_RARE = {"is_rare": True}
_COMMON: Mapping[str, Mapping[str, Any]] = {
    "restart_guests": {"label": "Guests that cannot migrate live may restart"},
    "shut_down_guests": {"label": "Guests that cannot migrate at all may be shut down"},
    "back_up_guests": {"label": "Guests that cannot migrate go through a backup"},
    "backup_storage": {"label": "Storage for their backups", "within": "back_up_guests"},
    "leave_behind": {"label": "Data that provd cannot take along stays on the old disk"},
    "hostname": {"label": "Name"},
    "server_type": {"label": "Server type"},
    "restart_hosts": {"label": "Reboot if the updates need it"},
    "keep_root_password": {"label": "Keep the root password"},
    "all_nodes_are_off": {"label": "All old nodes are off, and stay off"},
    "lower_expected_votes": {"label": "Lower the expected votes, so that the rest of the cluster has quorum"},
    "subscription": {"label": "I have a Proxmox subscription, so keep the enterprise repository"},
    "cluster_password": {
        "label": "Root password of the cluster",
        "kind": "password",
        "hint": "Used once and kept in memory only.",
    },
    "restore": {
        "label": "Restore from the old system",
        "options": {
            "everything": "Everything: also added packages, users and files",
            "essentials": "Essentials: what the cluster and the guests need",
            "clean": "Clean: nothing of the old system",
        },
        **_RARE,
    },
    "trust_first_machine": {
        "label": "Trust the first machine that answers",
        "hint": "It joins without your confirmation. Any device on this network can use that MAC address.",
        **_RARE,
    },
    "test_minutes": {
        "label": "Test the hardware before anything is erased",
        "options": {
            "0": "No",
            "10": "Memory for 10 minutes, and disks",
            "60": "Memory for 1 hour, and disks",
            "480": "Memory for 8 hours, and disks",
        },
        **_RARE,
    },
    "window": {"label": "Begin with a node only between (for example 22:00-06:00)", **_RARE},
    "timezone": {"label": "Time zone (empty: that of this browser)", **_RARE},
}
"""How the fields that several requests have are shown."""

GUEST_QUESTIONS = {
    "restart_guests": ("May guests restart to migrate?", True),
    "shut_down_guests": ("May guests that cannot migrate be off during the reboot?", False),
    "back_up_guests": ("May guests that cannot migrate go through a backup, and be off meanwhile?", False),
}
"""The consents about guests, each with its question and the proposed answer, by the field of the request."""
_DEAD_NODE_QUESTIONS = {
    "old_system_is_off": ("old system", "Is the old system off, and does it stay off?"),
    "all_nodes_are_off": ("last node", "Are all old nodes off, and do they stay off?"),
    "lower_expected_votes": ("quorum", "Lower the expected votes?"),
}
"""The consents about a dead node, each with the check that blocks without it, and its question."""
_RISK = "I have a backup, and accept that {} was not tested on real systems"
_UNTESTED: Mapping[str, str] = {
    Untested.CEPH: _RISK.format("keeping the OSDs of Ceph"),
    Untested.QDEVICE: _RISK.format("a QDevice with more than two nodes"),
    Untested.REPLICATION: _RISK.format("ZFS replication"),
    Untested.NETWORK_BOOT: "I know that the machine can boot from the network",
}
SUBSCRIPTION_QUESTION = (
    "Do you have a Proxmox subscription? If not, the nodes get the repository no-subscription."
)


def choice(field: str, value: Answer, **details: Any) -> PlanChoiceView:
    """Return a choice of a plan. `details` are the fields of the view. With `check`, it is a consent."""
    return _choice(field, value, **{"default": value, **_COMMON.get(field, {}), **details})


def _choice(
    field: str,
    value: Answer,
    *,
    label: str,
    default: Answer,
    kind: ChoiceKind = "text",
    options: Mapping[str, str] = frozendict(),
    item: str | int = "",
    yes: Answer = True,
    hint: str = "",
    group: str = "",
    is_rare: bool = False,
    within: str = "",
    question: str = "",
    check: str = "",
    follows: bool = False,
) -> PlanChoiceView:
    return {
        "field": field,
        "item": item,
        "yes": yes,
        "kind": "select" if options else "tick" if isinstance(default, bool) else kind,
        "label": label,
        "hint": hint,
        "group": group,
        "is_rare": is_rare,
        "within": within,
        "question": question,
        "options": dict(options),
        "value": value,
        "default": default,
        "check": check,
        "follows": follows,
    }


def choices_of(request: object, *fields: str) -> list[PlanChoiceView]:
    """Return a choice for each of these fields, with its value in the request. A terminal asks none."""
    values = {field: getattr(request, field) for field in fields}
    return [
        choice(field, value if isinstance(value, int | None) else str(value))
        for field, value in values.items()
    ]


def password_choice(is_asked: bool) -> list[PlanChoiceView]:
    """Return the choice for the cluster's root password if provd asks for it. No plan has its value."""
    return [choice("cluster_password", None)] if is_asked else []


def guest_consents(
    checks: Iterable[PreflightCheckView], request: object, *fields: str
) -> Iterator[PlanChoiceView]:
    """Yield these consents about guests. One that a blocked check advises has a question."""
    blockers = blocking(checks)
    for field in fields:
        if reasons := [check for check in blockers if _advises(check, field)]:
            question, default = GUEST_QUESTIONS[field]
            yield choice(
                field,
                getattr(request, field),
                question="\n".join([*dict.fromkeys(check["message"] for check in reasons), question]),
                default=default,
                check=reasons[0]["name"],
                follows=True,
            )
        else:
            yield from choices_of(request, field)


def _advises(check: PreflightCheckView, field: str) -> bool:
    """Whether the advice of a check asks for a consent. One that follows a restart is only an alternative."""
    needed = "".join(check["advice"].partition('"restart_guests": true')[:2])
    return f'"{field}": true' in needed


def dead_node_consents(
    checks: Iterable[PreflightCheckView], request: object, node: str, **is_needed: bool
) -> Iterator[PlanChoiceView]:
    """Yield the consents about a dead node that are needed or given. `is_needed` has their fields."""
    reasons = {check["name"]: check["message"] for check in blocking(checks)}
    for field, needed in is_needed.items():
        name, question = _DEAD_NODE_QUESTIONS[field]
        if (is_given := getattr(request, field)) or needed:
            yield choice(
                field,
                is_given,
                label=_COMMON[field]["label"] if field in _COMMON else f"{node} is off, and stays off",
                question=f"{reasons[name]}\n{question}" if name in reasons else "",
                hint="" if is_given else reasons.get(name, ""),
                default=False,
                check=name,
            )


def untested_consents(checks: Iterable[Check]) -> Iterator[PlanChoiceView]:
    """Yield a consent for each untested part."""
    for name, check in {check.name: check for check in checks if check.needs_consent}.items():
        question = f"{check.message}\nAccept the untested part “{name}”?"
        yield choice(
            "accept_untested",
            not check.blocks,
            label=_UNTESTED[name],
            item=name,
            default=False,
            **{"question": question, "check": name} if check.blocks else {},
        )


def untested_parts(checks: Sequence[Check]) -> Sequence[Untested]:
    """Return the untested parts of a rebuild whose checks need the operator's consent."""
    return [Untested(check.name) for check in checks if check.needs_consent]
