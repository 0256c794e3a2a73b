"""Compares the forecast with the contents of the simulated volumes. It reads nothing else that provd says.

Each finding begins with its kind.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any

from attrs import frozen

from deploy.lab.cluster.state import ClusterState, Guest
from scenarios.homelabs import surviving_data
from scenarios.homelabs.data import Mark, held_by, mark_in, places
from scenarios.homelabs.generator import DAY, Homelab

Json = dict[str, Any]
PROMISING = ("rescue", "replacement", "server")
RECENT = 8 * DAY


@frozen(kw_only=True)
class Judge:
    before: ClusterState
    """Just before the death."""
    writes: Sequence[float]
    forecast: dict[int, Json]
    """The guests in the scenario that has happened."""
    survived: surviving_data.SurvivingData
    reachable: surviving_data.SurvivingData
    home: Homelab | None = None
    """It has the wrong clocks by which copies are dated."""

    @classmethod
    def at_death(
        cls, before: ClusterState, after: ClusterState, writes: Sequence[float], guests: Sequence[Json]
    ) -> Judge:
        return cls(
            before=before,
            writes=writes,
            forecast={guest["vmid"]: guest for guest in guests},
            survived=surviving_data.on_disks(after),
            reachable=surviving_data.within_reach(after),
        )

    def false_forecasts(self, victim: str) -> Iterator[str]:
        """Every storage of a drawn homelab answers, so `unknown` must not hide a copy either."""
        for guest in (
            guest for guest in self.before.guests if guest.node == victim or guest.vmid in self.forecast
        ):
            said = self.forecast.get(guest.vmid, {"volumes": (), "way": ""})
            volumes = {volume["key"]: volume for volume in said["volumes"]}
            for key in places(guest):
                copies = self.reachable.of(guest.vmid, key)
                if key not in volumes:
                    yield f"unmentioned: {guest.vmid}/{key}"
                elif older := volumes[key].get("older_backup"):
                    if self._marks_in(older).isdisjoint(copies + self.survived.of(guest.vmid, key)):
                        yield f"false copy: {older} does not give {guest.vmid}/{key}"
                elif not _is_saved(volumes[key]) and copies:
                    yield f"false loss: {volumes[key]['origin']}, but {self._show(copies[-1])} is left"
                elif _is_saved(volumes[key]) and not copies + self.survived.of(guest.vmid, key):
                    yield f"false copy: nothing is left of {guest.vmid}/{key}"
            if said["way"] == "none" and all(self.reachable.of(guest.vmid, key) for key in places(guest)):
                yield f"false loss: all volumes of {guest.vmid} are left"

    def older_sources(self) -> Iterator[str]:
        """A rescue takes no backup if a replica within reach has newer data of all its volumes."""
        for guest in self.home.guests if self.home else ():
            said = self.forecast.get(guest.vmid, {"way": ""})
            restored = [volume for volume in said.get("volumes", ()) if volume["origin"] == "backup"]
            is_replicated = guest.replica and all(disk.place in ("tank", "local-zfs") for disk in guest.disks)
            if said["way"] == "rescue" and restored and is_replicated and guest.replica != self.home.victim:
                written = self._written_by(restored[0]["data_at"], guest.node)[0]
                if written < self.writes[-2] - guest.replica_age and said["target"] == guest.replica:
                    yield f"older source: {guest.vmid} gets a backup, although its replica is newer"

    def broken_promises(self, state: ClusterState, *, after_rescue: bool = False) -> Iterator[str]:
        """A guest that the forecast does not name has to go on as it was."""
        for old in self.before.guests:
            untouched = [{"key": key, "origin": "shared", "data_at": None} for key in places(old)]
            said = self.forecast.get(old.vmid, {"way": "rescue", "volumes": untouched, "without": ()})
            if said["way"] not in (("rescue",) if after_rescue else PROMISING):
                continue
            guest = _guest(state, old.vmid)
            if guest is None or (old.status == "running" and guest.status != "running"):
                yield f"broken promise: {old.vmid} does not run after the {said['way']}"
                continue
            held = held_by(state, guest)
            behind = {line["key"] for line in said["without"] if after_rescue}
            for volume in (
                volume for volume in said["volumes"] if _is_saved(volume) and volume["key"] not in behind
            ):
                key = volume["key"]
                right = [Mark(old.vmid, key, at) for at in self._written_by(volume["data_at"], old.node)]
                # An unused disk only has to exist.
                found = (
                    surviving_data.on_disks(state).volumes if key.startswith("unused") else {held.get(key)}
                )
                if found.isdisjoint(right):
                    yield f"broken promise: {self._show(right[0])}, but it has {self._show(held.get(key))}"

    def harm(self, state: ClusterState) -> Iterator[str]:
        """Only an older replica may give way, to newer data of the same volume."""
        left = surviving_data.on_disks(state)
        for mark in sorted(self.survived.volumes - left.volumes):
            if not any(volume[:2] == mark[:2] and volume.at > mark.at for volume in left.volumes):
                yield f"harm: the volume with {self._show(mark)} is gone"
        for mark in sorted(self.survived.backups - left.backups):
            yield f"harm: the backup with {self._show(mark)} is gone"

    def losses(self, state: ClusterState) -> Iterator[str]:
        """For an owner who has taken all next steps. The data of a guest that is off does not age."""
        for old in self.before.guests:
            guest = _guest(state, old.vmid)
            ran = old.status == "running"
            held = held_by(state, guest) if guest else {}
            if guest and ran and guest.status != "running":
                yield f"loss despite the steps: {old.vmid} does not run"
            for key in places(old):
                mark = held.get(key)
                if key.startswith("unused"):
                    mark = max(surviving_data.on_disks(state).of(old.vmid, key), default=None)
                if not mark or mark[:2] != (old.vmid, key) or (ran and self.writes[-1] - mark.at > RECENT):
                    yield f"loss despite the steps: {old.vmid}/{key} has {self._show(mark)}"

    def _marks_in(self, backup: str) -> set[Mark | None]:
        found = (
            storage.backup_details[backup]
            for storage in self.before.storages
            if backup in storage.backup_details
        )
        return {mark_in(data) for details in found for data in details["data"].values()}

    def _written_by(self, data_at: str | None, node: str) -> list[float]:
        """Proxmox VE dates a copy in whole seconds. The last write comes after all copies."""
        if data_at is None:
            return [self.writes[-1]]
        at = datetime.fromisoformat(data_at).timestamp()
        if self.home and (true_time := at - self.home.clock_ahead_on(node)) in self.writes:
            at = true_time  # The copies that the owner makes later have the right time.
        earlier = self.writes[:-1]
        last = max((written for written in earlier if written <= at), default=at)
        return [last, *(written for written in earlier if at < written < at + 1)]

    def _show(self, mark: Mark | None) -> str:
        return f"{mark.vmid}/{mark.key} of age {self.writes[-1] - mark.at:.0f} s" if mark else "no data"


def doubles(state: ClusterState, pve: Path) -> Iterator[str]:
    """A guest runs twice if it was taken from a living node, has two configurations, or has a twin."""
    files = Counter(int(file.stem) for file in pve.glob("nodes/*/*/[0-9]*.conf"))
    running = (held_by(state, guest) for guest in state.guests if guest.status == "running")
    users = Counter(vmid for held in running for vmid in {guest.vmid for guest in held.values() if guest})
    for vmid in sorted(
        {*state.left_running, *(vmid for vmid, count in (files | users).items() if count > 1)}
    ):
        yield f"double: {vmid}"


def _guest(state: ClusterState, vmid: int) -> Guest | None:
    """None also if its node is off."""
    online = {name for name, node in state.nodes.items() if node.online}
    return next((guest for guest in state.guests if guest.vmid == vmid and guest.node in online), None)


def _is_saved(volume: Json) -> bool:
    return volume["origin"] not in ("nothing", "unknown")
