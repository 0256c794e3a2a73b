"""The actions on a host that provd would refuse, for a reason that it knows without asking the cluster."""

from functools import partial

from provd.baremetal.installer.plan import plan_or_reason
from provd.domain.failures import NoPlan
from provd.domain.health import Contact
from provd.domain.hosts import Host
from provd.operations.unfinished import why_no_dismissal
from provd.parts import Parts
from provd.provisioning.rebuild.steps.join import has_joined
from provd.store import unfinished_steps
from provd.store.cluster import departures
from provd.store.recovery import move

_ON_RUNNING_NODE = ("update", "restart", "maintenance", "end_maintenance", "move")
_FOR_NODES = (*_ON_RUNNING_NODE, "ready")
_ERASING = ("rebuild", "replace", "move")
_SETTING_UP = ("profile", "repair")
_BOOTING = ("rehearse", "inspect", "wipe")


def refused_actions(parts: Parts, host: Host) -> dict[str, str]:
    """Return the reason for each action that a page must not offer now, as a sentence.

    The keys are those of `Traits.again`, `ready`, `snapshot`, `end_maintenance` and `dismiss STEP`.
    A running operation is not among the reasons.
    """
    name = host.hostname
    read = parts.store.read
    protection = parts.baremetal.protection
    plan = plan_or_reason(parts.config, parts.server_types.of(host), host)
    report = parts.monitoring.node_watch.reports().get(name)
    contact = report.reading.contact if report is not None else None
    cluster = parts.monitoring.cluster_monitor.cluster
    is_unlisted = contact is Contact.UNLISTED
    if contact is None and cluster is not None and cluster.node(name) is None:
        is_unlisted = not read(lambda db: has_joined(db, host.id))  # The last check can precede its join.
    lacks_quorum = report is not None and not report.reading.quorate
    is_offline = contact is Contact.OFFLINE or (contact is Contact.CUT_OFF and not lacks_quorum)
    is_only_node = cluster is not None and len(cluster.nodes) == 1 and not read(departures.returning)
    is_moved = read(lambda db: move.of(db, host.id)) is not None
    rules = (
        (parts.app_state.authority.refusal, (*_ON_RUNNING_NODE, *_ERASING, *_BOOTING, *_SETTING_UP)),
        (protection.permanent(host), _ERASING),
        (protection.reason(host), _BOOTING),
        (is_moved and f"{name} is being moved, and keeps its old disk", ("rebuild", "move")),
        (isinstance(plan, NoPlan) and f"{name} cannot be installed: {plan.reason}", ("rebuild", "rehearse")),
        (is_offline and f"{name} is not online in the cluster", (*_FOR_NODES, "rehearse", "profile")),
        (is_unlisted and parts.proxmox.access.joins(host) and f"{name} is not in the cluster", _FOR_NODES),
        (contact is Contact.OFFLINE and f"{name} is offline", ("snapshot",)),
        (is_only_node and f"{name} is the only node. Shut it down in Proxmox VE", ("maintenance",)),
        (contact is Contact.SILENT and f"{name} does not answer", ("end_maintenance",)),
        (lacks_quorum and "The cluster has no quorum", (*_ON_RUNNING_NODE, "rehearse")),
    )
    refused = {action: reason for reason, actions in reversed(rules) if reason for action in actions}
    for entry in read(lambda db: unfinished_steps.of(db, host.id)):
        if (objection := read(partial(why_no_dismissal, host=host, unfinished=entry))) is not None:
            refused[f"dismiss {entry.step}"] = objection.cause
    return {action: f"{reason.removesuffix('.')}." for action, reason in refused.items()}
