"""I1: no data is destroyed that exists nowhere else, unless the owner has confirmed its loss."""

import json
from collections import defaultdict

from deploy.lab.cluster.storage import contents
from support.invariants.bind_mounts import BindMountRule


class DataRule:
    """A piece of data is the ID of a guest with the text in one of its volumes."""

    def __init__(self):
        self._places = {}
        self._accepted = set()
        self.bind_mounts = BindMountRule()

    def accept_loss(self, *vmids):
        """The owner confirms the loss of the data that these guests have now."""
        self._accepted |= {data for data in self._places if data[0] in vmids}
        self.bind_mounts.accept_loss(*vmids)

    def accept_loss_on(self, node, vmid):
        """The owner accepts the loss of the data that this guest has only on this node."""
        for data, places in self._places.items():
            if data[0] == vmid and all(place.startswith(f"{node} ") for place in places):
                self._accepted.add(data)

    def losses(self, state, cause):
        self.bind_mounts.follow(state)
        before = self._places
        self._places = _places(state)
        for data in sorted(before.keys() - self._places.keys() - self._accepted) if cause else ():
            is_in_backup = any(":backup/" in place for place in before[data])
            if is_in_backup or _successors(state, data).isdisjoint(self._places):
                yield f"I1: {data[1]!r} of guest {data[0]} is gone from {', '.join(before[data])}"


def _places(state):
    """Return the volumes and backups that hold each piece of data, also inside a server that is off."""
    volumes = [(key, volume.data) for key, volume in state.volumes.items()]
    backups = [backup for storage in state.storages for backup in storage.backup_details.items()]
    for storage in (storage for storage in state.storages if storage.kept_in):
        # A backup of a server inside that server dies with its disk.
        other_volumes = [(key, text) for key, text in volumes if f" {storage.storage}:" not in key]
        other_backups = [backup for backup in backups if backup[0] not in storage.backup_details]
        existing = {text for _, text in other_volumes}
        existing |= {text for _, details in other_backups for text in details.get("data", {}).values()}
        if storage.shown not in existing:
            volumes = other_volumes
            backups = other_backups
        for served in (json.loads(storage.earlier[text]) for text in existing & storage.earlier.keys()):
            volumes += [(key, volume["data"]) for key, volume in served["volumes"].items()]
            backups += served["details"].items()
    places = defaultdict(list)
    for key, text in volumes:
        if text and "-cloudinit" not in key and (vmid := contents.owner_of(key)):
            places[vmid, text].append(key.strip())
    for name, details in backups:
        for text in filter(None, details.get("data", {}).values()):
            places[contents.guest_in(name), text].append(name)
    return places


def _successors(state, data):
    """Return what the guest itself has written over this data since. An older replica may give way to it."""
    found = {data}
    for vmid, old, new in state.writes:
        if (vmid, old) in found:
            found.add((vmid, new))
    return found
