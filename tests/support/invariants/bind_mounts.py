"""I1 for the directories that containers mount from their node. No backup holds their files."""

import re
from pathlib import Path


class BindMountRule:
    """A piece of data is the ID of a guest with the bytes of one file. Most labs have none to read."""

    def __init__(self):
        self._mounts = set()
        self._accepted = set()

    def follow(self, state):
        """Remember each directory, because a guest can lose its line, and its node can leave the cluster."""
        for guest in (guest for guest in state.guests if guest.node in state.nodes):
            for key, line in guest.config.items():
                if line.startswith("/") and re.fullmatch(r"mp\d+", key) and state.nodes[guest.node].root:
                    self._mounts.add((guest.vmid, state.nodes[guest.node].root, line.partition(",")[0]))

    def accept_loss(self, *vmids):
        self._accepted |= {data for data in self.files().values() if data[0] in vmids}

    def files(self):
        """Return the piece of data in each file, by the top directory of its disk and its path."""
        return {
            (top, file): (vmid, file.read_bytes())
            for vmid, root, path in self._mounts
            for top, directory in _on_disk(Path(root), Path(path))
            for file in directory.rglob("*")
            if file.is_file()
        }

    def deleted_since(self, before):
        """Object to the files that are gone from a disk which is still there. A disk can also die."""
        now = self.files() if before else {}
        gone = {
            (top, file): data for (top, file), data in before.items() if top.exists() and not file.exists()
        }
        return self._losses(gone, now)

    def erased_with(self, machine, disk):
        tops = [
            machine.directory / "disks" / disk.slot,
            *([machine.root] if machine.holds_system(disk) else []),
        ]
        files = self.files()
        erased = {top.resolve() for top in tops}
        gone = {place: files.pop(place) for place in list(files) if place[0].resolve() in erased}
        return self._losses(gone, files)

    def _losses(self, gone, left):
        return [
            f"I1: {file.relative_to(top)} in a bind mount of guest {data[0]} is gone"
            for (top, file), data in sorted(gone.items())
            if data not in self._accepted and data not in left.values()
        ]


def _on_disk(root, path):
    """Yield the top directory of the disk that has this path of a node, and the directory on it.

    A share, a device and a runtime directory are on no disk of the node.
    """
    if any(map(path.is_relative_to, ("/mnt/pve", "/dev", "/run"))):
        return
    fstab = root / "etc/fstab"
    entries = re.findall(r"(?m)^(?:UUID=)?([^#\s]\S*)\s+(/\S+)", fstab.read_text() if fstab.exists() else "")
    for disk in (name.parent for name in root.parent.glob("disks/*/name")):
        name = (disk / "name").read_text()
        if path.is_relative_to(mount_point := dict(entries).get(name, f"/{name}")):
            yield disk, disk / "files" / path.relative_to(mount_point)
            return
    if not any(path.is_relative_to(mount_point) for _, mount_point in entries):
        yield root, root / path.relative_to("/")
