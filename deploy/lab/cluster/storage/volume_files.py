"""The files that `pvesm path` names. A volume has one from then on, through which its data can be changed."""

import shutil
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote, unquote

from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.cluster.state import ClusterState


def expose(directory: Path, state: ClusterState, key: str) -> Path:
    """A subvolume is a directory, and has its data in the file `data`."""
    file = directory / quote(key, safe="") / "data"
    if ":backup/" in key:  # Its contents are only in the state.
        file.parent.mkdir(parents=True, exist_ok=True)
        (file := file.with_name("archive")).touch()
    elif key in state.volumes:
        file.parent.mkdir(parents=True, exist_ok=True)
        replace_file(file, state.volumes[key].data.encode())
    return file.parent if "subvol-" in key else file


def follow(directory: Path, state: ClusterState) -> None:
    for file in directory.glob("*/data"):
        if volume := state.volumes.get(unquote(file.parent.name)):
            with suppress(FileNotFoundError):
                volume.data = file.read_text()


def update(directory: Path, state: ClusterState) -> None:
    for file in directory.glob("*/data"):
        if (volume := state.volumes.get(unquote(file.parent.name))) is None:
            shutil.rmtree(file.parent)
        elif volume.data != file.read_text():
            replace_file(file, volume.data.encode())
