"""Alerts about rescued guests whose node is back, and about old volumes that await the owner's choice."""

from collections.abc import Collection, Iterator
from datetime import timedelta

from provd.domain.hosts import HostId
from provd.domain.text.wording import counted
from provd.monitoring.health.alerts import Alert, Finding, Unseen, host_action
from provd.recovery.failback.suspend import pending
from provd.store import hosts, operations
from provd.store.database import Db
from provd.store.recovery import failback

_TO_ACT = timedelta(hours=1)


def of_rescued(db: Db, host_ids: Collection[HostId], online: Collection[str]) -> Iterator[Finding]:
    """Yield alerts for hosts that are back and have rescued guests to return or old volumes to decide on.

    For a host that is offline or busy, both alerts are reported as `Unseen`.
    """
    for host in hosts.some(db, host_ids):
        name = host.hostname
        guests = failback.of(db, host.id)
        if name not in online or operations.active_on(db, host.id) is not None:
            yield from (Unseen(name=alert, subject=name) for alert in ("return", "old_volumes"))
            continue
        if guests:
            left = pending(db, host.id).values()
            message = f"{name} is back, and waits for the return of {counted(len(guests), 'rescued guest')}."
            yield Alert(
                name="return",
                message=" ".join([message, *left]),
                action=host_action(host, "Return the guests…", "return", "#return"),
                host=host,
                is_urgent=bool(left),
                facts=frozenset(map(str, guests)),
                can_accept=not left,
                grace=_TO_ACT,
            )
        if unused_volumes := failback.unused_volumes(db, host.id):
            yield Alert(
                name="old_volumes",
                message=f"{name} keeps {counted(len(unused_volumes), 'old volume')} until you choose.",
                action=host_action(host, "Choose…", "volumes", "#return"),
                host=host,
                facts=frozenset(unused.volume.name for unused in unused_volumes),
                can_accept=True,
                grace=_TO_ACT,
            )
