"""A virtual lab with provd and an image for these tests. Skips them if requirements are missing."""

import os
import shutil
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
import trio

from deploy.lab.homelab import free_port
from deploy.lab.vm_guest.packages import NEWER_DEBIAN, CannotFetch, default_cache, newer_ipxe
from deploy.lab.vm_lab.daemon import Json
from deploy.lab.vm_lab.failures import raise_first_failure
from deploy.lab.vm_lab.iso.machine import OVMF_CODE
from deploy.lab.vm_lab.machine import AAVMF
from deploy.lab.vm_lab.vm_lab import VmLab, open_vm_lab

TOKEN = "provd_" + "f" * 43
TIMEOUT = 40 * 60.0
"""Seconds for two rebuilds in software emulation, with other tests beside them."""


def missing() -> list[str]:
    """The missing requirements of this machine."""
    programs = (
        "ip",
        "qemu-system-x86_64",
        "qemu-system-aarch64",
        "qemu-img",
        "dnsmasq",
        "xorriso",
        "sshd",
        "mkfs.ext4",
        "openssl",
        "efibootmgr",
    )
    path = f"{os.environ['PATH']}:/usr/sbin:/sbin"
    lacks = [program for program in programs if shutil.which(program, path=path) is None]
    files = [*AAVMF, OVMF_CODE]
    return (
        lacks + [str(file) for file in files if not file.exists()] + (["root"] if os.geteuid() != 0 else [])
    )


needs_rack = pytest.mark.skipif(bool(missing()), reason=f"missing: {', '.join(missing())}")


@asynccontextmanager
async def running(
    directory: Path,
    configure: Callable[[Json], None] = lambda _: None,
    *,
    clustered: bool = True,
    expected_failure: str | None = None,
    signed_from: str = NEWER_DEBIAN,
) -> AsyncIterator[VmLab]:
    """A lab with provd and an image. If a test fails, pytest shows all logs.

    The test fails as soon as a machine or an operation does, unless the message has `expected_failure`.
    """
    with trio.fail_after(TIMEOUT):
        async with open_vm_lab(
            directory, port=free_port(), token=TOKEN, configure=configure, clustered=clustered
        ) as vm_lab:
            try:
                await vm_lab.import_stand_in(signed_from)
                await vm_lab.start_provd()
                async with trio.open_nursery() as nursery:
                    nursery.start_soon(raise_first_failure, vm_lab, expected_failure)
                    yield vm_lab
                    nursery.cancel_scope.cancel(reason="the test is over")
            finally:
                print(vm_lab.log.read_text()[-20_000:] if vm_lab.log.exists() else "provd was not started")
                for machine in vm_lab.machines:
                    print(f"--- {machine.name}\n{machine.console[-12_000:]}")


def with_newer_ipxe(document: Json) -> None:
    """Debian 13's iPXE on any Debian, with autoexec.ipxe, separate initrds on UEFI, and arm64."""
    try:
        document["pxe"]["loader_dir"] = str(newer_ipxe(default_cache()))
    except CannotFetch as exc:
        pytest.skip(str(exc))


async def messages(vm_lab: VmLab, host: Json) -> list[str]:
    """The host's activity, oldest first."""
    return [line["message"] for line in await vm_lab.activity(host)]
