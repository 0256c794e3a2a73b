"""Where provd gets shim and GRUB."""

from pathlib import Path

import pytest
import trio
from trio.testing import wait_all_tasks_blocked

from baremetal.pxe.ipxe.test_loaders import program
from provd.baremetal.images.signed_loaders import GRUB, SHIM, SOURCES
from provd.baremetal.pxe.boot_servers import NetworkBoot
from provd.baremetal.pxe.capture import PacketRecorder
from provd.baremetal.pxe.ipxe.boot_files import BootFiles
from provd.baremetal.pxe.ipxe.loaders import Loaders
from provd.baremetal.pxe.neighbours import Neighbours
from provd.baremetal.pxe.shim_finder import ShimFinder
from provd.domain.errors import ClusterFailed
from provd.store import images
from provd.store.change_signal import ChangeSignal
from provd.store.database import now, open_store
from provd.store.host_changes import Fleet
from provd.store.images import NewImage


@pytest.mark.parametrize("source", ["image", "member", "nowhere"])
async def test_finds_shim(tmp_path: Path, source: str) -> None:
    """On the default image's ISO, or else on a cluster member. That copy is kept."""
    image, asked = tmp_path / "pve", list[str]()
    image.mkdir()
    if source == "image":
        for name in (SHIM, GRUB):
            (image / name).write_bytes(program())

    async def read_file(path: str) -> bytes:
        asked.append(path)
        if source == "nowhere":
            raise ClusterFailed("there is no such file")
        return program()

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
        fleet = Fleet(store, ChangeSignal())
        finder = ShimFinder(fleet=fleet, boot=boot, images_dir=tmp_path, read_file=read_file)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(finder.serve)
            await wait_all_tasks_blocked()
            assert not boot.has_shim
            await fleet.change(lambda change: images.add(change.db, new, now()))
            await wait_all_tasks_blocked()
            nursery.cancel_scope.cancel()
    assert boot.has_shim == (source != "nowhere")
    assert (boot.files.read(SHIM, base_url="http://192.0.2.5") is not None) == boot.has_shim
    assert (image / GRUB).exists() == boot.has_shim
    expected = {"image": [], "member": [path[1:] for _, path in SOURCES.values()]}
    assert asked == expected.get(source, [next(iter(SOURCES.values()))[1][1:]])
