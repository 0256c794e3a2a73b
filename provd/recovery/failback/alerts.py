"""Rescued guests whose node is back, and old volumes that wait for the owner's choice."""

from collections.abc import Collection, Iterator
from datetime import timedelta

from provd.domain.hosts import HostId
from provd.domain.recovery.failback import PendingUndo
from provd.domain.text.wording import counted
from provd.monitoring.health.alerts import Alert, Finding, Unseen, host_action
from provd.store import hosts, operations
from provd.store.database import Db
from provd.store.recovery import failback

_TO_ACT = timedelta(hours=1)


def of_rescued(db: Db, host_ids: Collection[HostId], online: Collection[str]) -> Iterator[Finding]:
    for host in hosts.some(db, host_ids):
        name, guests = host.hostname, failback.of(db, host.id)
        if name not in online or operations.active_on(db, host.id) is not None:
            yield from (Unseen(name=one, subject=name) for one in ("return", "old_volumes"))
            continue
        if guests:
            owed = [str(one.owed) for one in guests.values() if one.owed != PendingUndo()]
            message = f"{name} is back, and waits for the return of {counted(len(guests), 'rescued guest')}."
            yield Alert(
                name="return",
                message=" ".join([message, *owed]),
                action=host_action(host, "Return the guests…", "return", "#return"),
                host=host,
                is_urgent=bool(owed),
                facts=frozenset(map(str, guests)),
                can_accept=not owed,
                grace=_TO_ACT,
            )
        if spares := failback.spares(db, host.id):
            yield Alert(
                name="old_volumes",
                message=f"{name} keeps {counted(len(spares), 'old volume')} until you choose.",
                action=host_action(host, "Choose…", "volumes", "#return"),
                host=host,
                facts=frozenset(one.volume.name for one in spares),
                can_accept=True,
                grace=_TO_ACT,
            )
