"""Finds shim and GRUB for Secure Boot: on the default image's ISO, otherwise on a cluster node."""

import logging
import math
from collections.abc import Awaitable, Callable
from pathlib import Path

import trio
from attrs import frozen

from provd.baremetal.images.signed_loaders import SOURCES
from provd.baremetal.pxe.boot_servers import NetworkBoot
from provd.baremetal.pxe.grub.version import grub_problem
from provd.domain.baremetal.boot_loaders import GRUB
from provd.domain.errors import ClusterFailed
from provd.store import images
from provd.store.host_changes import AppState

log = logging.getLogger("provd.netboot")

RETRY_SECONDS = 3600.0
COPY_SECONDS = 60.0

ReadFile = Callable[[str], Awaitable[bytes]]
"""Reads a file of any cluster node. Raises `ClusterFailed`."""


@frozen(kw_only=True)
class ShimFinder:
    app_state: AppState
    boot: NetworkBoot
    images_dir: Path
    read_file: ReadFile

    async def serve(self) -> None:
        """Keep the boot servers supplied with shim and GRUB of the default image, until cancelled.

        If provd has none, it tries to copy them from a cluster node, at most once an hour for an image.
        """
        used = ""
        retry_at = 0.0
        while True:
            changed = self.app_state.change_signal.next()
            image = self.app_state.store.read(images.default)
            if image is not None and image.name != used:
                used = image.name
                retry_at = 0.0
                self.boot.use_signed_loaders(self.images_dir / used)
            if used and self.boot.shim_problem and trio.current_time() >= retry_at:
                retry_at = trio.current_time() + await self._copy_from_node(self.images_dir / used)
                self.boot.use_signed_loaders(self.images_dir / used)
            await changed.wait()

    async def _copy_from_node(self, image: Path) -> float:
        """Copy shim and GRUB from a cluster node into the directory of an image. A failure is only logged.

        Returns the seconds until another attempt is worthwhile.
        """
        try:
            with trio.fail_after(COPY_SECONDS):
                loaders = {name: await self.read_file(path[1:]) for name, (_, path) in SOURCES.items()}
            if problem := grub_problem(loaders[GRUB]):
                log.info("no shim and GRUB for Secure Boot from a cluster node: it has %s", problem)
                return math.inf
            for name, content in loaders.items():
                (image / name).write_bytes(content)
        except (ClusterFailed, OSError, trio.TooSlowError) as exc:
            log.info("no shim and GRUB for Secure Boot from a cluster node: %s", str(exc) or "too slow")
        else:
            log.info("copied shim and GRUB for Secure Boot from a cluster node")
        return RETRY_SECONDS
