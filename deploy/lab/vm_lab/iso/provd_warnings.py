"""The warnings and errors that provd logs during a trial, and which of them a healthy run has."""

from attrs import define, field

from deploy.lab.vm_lab.daemon import Json, Provd
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.timeline import Timeline
from provd.domain.activity import Event, Level

EXPECTED = {
    # The trial's owner does what these ask for.
    Event.HOST_POWER: "Action needed: start or reboot the machine by hand",
    Event.HOST_MACHINE_UNCONFIRMED: "",
    Event.DISKS_UNDECIDED: "",
    Event.HOST_MACHINE_NEW: "",
    Event.REHEARSAL_RESET_NEEDED: "",
    # One node of two has no quorum while the other is rebuilt.
    Event.CLUSTER_EXPECTED_VOTES: "so provd ran `pvecm expected 1`",
    # Monitoring reports the lab as it is: two nodes without backups, of which one is reset unannounced.
    Event.NODE_OFFLINE: "",
    Event.NODE_UNCHECKED: "",
    Event.CLUSTER_CHANGED: "",
    Event.FORECAST_WORSE: "",
    Event.ALERT_BEGAN: "",
    Event.ALERT_WORSE: "",
}
"""The events of a healthy run's warnings, each with the words that its message has to have."""
SLOW = (
    (Event.BOOT_MISSING_HOP, "The installer has begun to write the disk, but has not reported its end"),
    (Event.BOOT_MISSING_HOP, "the new system has not called"),
    (Event.HOST_DIFFERS, "with the other nodes: no response within"),
)
"""What emulated machines cause when they share few cores. If one is really stuck, its step fails."""
PAGE = 1000


@define(eq=False)
class ProvdWarnings:
    provd: Provd
    timeline: Timeline
    is_emulated: bool = False
    rows: list[Json] = field(factory=list)
    _last_row: int = 0

    async def skip_earlier(self) -> None:
        """Leave out what provd has logged until now, as in a former run."""
        newest = (await self.provd.call("GET", "/api/activity?limit=1"))["activity"]
        self._last_row = newest[0]["id"] if newest else 0

    async def read(self) -> None:
        """Print and keep the new ones, also those that belong to no operation."""
        while True:
            page = await self.provd.call("GET", f"/api/activity?after={self._last_row}&limit={PAGE}")
            for row in page["activity"]:
                self._last_row = row["id"]
                if row["level"] in (Level.WARNING, Level.ERROR):
                    self.rows.append(row)
                    self.timeline.say(f"    {row['level']}: {_text(row)}")
            if len(page["activity"]) < PAGE:
                return

    async def check(self) -> None:
        """Raise `Failed` if provd has logged one that a healthy run does not have."""
        await self.read()
        if unexpected := [_text(row) for row in self.rows if not self._is_expected(row)]:
            raise Failed(f"provd has logged an unexpected warning: {unexpected[0]}")

    @property
    def summary(self) -> list[str]:
        """Lines for the verdict, with each message once."""
        lines = (
            f"  {'expected' if self._is_expected(row) else 'UNEXPECTED'}: {_text(row)}" for row in self.rows
        )
        return ["provd's warnings in this run:", *dict.fromkeys(lines)] if self.rows else []

    def _is_expected(self, row: Json) -> bool:
        expected = (*EXPECTED.items(), *(SLOW if self.is_emulated else ()))
        return any(row["event"] == event and words in row["message"] for event, words in expected)


def _text(row: Json) -> str:
    return f"{row['hostname']}: {row['message']}" if row["hostname"] else str(row["message"])
