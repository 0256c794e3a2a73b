"""What the owner can do without. A mark only changes how a forecast is shown, and no plan reads it."""

from collections.abc import Collection, Iterable, Iterator
from datetime import datetime

from attrs import evolve, field, frozen

from provd.domain.recovery.forecast.result import GapReason, GuestForecast, NodeForecast, VolumeForecast
from provd.domain.text.wording import guest_label

EXCLUDE_PATH = "exclude-path"
"""The key of the files that a backup leaves out. They only show while that backup is in use."""


@frozen(kw_only=True)
class Mark:
    """The owner's statement that a guest, or one of its volumes, is expendable."""

    vmid: int
    kind: str = field(default="", eq=False)
    """`qemu` or `lxc`. Empty: it is unknown."""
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
        """The marked guest or volume as people read it."""
        guest = guest_label(self.kind, self.vmid, self.name)
        return f"{self.key} of {guest} ({self.volume})" if self.key else guest

    def covers(self, guest: GuestForecast, volume: VolumeForecast | None = None) -> bool:
        """Whether the mark is for this volume of the guest or, without `volume`, for the whole guest."""
        part = (volume.key, volume.name) if volume is not None else ("", "")
        return (self.vmid, self.identity, self.key, self.volume) == (guest.vmid, identity_of(guest), *part)

    def is_in(self, guest: GuestForecast) -> bool:
        """Whether the mark is for this guest, or for one of its volumes."""
        return any(self.covers(guest, volume) for volume in (None, *guest.volumes))


def identity_of(guest: GuestForecast) -> str:
    """Return what tells the guest from a later one with its ID: its identity, or else its kind and name."""
    return guest.identity or f"{guest.kind} {guest.name}"


def guests_in(forecasts: Iterable[NodeForecast]) -> Iterator[GuestForecast]:
    """Yield the guests of all forecasts, once for each failure that affects them."""
    return (guest for forecast in forecasts for scenario in forecast.scenarios for guest in scenario.guests)


def with_marks(forecast: NodeForecast, marks: Collection[Mark]) -> NodeForecast:
    """Return the forecast with the marked guests and volumes flagged as expendable."""

    def marked(guest: GuestForecast) -> GuestForecast:
        """Return the guest with its marks applied. It is expendable too if all its volumes are."""
        if not (own := [mark for mark in marks if mark.vmid == guest.vmid]):
            return guest
        volumes = [
            evolve(volume, is_expendable=any(mark.covers(guest, volume) for mark in own))
            for volume in guest.volumes
        ]
        is_whole = any(mark.covers(guest) for mark in own) or {
            volume.is_expendable for volume in volumes
        } == {True}
        return evolve(guest, volumes=tuple(volumes), is_expendable=is_whole)

    scenarios = (
        evolve(scenario, guests=tuple(map(marked, scenario.guests))) for scenario in forecast.scenarios
    )
    return evolve(forecast, scenarios=tuple(scenarios))


def has_ended(mark: Mark, current: Iterable[NodeForecast], vmids: Collection[int]) -> bool:
    """Whether the guest or volume of the mark is gone. `vmids` are all guests of the cluster."""
    guests = [guest for guest in guests_in(current) if guest.vmid == mark.vmid]
    unread = (
        volume
        for guest in guests
        for volume in guest.volumes
        if volume.cause and volume.cause.reason is GapReason.UNSEEN
    )
    if any(volume.key == mark.key for volume in unread):
        return False
    if mark.key == EXCLUDE_PATH and not any(guest.backup for guest in guests):
        mark = evolve(mark, key="", volume="")
    return not any(map(mark.is_in, guests)) if guests else mark.vmid not in vmids
