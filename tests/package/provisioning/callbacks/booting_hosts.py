"""A daemon with the lab's image, and the requests of a machine that boots from it."""

import re
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from attrs import evolve, frozen

from deploy.lab.installer_image import write_installer_iso, write_programs
from package.provisioning.callbacks.installer_calls import MAC, posted
from provd.baremetal.images.composite_file import CompositeFile
from provd.domain.hosts import Host, HostOptions
from provd.domain.operations import Operation
from provd.domain.provisioning.boot_mode import BootChoice
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.rebuild.start import RebuildRequest
from provd.wiring import open_parts
from support.example_config import example_config

SERVER_TYPES = """
server_types:
  nuc: {display_name: NUC, boot_disk: /dev/nvme0n1, hostname_prefix: nuc}
  bare: {display_name: Bare, boot_disk: system disk, hostname_prefix: bare, boot_mode: original}
"""
ADDRESS = "192.0.2.9"
NEW_IPXE = "iPXE/1.21.1+git20250501.dad20602+dfsg-1"
ORIGINAL = {"boot_mode": BootChoice.ORIGINAL, "disks": ("SYSTEM123",)}


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    """With an image `lab` that has the live system, and without a cluster."""
    write_programs(tmp_path / "programs")
    environ = {"PROVD_LIVE_PROGRAMS": str(tmp_path / "programs")}
    write_installer_iso(tmp_path / "lab.iso")
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    proxmox = evolve(config.proxmox, installer_url="", existing_node=None)
    async with open_parts(evolve(config, proxmox=proxmox), environ) as parts:
        await parts.baremetal.image_jobs.library.import_iso(tmp_path / "lab.iso", by="a test", name="lab")
        yield parts


async def register(parts: Parts, server_type: str = "nuc", **options: object) -> Host:
    wanted = HostDefinition(mac=MAC, server_type=server_type, hostname="pve4", options=HostOptions(**options))
    return await parts.provisioning.registry.register(wanted, "a test")


async def plan(parts: Parts, host: Host, **request: object) -> dict:
    """The checks of a rebuild by name."""
    report, _ = await parts.provisioning.rebuild_starter.check(host.id, RebuildRequest(**request))
    return {check.name: check for check in report.checks}


@frozen
class Boot:
    """What a machine can request during an operation."""

    parts: Parts
    operation: Operation

    @classmethod
    async def of_rebuild(cls, parts: Parts, host: Host) -> Boot:
        starter = parts.provisioning.rebuild_starter
        return cls(parts, await starter.start(host.id, RebuildRequest(force=host.hostname), "a test"))

    @property
    def token(self) -> str:
        return self.parts.baremetal.installer_access.base_url(self.operation).rpartition("/")[2]

    async def script(self, loader: str = NEW_IPXE) -> str:
        scripts = self.parts.provisioning.callbacks.boot_scripts
        if loader == "grub":
            return await scripts.grub_script(str(MAC), ADDRESS)
        return await scripts.script(str(MAC), ADDRESS, loader)

    async def initrds(self, loader: str = NEW_IPXE) -> list[str]:
        """The names of the files that the boot script loads beside the kernel."""
        return re.findall(r"/(\w+\.(?:img|iso))\b", await self.script(loader))

    def download(self, name: str) -> CompositeFile | None:
        served = self.parts.baremetal.installer_access.find(self.token, name)
        return served and served.file

    async def report(self, kind: str) -> None:
        token = self.parts.baremetal.installer_access.live_token(self.operation.id)
        reports = self.parts.provisioning.callbacks.live_reports
        await reports.report(self.operation.host_id, token, kind, b"text", ADDRESS)

    async def answer(self) -> str:
        bearer = f"Bearer provd:{self.token.rpartition('-')[0]}"
        requests = self.parts.provisioning.callbacks.installer_requests
        return (await requests.answer(posted(MAC), ADDRESS, bearer)).decode()

    async def cancel(self) -> None:
        await self.parts.operations.cancel(self.operation.id, "a test")
