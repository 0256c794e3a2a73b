"""Where provd gets shim and GRUB."""

from pathlib import Path

import pytest
import trio
from trio.testing import wait_all_tasks_blocked

from package.baremetal.pxe.ipxe.loader_files import grub, program
from provd.baremetal.images.signed_loaders import SOURCES
from provd.baremetal.pxe.boot_servers import NetworkBoot
from provd.baremetal.pxe.capture import PacketRecorder
from provd.baremetal.pxe.ipxe.boot_files import BootFiles
from provd.baremetal.pxe.ipxe.loaders import Loaders
from provd.baremetal.pxe.neighbours import Neighbours
from provd.baremetal.pxe.shim_finder import ShimFinder
from provd.domain.baremetal.boot_loaders import GRUB, SHIM
from provd.domain.errors import ClusterFailed
from provd.store import images
from provd.store.change_signal import ChangeSignal
from provd.store.database import now, open_store
from provd.store.host_changes import AppState
from provd.store.images import NewImage


@pytest.mark.parametrize(
    ("on_image", "on_node", "problem"),
    [
        ("2.12", None, ""),
        (None, "2.12", ""),
        ("2.06", "2.12", ""),
        (None, None, "neither"),
        (None, "2.06", "2.12 or later"),
        ("2.06", "2.06", "the image pve has GRUB 2.06"),
    ],
)
async def test_finds_shim(tmp_path: Path, on_image: str | None, on_node: str | None, problem: str) -> None:
    """On the default image's ISO, or else on a node. That copy is kept. An old GRUB does not count."""
    image = tmp_path / "pve"
    asked = list[str]()
    image.mkdir()
    if on_image:
        (image / SHIM).write_bytes(program())
        (image / GRUB).write_bytes(grub(on_image))

    async def read_file(path: str) -> bytes:
        asked.append(path)
        if on_node is None:
            raise ClusterFailed("there is no such file")
        return grub(on_node) if "grub" in path else program()

    loaders = Loaders(directory=tmp_path, by_name={}, usual={})
    boot = NetworkBoot(
        address=None,
        loaders=loaders,
        files=BootFiles(loaders),
        neighbours=Neighbours(),
        recorder=PacketRecorder(),
    )
    new = NewImage(
        name="pve",
        product="pve",
        release="9.2-1",
        sha256="a" * 64,
        size=1,
        mode_offset=0,
        prepared_sha256="a" * 64,
    )
    with open_store(tmp_path / "provd.db") as store:
        app_state = AppState(store, ChangeSignal())
        finder = ShimFinder(app_state=app_state, boot=boot, images_dir=tmp_path, read_file=read_file)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(finder.serve)
            await wait_all_tasks_blocked()
            assert boot.shim_problem
            await app_state.change(lambda change: images.add(change.db, new, now()))
            await wait_all_tasks_blocked()
            nursery.cancel_scope.cancel()
    assert problem in boot.shim_problem
    assert boot.loaders.has_shim == (not problem)
    assert boot.files.read(GRUB, base_url="http://192.0.2.5") == (None if problem else grub())
    assert (image / GRUB).exists() == bool(on_image or not problem)
    paths = [path[1:] for _, path in SOURCES.values()]
    assert asked == (paths if on_node else [] if on_image else paths[:1])
