"""What the owner can do without. A mark only changes how a forecast is shown, and no plan reads it."""

from collections.abc import Collection, Iterable, Iterator
from datetime import datetime

from attrs import evolve, frozen

from provd.domain.recovery.forecast.result import GuestForecast, NodeForecast, Reason, VolumeForecast
from provd.domain.text.wording import guest_label

EXCLUDE_PATH = "exclude-path"
"""The key of the files that a backup leaves out. They only show while that backup is in use."""


@frozen(kw_only=True)
class Mark:
    vmid: int
    name: str
    identity: str
    key: str = ""
    """Empty: it is for the whole guest."""
    volume: str = ""
    """A key can repeat, and can later have another volume."""
    by: str
    at: datetime

    @property
    def label(self) -> str:
        guest = guest_label(self.vmid, self.name)
        return f"{self.key} of {guest} ({self.volume})" if self.key else guest

    def covers(self, guest: GuestForecast, volume: VolumeForecast | None = None) -> bool:
        part = (volume.key, volume.name) if volume is not None else ("", "")
        return (self.vmid, self.identity, self.key, self.volume) == (guest.vmid, identity_of(guest), *part)

    def is_in(self, guest: GuestForecast) -> bool:
        return any(self.covers(guest, one) for one in (None, *guest.volumes))


def identity_of(guest: GuestForecast) -> str:
    return guest.identity or f"{guest.kind} {guest.name}"


def guests_in(forecasts: Iterable[NodeForecast]) -> Iterator[GuestForecast]:
    """Once for each failure that affects them."""
    return (guest for one in forecasts for scenario in one.scenarios for guest in scenario.guests)


def with_marks(forecast: NodeForecast, marks: Collection[Mark]) -> NodeForecast:
    def marked(guest: GuestForecast) -> GuestForecast:
        if not (own := [one for one in marks if one.vmid == guest.vmid]):
            return guest
        volumes = [
            evolve(it, is_expendable=any(one.covers(guest, it) for one in own)) for it in guest.volumes
        ]
        is_whole = any(one.covers(guest) for one in own) or {it.is_expendable for it in volumes} == {True}
        return evolve(guest, volumes=tuple(volumes), is_expendable=is_whole)

    scenarios = (evolve(one, guests=tuple(map(marked, one.guests))) for one in forecast.scenarios)
    return evolve(forecast, scenarios=tuple(scenarios))


def has_ended(mark: Mark, fresh: Iterable[NodeForecast], vmids: Collection[int]) -> bool:
    """Whether its guest or volume is gone. `vmids` are all guests of the cluster."""
    found = [one for one in guests_in(fresh) if one.vmid == mark.vmid]
    unread = (it for one in found for it in one.volumes if it.cause and it.cause.reason is Reason.UNSEEN)
    if any(one.key == mark.key for one in unread):
        return False
    if mark.key == EXCLUDE_PATH and not any(one.backup for one in found):
        mark = evolve(mark, key="", volume="")
    return not any(map(mark.is_in, found)) if found else mark.vmid not in vmids
