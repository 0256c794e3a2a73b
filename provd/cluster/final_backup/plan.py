"""Decides which volumes are backed up, in which order, and onto which storage."""

import math
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Self

from attrs import frozen

from provd.cluster.drain.plan import GuestPlan, plan_guests
from provd.cluster.ok_to_stop.data_locations import Places, Use
from provd.cluster.ok_to_stop.facts import StopFacts, StopRequest
from provd.domain.cluster.cluster import Guest, Storage
from provd.domain.guests.final_backup import BackedUpGuest, FinalBackupPlan
from provd.domain.guests.infrastructure_guests import Role
from provd.proxmox.read.guest_config import Volume


@frozen(slots=False)
class BackupPlan:
    places: Places
    guests: GuestPlan

    @classmethod
    def of(cls, stop_request: StopRequest, facts: StopFacts) -> Self | None:
        """None: no guest sits out, or the operation has decided that already."""
        if stop_request.sit_out is None or stop_request.sit_out.guests is not None:
            return None
        guests = plan_guests(stop_request, facts)
        return cls(Places(stop_request, facts), guests) if guests.sitting_out else None

    def lost(self, guest: Guest) -> list[Use]:
        return [one for one in self.places.uses(guest) if self.places.is_lost(one.place)]

    def saved(self, guest: Guest) -> list[Volume]:
        """Those of its lost volumes that vzdump can include."""
        config = self.places.configs[guest.vmid]
        names = {one.name for one in self.lost(guest) if one.is_data and one.storage}
        unused = ("unused",) if config.settings.get("bios") == "ovmf" else ("unused", "efidisk")
        return [one for one in config.volumes() if one.name in names and not one.key.startswith(unused)]

    @cached_property
    def backed_up(self) -> Sequence[Guest]:
        return [one for one in self.guests.sitting_out if self.saved(one)]

    @cached_property
    def size(self) -> int:
        """In bytes, if all volumes are full and cannot be compressed."""
        return sum(volume.size for one in self.backed_up for volume in self.saved(one))

    @cached_property
    def objections(self) -> Mapping[str, str]:
        """For each storage for backups that the node has. Empty: its place is fit."""
        return {one.id: next(self._objections(one), "") for one in self.places.backup_storages}

    @cached_property
    def choices(self) -> Mapping[str, int]:
        """The free bytes of the storages that are fit and answer. The best one comes first."""
        room = {name: one for name, one in self.places.facts.backup_room.items() if isinstance(one, int)}

        def rank(name: str) -> tuple[bool, bool, int]:
            is_inside = self.places.of_backups(self.places.storages[name]).on_node
            return room[name] < self.size, is_inside and room[name] >= self.size, -room[name]

        return {name: room[name] for name in sorted(room, key=rank) if self.objections.get(name) == ""}

    @property
    def storage(self) -> str:
        """The owner's choice need not be among the `choices`."""
        wanted = self.places.stop_request.sit_out
        return (wanted.storage if wanted else "") or next(iter(self.choices), "")

    def reader(self, name: str) -> str:
        """Another node proves that the storage does not need this one."""
        facts, storage = self.places.facts, self.places.storages[name]
        assert facts.member is not None, "only a node has guests"
        is_shared = storage.shared and not self.places.of_backups(storage).on_node
        others = (one for one in facts.targets if is_shared and (not storage.nodes or one in storage.nodes))
        return next(others, facts.member.name)

    def decided(self) -> FinalBackupPlan:
        backed_up_guests = tuple(
            BackedUpGuest(
                vmid=one.vmid,
                kind=one.kind,
                name=one.name,
                uses=self.places.configs[one.vmid].belongings,
                erased=tuple(volume.key for volume in self.saved(one)),
                serves=self.places.present_servers.of_guest(one.vmid),
            )
            for one in sorted(self.guests.sitting_out, key=self._start_rank, reverse=True)
        )
        storage = self.storage if self.storage in self.choices else ""
        return FinalBackupPlan(
            storage=storage, reader=storage and self.reader(storage), guests=backed_up_guests
        )

    def _start_rank(self, guest: Guest) -> tuple[int, float, int]:
        roles = (list(Role).index(one.role) for one in self.places.present_servers.of_guest(guest.vmid))
        config = self.places.configs[guest.vmid]
        order = config.options("startup", "order").get("order", "")
        rank = int(order) if order.isdecimal() else math.inf
        if guest.status == "stopped" and any(key.startswith("hostpci") for key in config.settings):
            rank = -1  # vzdump starts it, which fails while another machine runs with the same device.
        return min(roles, default=len(Role)), rank, guest.vmid

    def _objections(self, storage: Storage) -> Iterator[str]:
        place, name, plan = self.places.of_backups(storage), self.places.facts.name, self.guests
        if self.places.of_server(storage, name).on_node:
            yield f"{name} serves it"
        if self.places.is_lost(place):
            yield f"it may be on the system disk of {name}"
        needed = self.places.present_servers.needed_for(storage.id)
        for guest in (*plan.sitting_out, *plan.staying, *plan.left):
            if guest.vmid in needed or guest == place.guest:
                yield f"it needs guest {guest.label}, which is off meanwhile"
