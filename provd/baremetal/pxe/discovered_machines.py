"""Records unregistered machines, in batches.

Any number of machines costs one transaction and one activity row per second. A killed process loses
the batch that is not written yet.
"""

from collections import OrderedDict
from collections.abc import Sequence

import trio

from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.identity import best_label
from provd.domain.errors import StoreUnavailable
from provd.domain.hosts import Mac, Sighting
from provd.domain.text.untrusted_json import one_line
from provd.store import hosts
from provd.store.change_signal import ChangeSignal
from provd.store.database import now
from provd.store.host_changes import MESSAGE_LIMIT, AppState, Change
from provd.store.retry import PAUSE_SECONDS
from provd.system.rate_limit import RateLimit

BATCH_SECONDS = 1.0
"""How long a batch collects machines before it is written."""
NAMED = 5
"""New machines that one activity row lists by MAC."""


class DiscoveredMachines:
    def __init__(self, app_state: AppState) -> None:
        self._app_state = app_state
        self._seen_machines: OrderedDict[Mac, Sighting] = OrderedDict()
        """The batch that is not written yet, ordered by last contact."""
        self._lines = RateLimit(burst=60, seconds=60)
        """Limits the rows in the activity log. The list of machines is always up to date."""
        self._change_signal = ChangeSignal()

    def sighted(
        self, mac: Mac, address: str, via: str, firmware: str = "", label: str = "", model: str = ""
    ) -> None:
        """Add a contact from an unregistered machine to the batch."""
        at = now()
        before = self._seen_machines.pop(mac, None)
        self._seen_machines[mac] = Sighting(
            mac=mac,
            address=address,
            via=one_line(via, MESSAGE_LIMIT),
            first_seen=before.first_seen if before else at,
            last_seen=at,
            times=before.times + 1 if before else 1,
            firmware=firmware or (before.firmware if before else ""),
            label=best_label(label, before.label if before else ""),
            model=model or (before.model if before else ""),
        )
        if len(self._seen_machines) > hosts.SIGHTINGS_KEPT:
            self._seen_machines.popitem(last=False)
        self._change_signal.notify()

    async def write(self) -> bool:
        """Write the batch of unregistered machines to the database, and log the new ones.

        Returns False if the database is unavailable. The batch is then kept.
        """
        seen_machines = self._seen_machines
        self._seen_machines = OrderedDict()

        silent = self._lines.exhausted()

        def record(change: Change) -> bool:
            new = hosts.note_sightings(change.db, seen_machines.values())
            if new and not silent:
                change.note(NewActivity(event=Event.MACHINE_SIGHTED, message=describe(new)))
            return bool(new)

        written = False
        try:
            if seen_machines:
                new = await self._app_state.change(record)
                if new:
                    self._lines.allows()
            written = True
        except StoreUnavailable:
            pass
        finally:
            if not written:
                self._seen_machines = OrderedDict({**seen_machines, **self._seen_machines})
        return written

    async def serve(self) -> None:
        """Write each batch of unregistered machines to the database after a short pause, until cancelled."""
        available = True
        while True:
            changed = self._change_signal.next()
            if not self._seen_machines:
                await changed.wait()
            await trio.sleep(BATCH_SECONDS if available else PAUSE_SECONDS)
            available = await self.write()


def describe(new: Sequence[Sighting]) -> str:
    """Return the activity message about new unknown machines: details for one, the first MACs for more."""
    if len(new) == 1:
        model = f" ({new[0].model})" if new[0].model else ""
        return f"unknown machine {new[0].mac}{model} at {new[0].address}: {new[0].via}"
    named = ", ".join(str(sighting.mac) for sighting in new[:NAMED])
    return f"{len(new)} unknown machines: {named}{' and others' if len(new) > NAMED else ''}"
