"""The alerts about kernels: a pin holds a newer one back, or old ones pile up."""

from collections.abc import Iterator, Mapping

from attrs import evolve

from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host
from provd.domain.text.wording import counted, size
from provd.domain.updates.kernels import Pin, oldest_first
from provd.domain.updates.packages import Updates
from provd.host_os.apt.checks import BOOT, KERNEL_BYTES, PACKAGES, RESERVE
from provd.host_os.kernels import pins
from provd.monitoring.health.alerts import Action, Alert, Finding, Unseen, host_action
from provd.monitoring.health.nodes import states
from provd.store.database import Db
from provd.store.monitoring import node_readings
from provd.store.updates import pending

PINNED = "pinned_kernel"
OLD = "old_kernels"
MANY_KERNELS = 5
"""The number of old kernels that raises an alert even if the space is not tight yet."""
NEEDED_SPACE = {PACKAGES: RESERVE + (2 << 30), BOOT: 2 * KERNEL_BYTES}
"""The free bytes per path for two more kernels, so that the advice comes before an update is refused."""
AMPLE_SPACE = {path: 5 * room for path, room in NEEDED_SPACE.items()}
"""The free bytes per path with which even many old kernels do no harm.

Most nodes that have run for a year have many.
"""


def kernel_findings(db: Db) -> tuple[Finding, ...]:
    """Return the alerts about pinned and old kernels of all nodes, from their stored update reports."""
    return tuple(_findings(db))


def _findings(db: Db) -> Iterator[Finding]:
    """Yield the alerts about pinned and old kernels of each node that is registered as a host.

    A node that has no usable update report, or is in an operation, yields `Unseen` instead.
    """
    for state, host in states(db, node_readings.everyone(db)).values():
        if host is None:
            continue
        last = pending.report_of(db, host.id)
        # An operation pins the running kernel during a trial.
        if last is None or isinstance(last.updates, NoAnswer) or state.operation is not None:
            yield from (Unseen(name=name, subject=host.hostname) for name in (PINNED, OLD))
            continue
        if (pin := last.updates.pin) is not None:
            yield pin_alert(host, pin, pending.failed_kernels(db))
        yield from old_kernel_alerts(host, last.updates)


def pin_alert(host: Host, pin: Pin, failed: Mapping[str, str]) -> Alert:
    """Build the alert that a pin keeps the host from a newer kernel, with the action that resolves it.

    Only the first kernel after a failed one notifies again: an accepted pin is meant to hold the others back.
    """
    facts = {pin.kernel}
    if pin.newer not in failed:
        own = (kernel for kernel, node in failed.items() if node == host.hostname)
        facts.add(f"an untried kernel after {oldest_first([pin.kernel, *own])[-1]}")
    if not pin.can_unpin:
        action = Action(label="Check for updates", href="/updates", command="provd cluster updates --refresh")
    elif pin.is_installed:
        action = host_action(host, "Try the newest kernel…", "restart --unpin-kernel", "#unpin")
    else:
        action = host_action(host, "Update…", "update", "#update")
    return Alert(
        name=PINNED,
        message=pins.describe(host.hostname, pin, failed),
        action=evolve(action, advice=pins.advise(pin, failed)),
        host=host,
        facts=frozenset(facts),
        can_accept=True,
    )


def old_kernel_alerts(host: Host, found: Updates) -> Iterator[Alert]:
    """Yield an alert if the host has old kernels and little free space, or many and no ample space."""
    count = len(found.old_kernels)
    tight = [space for space in found.space if space.free < NEEDED_SPACE.get(space.path, 0)]
    if count < (1 if tight else MANY_KERNELS) or all(
        space.free >= AMPLE_SPACE.get(space.path, 0) for space in found.space
    ):
        return
    room = f", and only {size(tight[0].free)} free in {tight[0].path}" if tight else ""
    advice = "Each update by provd removes old kernels, also without a reboot."
    if tight:
        first = " ".join(found.old_kernels[0].packages)
        advice += f" If it lacks the room, run `dpkg --purge {first}` on the node first."
    yield Alert(
        name=OLD,
        message=f"{host.hostname} has {counted(count, 'old kernel')} that it does not need{room}.",
        action=host_action(host, "Update…", "update --no-restart", "#update", advice),
        host=host,
        facts=frozenset(space.path for space in tight),
        can_accept=True,
    )
