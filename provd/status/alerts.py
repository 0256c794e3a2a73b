"""Runs all rules for alerts, and has those about hosts and about the data of provd itself."""

from collections.abc import Iterator, Mapping
from datetime import timedelta
from functools import partial

from attrs import evolve

from provd.admin.self_backup.alerts import backup_alerts
from provd.baremetal.pxe.dhcp import reservation
from provd.baremetal.pxe.stalled_loaders import check_local_boot
from provd.domain.checks import Check, Result, warning
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.domain.text.wording import listed
from provd.monitoring.health import alerts
from provd.monitoring.health.alerts import CHECK_PROVD, Action, Alert, Finding, Unseen, host_action
from provd.monitoring.health.boot_disks import of_boot_disks
from provd.monitoring.health.clock import of_clock
from provd.monitoring.health.collect import search
from provd.monitoring.health.guests_without_ha import of_guests_without_ha
from provd.monitoring.health.overdue import of_background_jobs, of_maintenance, of_operations
from provd.monitoring.health.qdevice import of_qdevice
from provd.monitoring.infrastructure_guests.alerts import own_backup_alerts
from provd.operations import holds
from provd.parts import Parts
from provd.provisioning.rebuild.steps.join import MARK_AS_READY, cannot_be_added_again, has_joined
from provd.recovery.failback.alerts import of_rescued
from provd.recovery.repair.label import repair_label
from provd.recovery.rescue.alerts import of_missing_replicas
from provd.status import own_checks
from provd.status.hosts import attention_of, displayed_host
from provd.status.maintenance import of_guests_in_maintenance
from provd.status.server_types import of_server_types
from provd.status.waits import delay_of
from provd.store import activity, hosts, operations, unfinished_steps
from provd.store.cluster import paused_replication, way_back
from provd.store.database import Db, now
from provd.store.guests import guest_orders, known_guests
from provd.store.host_os import config_backup
from provd.store.recovery import failback
from provd.updates.alerts import support_alerts, update_alerts
from provd.updates.kernel_alerts import kernel_findings

_WAITS: Mapping[str | None, str] = {
    "paused": "is paused",
    "machine": "waits until you confirm the machine",
    "disks": "waits until you select the disks to erase",
    "password": "waits for the cluster's root password",
    "blocked": "waits until a check passes",
    "refused": "waits for you",
    "power": "waits for you at the machine",
    "late": "takes longer than usual",
}
_DAMAGE: Mapping[State | None, str] = {
    State.INSTALLING: "Its disk may be half written, so it may have no system that boots.",
    State.INSTALLED: "Its new system is installed, but has not contacted provd.",
    **dict.fromkeys((State.FIRST_BOOT, State.JOINING), "Its new system is installed, but not fully set up."),
}
"""What is wrong with a host that has failed in this state."""
_FIX_THE_CAUSE = "First fix the cause, which its page names."
_TO_FINISH = timedelta(hours=1)
"""Whoever has started an operation gets this time for what it has left."""


def online_nodes(parts: Parts) -> set[str]:
    """Return the lower-case names of the nodes that were online at the last check of the cluster."""
    cluster = parts.monitoring.cluster_monitor.cluster
    return {node.name.lower() for node in cluster.nodes if node.online} if cluster is not None else set()


def findings_of(parts: Parts) -> list[Finding]:
    """Run all rules, and return their alerts and what they could not check. It asks no node."""
    read = parts.store.read_cached
    watch = parts.monitoring.node_watch
    reports = watch.reports()
    last = watch.monitor.last
    is_compared = parts.admin.background_checks.clock_compared_at is not None
    return search(
        parts.app_state,
        lambda _: [alerts.outdated(watch.unsaved)] if watch.unsaved is not None else [],
        lambda _: alerts.of_nodes(reports.values()),
        lambda _: of_qdevice(reports.values(), last.survey if last is not None else None),
        lambda _: of_boot_disks(reports.values()),
        lambda _: own_backup_alerts(parts.proxmox.connection.infrastructure_guests),
        lambda _: update_alerts(reports.values()),
        lambda _: support_alerts(reports.values(), now()),
        lambda _: of_guests_in_maintenance(parts, reports),
        lambda _: _of_hosts(parts),
        lambda _: _of_unmanaged_node(parts),
        lambda _: _of_rescued(parts),
        lambda _: read(of_missing_replicas),
        lambda _: parts.store.read(lambda db: list(of_guests_without_ha(db, reports))),
        lambda _: _of_stalled_loaders(parts),
        lambda _: read(kernel_findings),
        lambda _: of_operations(read(operations.active), reports, now()),
        lambda _: of_maintenance(reports.values(), now()),
        lambda _: _of_own_data(parts),
        lambda _: of_server_types(parts.config, parts.server_types),
        lambda _: _of_dhcp_port(parts),
        lambda _: of_clock(own_checks.clock(parts), is_compared=is_compared),
        lambda _: backup_alerts(parts.admin.self_backup),
        lambda others: of_background_jobs(
            parts.app_state.background_jobs.statuses(), read(hosts.everyone), others
        ),
    )


def alerts_of(parts: Parts) -> list[Alert]:
    """Return the alerts that the owner has not accepted, the urgent ones first."""
    return [alert for alert in all_alerts(parts) if parts.monitoring.alerting.acceptance_of(alert) is None]


def all_alerts(parts: Parts) -> list[Alert]:
    """Return all alerts, also the accepted ones, the urgent ones first."""
    found = [finding for finding in findings_of(parts) if isinstance(finding, Alert)]
    return sorted(found, key=lambda alert: not alert.is_urgent)


def as_check(alert: Alert) -> Check:
    """Return an alert as the result of a check.

    Unless it has its own, that is a warning, because a blocked check would say that provd cannot work.
    """
    if alert.check is not None:
        return alert.check
    return warning(alert.name, alert.message, advice=alert.action.in_words)


def _of_hosts(parts: Parts) -> Iterator[Finding]:
    """Yield alerts about hosts: a waiting or failed operation, unfinished steps, and guests not running."""
    active = {operation.host_id: operation for operation in parts.store.read_cached(operations.active)}
    waiting = parts.store.read_cached(guest_orders.counts)
    for stored in parts.store.read_cached(hosts.everyone):
        host = displayed_host(parts, stored)
        operation = active.get(stored.id)
        attention = attention_of(parts, host, operation)
        if operation is not None and attention in _WAITS:
            action = Action(
                label="Open the operation",
                href=f"/ops/{operation.id}",
                command=f"provd operation show {operation.id}",
            )
            message = f"Operation {operation.id} of {host.hostname} {_WAITS[attention]}."
            if attention in ("refused", "late") and (diagnosis := delay_of(parts, host, operation).diagnosis):
                message = f"{message} {diagnosis.cause}"
                action = evolve(action, advice=diagnosis.next_step)
            yield Alert(name=str(attention), message=message, action=action, host=host, event=None)
        elif operation is None and attention == "failed":
            yield parts.store.read(partial(_failed, host=host))
        elif attention == "leftovers":
            message = parts.store.read(partial(_what_is_left, host=host))
            action = host_action(host, "See what is left", "unfinished", "#leftovers")
            yield Alert(name="leftovers", message=message, action=action, host=host, grace=_TO_FINISH)
        if operation is not None or attention in ("failed", "maintenance"):
            yield from (Unseen(name=name, subject=host.hostname) for name in ("leftovers", "guests"))
        if operation is None and (count := waiting.get(host.id)):
            tasks = parts.store.read(partial(guest_orders.of, host_id=host.id))
            names = listed([task.label for task in tasks])
            message = f"{names} of {host.hostname} {'does' if count == 1 else 'do'} not run."
            action = host_action(host, "Show the guests", "guests", "#guest-tasks")
            yield Alert(name="guests", message=message, action=action, host=host, grace=_TO_FINISH)


def _of_unmanaged_node(parts: Parts) -> list[Alert]:
    """Return an alert for the first ready Proxmox VE node, if provd manages none and plans no cluster."""
    if parts.proxmox.access.exists or parts.proxmox.access.created is not None:
        return []
    return [
        Alert(
            name="unmanaged",
            message=f"provd does not manage {host.hostname}, so it cannot update, back up or recover it.",
            action=Action(label="Connect it", href="/cluster", command=f"provd cluster connect {host.ip}"),
            host=host,
            can_accept=True,
            event=None,
        )
        for host in parts.store.read_cached(hosts.everyone)
        if host.state is State.READY and host.ip is not None and not parts.server_types.is_standalone(host)
    ][:1]


def _what_is_left(db: Db, host: Host) -> str:
    """Return the message about a host's unfinished steps.

    It names the guests if all of them are paused replication.
    """
    vmids = sorted(
        vmid for name, vmid in unfinished_steps.guests_with_paused_replication(db) if name == host.hostname
    )
    if vmids and unfinished_steps.steps(db, host.id) == set(
        map(unfinished_steps.paused_replication_step, vmids)
    ):
        paused = paused_replication.by_guest(db)
        names = ", ".join(
            paused[vmid].label if vmid in paused else known_guests.label(db, vmid) for vmid in vmids
        )
        return (
            f"provd has paused the replication of these guests, so that it overwrites no newer data: {names}."
        )
    return " ".join(
        [f"An operation has left unfinished steps on {host.hostname}.", *holds.messages(db, host.id)]
    )


def _of_rescued(parts: Parts) -> list[Finding]:
    """Return the alerts about rescued guests whose node is back, and about their old volumes."""
    if not (found := parts.store.read_cached(failback.hosts)):
        return []
    return parts.store.read(lambda db: list(of_rescued(db, found, online_nodes(parts))))


def _of_own_data(parts: Parts) -> Iterator[Finding]:
    """Yield an alert for each check which finds that provd cannot keep or read what it saves."""
    checks = {
        "disk": own_checks.disk(parts),
        "database_key": own_checks.sealing_key(parts),
        "damaged_settings": own_checks.damaged_config_backups(parts),
        "upgrade": parts.admin.conversions.check(),
    }
    if parts.monitoring.node_watch.unsaved is None:
        checks["database"] = own_checks.database(parts)
    else:
        yield Unseen(name="database")
    for name, check in checks.items():
        if check is not None and check.result is not Result.OK:
            yield Alert(name=name, message=check.message, action=CHECK_PROVD, check=check)


def _of_dhcp_port(parts: Parts) -> Iterator[Finding]:
    """Yield an alert while PXE boot waits for a DHCP server on this machine that does not run."""
    if parts.baremetal.boot.trouble == reservation.WAITING:
        action = evolve(CHECK_PROVD, advice=reservation.ADVICE)
        yield Alert(name="dhcp_server", message=f"{reservation.ABSENT}.", action=action, can_accept=True)


def _of_stalled_loaders(parts: Parts) -> Iterator[Finding]:
    """Yield an alert for each idle host that needs a boot loader to reach its disk, and gets none."""
    busy = {operation.host_id for operation in parts.store.read_cached(operations.active)}
    for host in parts.store.read_cached(hosts.everyone):
        if (check := check_local_boot(parts.baremetal.loader_records, host)) is None:
            continue
        if host.id in busy:
            yield Unseen(name="boot_loader", subject=host.hostname)
        else:
            action = host_action(host, "Show the host", "show", advice=check.advice)
            yield Alert(name="boot_loader", message=check.message, action=action, host=host, can_accept=True)


def _after_answer_file(db: Db, host: Host) -> Action:
    """Return the next step for a host that has failed after its installer got the answer file."""
    if host.retry_until is not None:
        return host_action(host, "Finish the setup…", "retry", "#retry-form", _FIX_THE_CAUSE)
    advice = _FIX_THE_CAUSE
    if has_joined(db, host.id):
        advice += " If it works in the cluster as it should, mark it as ready instead."
    return host_action(host, "Rebuild…", "rebuild", "#rebuild", advice)


def _failed(db: Db, host: Host) -> Alert:
    """Return the alert for a host whose last operation has failed, with the next step for that kind.

    Unless the cluster misses the host, the owner can accept it, and their own cancellation is not urgent.
    """
    last = operations.last_effective(db, host.id)
    kind = last and last.kind
    is_cancelled = last is not None and last.outcome is Outcome.CANCELLED
    is_missed = config_backup.pinned(db, host.id) is not None or has_joined(db, host.id)
    noun = last.noun if last is not None else "last operation"
    message = f"The {noun} of {host.hostname} {'was cancelled' if is_cancelled else 'did not finish'}."
    action = host_action(host, "See why", "show")
    if is_back := way_back.is_back(db, host.id):
        message = f"The rebuild of {host.hostname} did not finish, and its old system is back."
        if unfinished := unfinished_steps.steps(db, host.id):
            message = f"{message} {_what_is_left(db, host)}"
            is_missed = True
        action = host_action(host, f"{repair_label(unfinished)}…", "repair", "#leftovers")
    elif kind is not Kind.REPLACE and way_back.of(db, host.id) is not None:
        pass  # Its hold says what happens next.
    elif kind is Kind.REPLACE and host.retry_until is None:
        message = f"{host.hostname} is not back: its replacement did not finish."
        action = host_action(host, "Replace…", "recover", "#replace", "Its page says why.")
    elif kind is Kind.ADD and host.retry_until is None:
        advice = f"To go on, run `provd host join --onto {host.ip} --name {host.hostname}`."
        if cannot_be_added_again(db, host.id):
            advice = MARK_AS_READY
        action = host_action(host, "See why", "show", advice=advice)
    elif damage := _DAMAGE.get(activity.state_before_failure(db, host.id)):
        message = f"{message} {damage}"
        action = _after_answer_file(db, host)
    if not is_back and (held := holds.messages(db, host.id)):
        message = " ".join([message, *held])
        is_missed = True
    return Alert(
        name="failed",
        message=message,
        action=action,
        host=host,
        is_urgent=is_missed or not (is_cancelled or is_back),
        can_accept=not is_missed,
        facts=frozenset({f"operation {last.id}"} if last else ()),
        event=None,
    )
