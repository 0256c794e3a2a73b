"""The deprecated summaries of a host and an operation: what their pages show, as JSON."""

from provd.domain.disks.selection import DiskSelection
from provd.domain.failures import NoPlan
from provd.domain.hosts import Host
from provd.domain.operations import Operation
from provd.parts import Parts
from provd.status.hosts import delay_of
from provd.store import activity, inventory_outbox
from provd.store.baremetal import hardware
from provd.web.deprecated import fields
from provd.web.hosts.host import facts_of, note_of, plan_of
from provd.web.hosts.host_cards import installation, inventory_status, machine_view
from provd.web.hosts.host_status import blocked_actions, status_line
from provd.web.hosts.host_views import delay_view, single_host_view
from provd.web.json_views import View, activity_view, operation_view, rfc3339
from provd.web.operations.operation_status import progress

NO_LAN = "provd has no address on the hosts' LAN: Wake-on-LAN needs pxe.enabled: true"


def host_standing(parts: Parts, host: Host) -> View:
    """Return provd 0.1's JSON summary of a host: outlook, delays, blockers, disks, hardware, inventory."""
    read = parts.store.read
    plan = plan_of(parts, host)
    reported = read(lambda db: hardware.get(db, host.id))
    facts = facts_of(parts, host, plan)
    summary = status_line(facts)
    disks = () if isinstance(plan, NoPlan) else plan.disks
    shown = DiskSelection.shown(disks, reported.hardware.disks if reported else None)
    return {
        "host": single_host_view(parts, host),
        "outlook": {
            "said": "" if summary.operation else summary.text,
            "operation": operation_view(summary.operation) if summary.operation else None,
            "how": f" {summary.text}" if summary.operation else "",
            "at": rfc3339(summary.at) if summary.at else None,
            "next": summary.next,
        },
        "note": summary.why or read(lambda db: note_of(db, host)),
        "late": fields.lateness(delay_view(delay_of(parts, host, facts.running))),
        "blocked": {
            "busy": "",
            "rebuild": "",
            "wake": "" if parts.baremetal.power.find_lan() else NO_LAN,
            **blocked_actions(facts),
        },
        "installation": installation(plan),
        "erases": [disk.described for disk in shown.chosen] or list(disks),
        "machine": machine_view(host, reported, ()),
        "inventory": inventory_status(host, read(lambda db: inventory_outbox.of_host(db, host.id))),
    }


def operation_standing(parts: Parts, operation: Operation) -> View:
    """Return provd 0.1's JSON summary of an operation: its steps, its failure, and undo or retry options."""
    view = progress(parts, operation)
    _, first_line = parts.store.read(lambda db: activity.count_and_first_id(db, operation.id))
    steps = [
        {
            **step,
            "name": step["title"],
            "line": step["line"] or (step["since"] and first_line) or None,
        }
        for step in view["steps"]
    ]
    if failure := view["failure"]:
        lines = [activity_view(line) for line in failure.lines]
        failure = {"cause": failure.cause, "evidence": lines, "advice": failure.advice}
    return {
        "operation": operation_view(operation),
        "steps": steps,
        "failure": failure,
        **{name: view[name] for name in ("undo", "retry", "newer", "needs_password")},
    }
