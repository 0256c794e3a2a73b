"""What the guests write. Each volume and bind mount says whose data it has, and from when."""

import re
from pathlib import Path
from typing import NamedTuple

from deploy.lab.cluster.state import ClusterState, Guest
from deploy.lab.cluster.storage import contents, served_data


class Mark(NamedTuple):
    vmid: int
    key: str
    at: float

    def __str__(self) -> str:
        return f"{self.vmid}/{self.key}@{self.at}"


def mark_in(data: str | None) -> Mark | None:
    found = re.fullmatch(r"(\d+)/(\w+)@([\d.]+)", data or "")
    return Mark(int(found[1]), found[2], float(found[3])) if found else None


def places(guest: Guest) -> dict[str, str]:
    """Its volumes and bind mounts by their keys."""
    return {
        key: value.partition(",")[0] for key, value in guest.config.items() if contents.DISK.fullmatch(key)
    }


def file_of(state: ClusterState, node: str, directory: str) -> Path:
    return Path(f"{state.nodes[node].root}{directory}/data")


def held_by(state: ClusterState, guest: Guest) -> dict[str, Mark | None]:
    """What it finds under each key."""

    def read(place: str) -> str | None:
        if not place.startswith("/"):
            return contents.read(state, guest.node, place)
        file = file_of(state, guest.node, place)
        return file.read_text() if file.exists() else None

    return {key: mark_in(read(place)) for key, place in places(guest).items()}


def work(state: ClusterState, at: float) -> None:
    """All guests write new data."""
    with served_data.writing(state):
        for guest in state.guests:
            for key, place in places(guest).items():
                text = str(Mark(guest.vmid, key, at))
                if place.startswith("/"):
                    _write_directory(state, guest.node, place, text)
                else:
                    contents.overwrite(state, contents.ensure(state, guest.node, place), text)


def _write_directory(state: ClusterState, node: str, directory: str, text: str) -> None:
    files = [file_of(state, node, directory)]
    if directory.startswith("/tank/"):
        files.append(pool_of(state, node) / directory.removeprefix("/tank/") / "data")
    for file in files:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)


def pool_of(state: ClusterState, node: str) -> Path:
    """The files of `tank` on its disk, which are there without a system."""
    return Path(str(state.nodes[node].root)).parent / "disks/sda/files"
