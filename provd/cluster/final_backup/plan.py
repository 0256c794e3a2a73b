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
from provd.domain.guests.infrastructure_guests import InfrastructureRole
from provd.proxmox.read.guest_config import Volume


@frozen(slots=False)
class BackupPlan:
    """The proposed final backups of a node's guests, derived from the current facts."""

    places: Places
    guests: GuestPlan

    @classmethod
    def of(cls, stop_request: StopRequest, facts: StopFacts) -> Self | None:
        """Return the plan, or None if no guest stays for a final backup or the plan is fixed already."""
        if stop_request.final_backup_plan is None or stop_request.final_backup_plan.guests is not None:
            return None
        guests = plan_guests(stop_request, facts)
        return cls(Places(stop_request, facts), guests) if guests.via_backup else None

    def lost(self, guest: Guest) -> list[Use]:
        """Return the volumes and paths of the guest that the installation erases."""
        return [use for use in self.places.uses(guest) if self.places.is_lost(use.place)]

    def saved(self, guest: Guest) -> list[Volume]:
        """Return the guest's volumes that the installation erases and that vzdump can include."""
        config = self.places.configs[guest.vmid]
        names = {use.name for use in self.lost(guest) if use.is_data and use.storage}
        unused = ("unused",) if config.settings.get("bios") == "ovmf" else ("unused", "efidisk")
        return [
            volume
            for volume in config.volumes()
            if volume.name in names and not volume.key.startswith(unused)
        ]

    @cached_property
    def backed_up(self) -> Sequence[Guest]:
        """The guests that stay and have at least one volume to back up."""
        return [guest for guest in self.guests.via_backup if self.saved(guest)]

    @cached_property
    def size(self) -> int:
        """The total bytes of the backups, if all volumes are full and cannot be compressed."""
        return sum(volume.size for guest in self.backed_up for volume in self.saved(guest))

    @cached_property
    def objections(self) -> Mapping[str, str]:
        """For each backup storage of the node, the first reason why it is unfit, or "" if it is fit."""
        return {storage.id: next(self._objections(storage), "") for storage in self.places.backup_storages}

    @cached_property
    def choices(self) -> Mapping[str, int]:
        """The free bytes of each backup storage that is fit and answers. The best one comes first."""
        room = {name: free for name, free in self.places.facts.backup_room.items() if isinstance(free, int)}

        def rank(name: str) -> tuple[bool, bool, int]:
            """Return a storage's sort key: large enough first, then outside the node, then most space."""
            is_inside = self.places.of_backups(self.places.storages[name]).on_node
            return room[name] < self.size, is_inside and room[name] >= self.size, -room[name]

        return {name: room[name] for name in sorted(room, key=rank) if self.objections.get(name) == ""}

    @property
    def storage(self) -> str:
        """The storage for the backups: the owner's choice, even if unfit, or else the best of `choices`."""
        wanted = self.places.stop_request.final_backup_plan
        return (wanted.storage if wanted else "") or next(iter(self.choices), "")

    def reader(self, name: str) -> str:
        """Return the node that verifies the backups on the storage `name`: if possible, another one.

        Another node proves that the storage does not need this one.
        """
        facts = self.places.facts
        storage = self.places.storages[name]
        assert facts.cluster_node is not None, "only a node has guests"
        is_shared = storage.shared and not self.places.of_backups(storage).on_node
        others = (
            node for node in facts.targets if is_shared and (not storage.nodes or node in storage.nodes)
        )
        return next(others, facts.cluster_node.name)

    def decided(self) -> FinalBackupPlan:
        """Return the plan in the form that the operation stores, with the guests in reverse start order."""
        backed_up_guests = tuple(
            BackedUpGuest(
                vmid=guest.vmid,
                kind=guest.kind,
                name=guest.name,
                uses=self.places.configs[guest.vmid].data_locations,
                erased=tuple(volume.key for volume in self.saved(guest)),
                serves=self.places.present_servers.of_guest(guest.vmid),
            )
            for guest in sorted(self.guests.via_backup, key=self._start_rank, reverse=True)
        )
        storage = self.storage if self.storage in self.choices else ""
        return FinalBackupPlan(
            storage=storage, reader=storage and self.reader(storage), guests=backed_up_guests
        )

    def _start_rank(self, guest: Guest) -> tuple[int, float, int]:
        """Return the sort key for a guest's start: infrastructure guests first, then `startup` order, ID."""
        roles = (
            list(InfrastructureRole).index(server.role)
            for server in self.places.present_servers.of_guest(guest.vmid)
        )
        config = self.places.configs[guest.vmid]
        order = config.options("startup", "order").get("order", "")
        rank = int(order) if order.isdecimal() else math.inf
        if guest.status == "stopped" and any(key.startswith("hostpci") for key in config.settings):
            rank = -1  # vzdump starts it, which fails while another machine runs with the same device.
        return min(roles, default=len(InfrastructureRole)), rank, guest.vmid

    def _objections(self, storage: Storage) -> Iterator[str]:
        """Yield why a storage cannot hold the backups: it depends on this node or on its guests."""
        place = self.places.of_backups(storage)
        name = self.places.facts.name
        plan = self.guests
        if self.places.of_server(storage, name).on_node:
            yield f"{name} serves it"
        if self.places.is_lost(place):
            yield f"it may be on the system disk of {name}"
        needed = self.places.present_servers.needed_for(storage.id)
        for guest in (*plan.via_backup, *plan.staying, *plan.left):
            if guest.vmid in needed or guest == place.guest:
                yield f"it needs {guest.label}, which is off meanwhile"
