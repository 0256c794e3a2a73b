"""What a rescued guest has left on its node, and what the owner orders for it."""

import re
from collections.abc import Iterable
from datetime import datetime

from attrs import evolve, frozen

from provd.domain.recovery.old_volume_names import dated, stem
from provd.domain.text.wording import guest_label

Line = tuple[str, str]
"""A key of a guest's configuration with its value."""


@frozen(kw_only=True)
class OldVolume:
    """A volume on the node's own disks, which the guest had until its rescue."""

    key: str
    name: str
    """`storage:volume`. On another node, the same name means another volume."""
    may_be_dead: bool = False
    """It was on the system disk, and provd has not seen it since."""
    is_newer: bool = False
    """What has this name now was created or changed after the rescue."""
    is_protected: bool = False
    """provd has renamed it and its replication snapshots, as far as that is possible."""


@frozen(kw_only=True)
class RescuedGuest:
    vmid: int
    kind: str
    name: str
    at: datetime
    data_at: datetime | None = None
    """The time of its backup or replica. None: it has kept its disks."""
    machine: str = ""
    """The MAC address of its node then."""
    settings: dict[str, str]
    """Its configuration before the rescue."""
    left: tuple[Line, ...] = ()
    """The lines of that configuration which it still lacks."""
    volumes: tuple[OldVolume, ...] = ()
    returns: bool = True
    """False: it belongs to another node, so only its volumes count."""
    comes_from: str = ""
    """The node on which its return has begun."""
    is_swap: bool = False
    """It has returned before. This record only exists while it gets an old volume."""

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def taken_along(self) -> set[str]:
        """Names of the volumes that the guest kept without a backup or replica, so they can be on a share."""
        return {
            volume.name
            for volume in self.volumes
            if self.data_at is None and volume.key not in dict(self.left)
        }

    def with_name(self, old: str, new: str) -> RescuedGuest:
        """Return the record with the volume `old` renamed to `new`, in its volumes and configuration."""

        def changed(lines: Iterable[Line]) -> tuple[Line, ...]:
            """Return the configuration lines with the new name of the volume in place of the old one."""
            name = re.compile(rf"(?<![^,=]){re.escape(old)}(?![^,])")
            return tuple((key, new.join(name.split(value))) for key, value in lines)

        return evolve(
            self,
            settings=dict(changed(self.settings.items())),
            left=changed(self.left),
            volumes=tuple(
                evolve(volume, name=new) if volume.name == old else volume for volume in self.volumes
            ),
        )

    def unused_volumes(self, volumes: Iterable[OldVolume]) -> list[UnusedVolume]:
        """Return these old volumes as unused ones, with the guest's record reduced to its rescue."""
        past = RescuedGuest(
            vmid=self.vmid,
            kind=self.kind,
            name=self.name,
            at=self.at,
            data_at=self.data_at,
            settings=self.settings,
        )
        return [UnusedVolume(guest=past, volume=volume) for volume in volumes]


@frozen(kw_only=True)
class UnusedVolume:
    """An old volume that its guest does not use. It stays until the owner chooses."""

    guest: RescuedGuest
    volume: OldVolume

    def is_called(self, word: str) -> bool:
        """Whether the word is the ID of its guest, its name, or its name before provd renamed it."""
        is_former_name = bool(stem(word)) and dated(word, self.guest.at) == self.volume.name
        return is_former_name or word in (self.volume.name, str(self.guest.vmid))


@frozen(kw_only=True)
class ReturnOrders:
    guests: tuple[int, ...] = ()
    """Only these return. Default: all, or none with `use_old`."""
    use_old: tuple[str, ...] = ()
    """Old volumes that replace the ones in use. The ID of a guest means all its old volumes."""
