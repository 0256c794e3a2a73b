"""Booting a program from the library once, and what it must never interfere with."""

from collections.abc import AsyncIterator
from datetime import timedelta
from pathlib import Path
from unittest.mock import AsyncMock
from urllib.parse import urlsplit

import pytest

from provd.baremetal.images.tool_access import ServedFiles
from provd.baremetal.pxe.boot_once import BY_HAND, ToolStarter
from provd.domain.baremetal.power import PowerAction, PowerFailed
from provd.domain.errors import Conflict, Invalid, NotFound
from provd.domain.hosts import Host, Mac
from provd.domain.operations import Kind
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.store.database import now, timestamp
from provd.wiring import open_parts
from support.example_config import example_config

MAC = Mac("02:00:00:00:00:01")
KERNEL = bytes(0x202) + b"HdrS" + b"a memory test"
INITRD = b"070701 an initrd"
SERVER_TYPES = """
server_types:
  nuc: {display_name: NUC, boot_disk: /dev/nvme0n1, management_nic: enp2s0, hostname_prefix: nuc}
"""


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    async with open_parts(example_config(tmp_path, server_types=SERVER_TYPES), {}) as parts:
        tools = parts.baremetal.image_jobs.library.tools.directory
        tools.mkdir(parents=True)
        (tools / "memtest").write_bytes(KERNEL)
        (tools / "rescue.img").write_bytes(INITRD)
        (tools / "notes.txt").write_bytes(b"not a tool")
        yield parts


@pytest.fixture
async def host(parts: Parts) -> Host:
    return await parts.provisioning.registry.register(HostDefinition(mac=MAC, server_type="nuc"), "a test")


async def boot(parts: Parts) -> str:
    """The boot script that the host gets."""
    return await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)


async def set_memtest(
    parts: Parts, host: Host, *, program: str = "memtest", initrd: str | None = None
) -> None:
    await parts.baremetal.tool_starter.set(
        host.id, program, initrd=initrd, arguments="nosmp", minutes=60, by="a test"
    )


def download(parts: Parts, script: str, name: str) -> bytes | None:
    """A file from the URL in a boot script."""
    [base] = [line.split()[2] for line in script.splitlines() if line.startswith("set base")]
    files = ServedFiles(
        parts.baremetal.installer_access,
        parts.baremetal.tool_starter.tool_access,
        parts.baremetal.image_samples,
    )
    served = files.find(urlsplit(base).path.strip("/"), name)
    if served is None:
        return None
    [part] = served.file.parts
    assert not isinstance(part, bytes)
    return part.path.read_bytes()


async def test_boots_a_tool_once(parts: Parts, host: Host) -> None:
    """Then the local disk again. The files stay available while the machine loads them."""
    await set_memtest(parts, host, initrd="rescue.img")
    script = await boot(parts)
    assert "kernel ${base}/program initrd=initrd nosmp ||" in script
    assert "kernel" not in await boot(parts)
    assert download(parts, script, "program") == KERNEL
    assert download(parts, script, "initrd") == INITRD
    assert download(parts, script, "notes.txt") is None
    await set_memtest(parts, host)
    assert download(parts, script, "program") is None


async def test_a_rebuild_replaces_it(parts: Parts, host: Host) -> None:
    """Also when the rebuild has ended, and nothing can be set while it runs."""
    await set_memtest(parts, host)
    operation = await parts.operations.start(host.id, Kind.REBUILD, "a test")
    assert "proxmox-start-auto-installer" in await boot(parts)
    with pytest.raises(Conflict, match="busy"):
        await set_memtest(parts, host)
    await parts.operations.cancel(operation.id, "a test")
    assert "kernel" not in await boot(parts)


async def test_it_expires(parts: Parts, host: Host) -> None:
    """Also if the clock was set back since."""
    for change in (timedelta(hours=-2), timedelta(hours=2)):
        await set_memtest(parts, host)
        at = now() + change
        until = at + timedelta(hours=1)
        times = (timestamp(at), timestamp(until))
        await parts.store.write(
            lambda db, times=times: db.execute("UPDATE boot_once SET set_at = ?, until = ?", times)
        )
        assert parts.baremetal.tool_starter.find(host.id) is None
        assert "kernel" not in await boot(parts)


async def test_can_be_cancelled(parts: Parts, host: Host) -> None:
    """Until then, its files cannot be removed."""
    await set_memtest(parts, host)
    with pytest.raises(Conflict, match="Cancel that first"):
        await parts.baremetal.image_jobs.library.remove_tool("memtest", "a test")
    await parts.baremetal.tool_starter.cancel(host.id, "a test")
    assert "kernel" not in await boot(parts)
    with pytest.raises(NotFound):
        await parts.baremetal.tool_starter.cancel(host.id, "a test")
    await parts.baremetal.image_jobs.library.remove_tool("memtest", "a test")
    with pytest.raises(NotFound):
        await set_memtest(parts, host)


@pytest.mark.parametrize(
    ("program", "initrd", "error"),
    [
        ("rescue.img", None, Invalid),
        ("memtest", "memtest", Invalid),
        ("notes.txt", None, NotFound),
        ("../provd.db", None, NotFound),
    ],
)
async def test_refuses_other_files(
    parts: Parts, host: Host, program: str, initrd: str | None, error: type[Exception]
) -> None:
    with pytest.raises(error):
        await set_memtest(parts, host, program=program, initrd=initrd)


@pytest.mark.parametrize(
    ("replies", "message"),
    [
        (["PXE boot is selected", "Switched on"], "Switched on"),
        ([PowerFailed("no boot order"), "Switched on"], "Switched on"),
        (["PXE boot is selected", PowerFailed("no answer")], f"no answer. Action needed: {BY_HAND}"),
    ],
)
async def test_switching_on_for_a_tool_never_resets_the_machine(replies, message):
    power = AsyncMock()
    power.act.side_effect = replies
    assert message in await ToolStarter(None, None, power).switch_on(1, "a test")
    assert [call.args[1] for call in power.act.await_args_list] == [PowerAction.NETWORK_BOOT, PowerAction.ON]
