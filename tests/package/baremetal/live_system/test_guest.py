"""Starts the live system with a real Linux kernel in QEMU, with a web server in the test.

QEMU's user-mode network needs no privileges; the guest reaches this machine's loopback at 10.0.2.2. The
"installer" in the initrd only prints the checksum of its ISO.
"""

import gzip
import os
import shutil
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from hashlib import sha256
from pathlib import Path

import pytest
import trio
from attrs import define, field

from deploy.lab.vm_guest import cpio
from deploy.lab.vm_guest.iso import build_iso
from deploy.lab.vm_guest.kernel_arguments import KERNEL_ARGUMENTS
from deploy.lab.vm_guest.packages import CannotFetch, default_cache
from deploy.lab.vm_guest.qemu import accelerator
from provd.baremetal.images.composite_file import CompositeFile
from provd.baremetal.images.files import ImageFiles
from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL
from provd.baremetal.images.iso import PLACEHOLDER, inspect
from provd.baremetal.images.iso9660 import IsoVolume
from provd.baremetal.images.live_file import live_file, with_dhcp_timeout, with_relay
from provd.baremetal.installer.log import parse_log
from provd.baremetal.installer.reports import parse_live_info
from provd.baremetal.live_system.settings import settings_archive
from provd.baremetal.live_system.system import build_system
from support.debian_packages import live_programs
from support.tiers import needs
from support.timeouts import TIMEOUT

pytestmark = needs("qemu-system-x86_64", "xorriso")

MAC = "52:54:00:12:34:56"
INSTALLER = b"""\
#!/bin/busybox sh
/bin/busybox echo "installer: $0 is process $$"
/bin/busybox echo "installer: ISO $(/bin/busybox sha256sum /proxmox.iso)"
/bin/busybox echo "installer: files" $(/bin/busybox ls /)
/bin/busybox poweroff -f
"""


@define(eq=False)
class Web:
    """A web server with files. It records what is posted."""

    files: dict[str, bytes] = field(factory=dict)
    port: int = 0
    inspection: str = ""
    reports: list[tuple[str, str, str]] = field(factory=list)
    """Path, authorization and text."""

    async def serve(self, stream: trio.SocketStream) -> None:
        async with stream:
            received = b""
            while b"\r\n\r\n" not in received:
                received += await receive(stream)
            head, _, body = received.partition(b"\r\n\r\n")
            method, path = head.decode().split()[:2]
            headers = dict(line.lower().split(": ", 1) for line in head.decode().split("\r\n")[1:])
            if method == "POST":
                while len(body) < int(headers["content-length"]):
                    body += await receive(stream)
                self.reports.append((path, headers["authorization"], body.decode()))
            content = self.files.get(path, b"") if method == "GET" else b"noted\n"
            if path.endswith("/no-answer"):
                content = b"reboot\n"
            if path.endswith("/inspection"):
                self.inspection = self.reports.pop()[2]
                content = b"install /dev/nvme0n1\n"
            await stream.send_all(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(content) + content)


async def receive(stream: trio.SocketStream) -> bytes:
    more = await stream.receive_some()
    assert more, "the client closed the connection"
    return more


@pytest.fixture(scope="module")
def image(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An imported image, with the installer from above."""
    directory = tmp_path_factory.mktemp("image")
    try:
        build_iso(directory / "stand-in.iso", default_cache())
    except CannotFetch as exc:
        pytest.skip(str(exc))
    ImageFiles(directory).prepare(directory / "stand-in.iso", directory, None, lambda done, total: None)
    busybox = (live_programs() / "bin/busybox").read_bytes()
    entries = [cpio.directory("bin"), cpio.file("bin/busybox", busybox, 0o755)]
    initrd = cpio.archive([*entries, cpio.file("init", INSTALLER, 0o755)])
    (directory / INITRD).write_bytes(gzip.compress(initrd))
    return directory


@asynccontextmanager
async def web_server() -> AsyncIterator[Web]:
    async with trio.open_nursery() as nursery:
        web = Web()
        [listener] = await trio.open_tcp_listeners(0, host="127.0.0.1")
        web.port = listener.socket.getsockname()[1]
        nursery.start_soon(trio.serve_listeners, web.serve, [listener])
        yield web
        nursery.cancel_scope.cancel(reason="the test is over")


async def run(image: Path, scratch: Path, web: Web, variables: Mapping[str, object], *devices: str) -> str:
    """Start a machine with the live system, and return its console when it is off or restarts."""
    common = {"mac": MAC, "url": f"http://10.0.2.2:{web.port}/report", "token": "secret"}
    settings = settings_archive(common | variables, {"placeholder": PLACEHOLDER})
    file = live_file(image, build_system(live_programs()), settings)
    return await boot(image, scratch, file, *devices)


async def boot(image: Path, scratch: Path, file: CompositeFile, *devices: str) -> str:
    with (scratch / "live.img").open("wb") as initrd:
        for part in file.parts:
            initrd.write(part if isinstance(part, bytes) else part.path.read_bytes())
    with trio.fail_after(TIMEOUT):
        done = await trio.run_process(
            [
                "qemu-system-x86_64",
                *accelerator(),
                "-m",
                "512",
                "-no-reboot",
                "-nographic",
                "-kernel",
                str(image / KERNEL),
                "-initrd",
                str(scratch / "live.img"),
                "-append",
                f"quiet panic=-1 {' '.join(KERNEL_ARGUMENTS)}",
                "-nic",
                f"user,model=virtio-net-pci,mac={MAC}",
                *devices,
            ],
            capture_stdout=True,
            stdin=b"",
        )
    return "".join(c for c in done.stdout.decode(errors="replace") if c.isprintable() or c == "\n")


def installation(image: Path, web: Web) -> dict[str, object]:
    """The variables for the installation of an ISO with other settings than the prepared one.

    It is only the part with the settings, because the live system does not look into it.
    """
    iso = (image / ISO).read_bytes()
    at = iso.index(PLACEHOLDER)
    around = 1 << 20
    prepared = iso[max(0, at - around) : at + around]
    web.files["/proxmox.iso"] = served = prepared.replace(PLACEHOLDER, b"mode".ljust(len(PLACEHOLDER)))
    return {
        "task": "install",
        "iso": f"http://10.0.2.2:{web.port}/proxmox.iso",
        "size": len(served),
        "sha256": sha256(prepared).hexdigest(),
        "mode_sector": prepared.index(PLACEHOLDER) // len(PLACEHOLDER),
    }


def nvme(scratch: Path, *more: str) -> list[str]:
    """A disk of 64 MiB."""
    disk = scratch / "disk.img"
    disk.write_bytes(bytes(64 << 20))
    drive = f"if=none,id=disk,format=raw,file={disk}"
    return ["-drive", drive, "-device", ",".join(["nvme,serial=PROVD-DISK,drive=disk", *more])]


async def test_a_machine_that_passes_its_tests(image: Path, tmp_path: Path) -> None:
    """It downloads the ISO and starts the installer without a restart. The installer is the first process
    again, and finds nothing of the live system."""
    async with web_server() as web:
        variables = installation(image, web) | {"task": "test", "seconds": 5}
        console = await run(image, tmp_path, web, variables, *nvme(tmp_path))
    print(console)
    assert "the installer keeps its own DHCP timeout" in console
    assert "installer: /init is process 1" in console
    assert f"installer: ISO {sha256(web.files['/proxmox.iso']).hexdigest()}" in console
    assert "installer: files bin dev init proxmox.iso root" in console
    assert {(path, secret) for path, secret, _ in web.reports} == {("/report/progress", "bearer secret")}
    info = parse_live_info(web.inspection.encode())
    assert [(disk.serial, disk.size, disk.disk.blank) for disk in info.disks] == [
        ("PROVD-DISK", 64 << 20, True)
    ]
    assert [str(link.mac) for link in info.connected] == [MAC]
    assert 400 < info.memory_mib < 512
    texts = [text for _, _, text in web.reports]
    assert texts[0] == "testing the disk /dev/nvme0n1"
    assert texts[1].startswith("testing ")
    assert texts[2:] == ["memory and disks passed their tests"]


async def test_a_disk_that_is_failing(image: Path, tmp_path: Path) -> None:
    """Its health information says so. The installer does not start."""
    async with web_server() as web:
        variables = installation(image, web) | {"task": "test", "seconds": 5}
        console = await run(image, tmp_path, web, variables, *nvme(tmp_path, "smart_critical_warning=4"))
    print(console)
    assert "installer:" not in console
    path, _, text = web.reports[-1]
    assert path == "/report/failed"
    assert text.startswith("/dev/nvme0n1 is failing: ")
    assert "FAILED" in text


SWITCHING_INIT = b"""\
#!/bin/busybox sh
/bin/busybox --install -s /bin
new=/mnt/.installer-mp
mkdir -p /etc /proc $new
mount -t proc proc /proc
for module in /modules/*; do insmod $module; done
mount -t tmpfs tmpfs $new
cp -a /bin /stage $new
mkdir -p $new/etc/dhcp
printf 'timeout 10;' >$new/etc/dhcp/dhclient.conf
touch /etc/hostid
    cp /etc/hostid /mnt/.installer-mp/etc/
exec switch_root $new /stage
"""
FAILING_STAGE = b"""\
#!/bin/sh
echo dhclient.conf: $(tr '\\n' '|' </etc/dhcp/dhclient.conf)
mkdir -p /tmp /proc /run/proxmox-installer
mount -t proc proc /proc
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
echo '{"disks": {}}' >/run/proxmox-installer/run-env-udev.json
until ls /proc/*/root/tmp/installer-disks.errors 2>&-; do sleep 1; done
cat >/proxmox-auto-installer <<'END'
#!/bin/sh
echo 'INFO: Starting auto installer'
until grep -qs Starting /proc/*/root/tmp/sent; do sleep 1; done
echo 'ERROR: Installation failed: no reply from /?token=abc'
END
chmod +x /proxmox-auto-installer
/proxmox-auto-installer >/tmp/auto_installer.log
kill -TERM -1
until grep -qs exited /proc/*/root/tmp/sent; do sleep 1; done
poweroff -f
"""


async def test_the_relay_outlives_the_initrd_and_sigterm(image: Path, tmp_path: Path) -> None:
    """In a direct boot, with an installer that switches its root and fails as the real one does.

    That installer starts with the longer DHCP timeout.
    """
    with (image / ISO).open("rb") as iso:
        volume = IsoVolume(iso)
        original = b"".join(volume.pieces(inspect(iso).initrd))
    scripts = [cpio.file("init", SWITCHING_INIT, 0o755), cpio.file("stage", FAILING_STAGE, 0o755)]
    initrd = CompositeFile((original, gzip.compress(cpio.archive(scripts))), "")
    async with web_server() as web:
        settings = settings_archive({"url": f"http://10.0.2.2:{web.port}", "token": "secret"}, {})
        console = await boot(image, tmp_path, with_relay(initrd, build_system(live_programs()), settings))
    print(console)
    assert "dhclient.conf: timeout 10;|timeout 120;|retry 10;|" in console
    reports = {path: text for path, _, text in web.reports}
    assert reports["/installer-disks"] == '{"network_entries": [], "disks": {}}\n'
    assert parse_log(reports["/installer-log"]).error == "no reply from /?token=[removed]"


async def test_the_installer_gets_the_longer_dhcp_timeout_without_the_relay(image, tmp_path):
    stage = b"#!/bin/sh\necho process $$ has $(cat /etc/dhcp/dhclient.conf)\npoweroff -f\n"
    entries = [
        *(cpio.link(f"bin/{name}", "busybox") for name in ("sh", "mkdir", "mount")),
        cpio.file("init", SWITCHING_INIT, 0o755),
        cpio.file("stage", stage, 0o755),
    ]
    initrd = CompositeFile(((image / INITRD).read_bytes(), gzip.compress(cpio.archive(entries))), "")
    console = await boot(image, tmp_path, with_dhcp_timeout(initrd))
    assert "process 1 has timeout 10; timeout 120; retry 10;" in console


WRITING_INSTALLER = b"""\
#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t devtmpfs dev /dev
ls /dev/nvme0n1 && echo written | dd of=/dev/nvme0n1 conv=fsync
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
while :; do sleep 60; done
"""


async def test_a_rehearsal_protects_the_disks_and_reboots_from_the_installer(image, tmp_path):
    own = shutil.copytree(image, tmp_path / "image", copy_function=os.symlink)
    (own / INITRD).unlink()
    busybox = (live_programs() / "bin/busybox").read_bytes()
    entries = [cpio.directory("bin"), cpio.file("bin/busybox", busybox, 0o755)]
    (own / INITRD).write_bytes(
        gzip.compress(cpio.archive([*entries, cpio.file("init", WRITING_INSTALLER, 0o755)]))
    )
    async with web_server() as web:
        variables = installation(own, web) | {"rehearsal": "yes", "comes_back": "yes"}
        console = await run(own, tmp_path, web, variables, *nvme(tmp_path))
    assert "Operation not permitted" in console
    assert not any((tmp_path / "disk.img").read_bytes()[:512])
    assert parse_live_info(web.inspection.encode()).read_only
    assert web.reports[-1][0] == "/report/no-answer"
