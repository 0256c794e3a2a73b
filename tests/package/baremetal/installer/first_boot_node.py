"""A new system that runs the first-boot script, and the provd that it calls."""

import os
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from shutil import which
from subprocess import STDOUT

import pytest
import trio
from attrs import define, field

from provd.baremetal.installer.first_boot import build_first_boot_script
from provd.domain.text.secrets import Secret
from support.timeouts import TIMEOUT

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIYPXYoVsJrVMtWFkxX0HzOaUO2f0yzmYSmBEbpDrmaN provd-operation-7"
HOST_KEYS = {
    "ed25519": "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIYPXYoVsJrVMtWFkxX0HzOaUO2f0yzmYSmBEbpDrmaM",
    "rsa": "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAAQE=",
}
UUID = "9f1c2b00-5d3a-4c86-9be1-1c697aaabbcc"
TOKEN = Secret("s3cret-token_0123456789.~")
EXPIRES = datetime(2026, 1, 31, 22, 5, tzinfo=UTC)
STORED = "var/lib/proxmox-first-boot/proxmox-first-boot"
INTERFACES = """\
auto lo
iface lo inet loopback

iface eno1 inet manual

auto vmbr0
iface vmbr0 inet static
\taddress 192.0.2.21/24
\tgateway 192.0.2.1
\tbridge-ports eno1

iface vmbr1 inet static
\taddress 198.51.100.1/24
"""
FILES = {
    "etc/network/interfaces": INTERFACES,
    "etc/hostname": "nuc1\n",
    "etc/default/grub": 'GRUB_CMDLINE_LINUX_DEFAULT="quiet"\nGRUB_CMDLINE_LINUX=""\n',
    "etc/default/grub.d/installer.cfg": 'GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX initrd=initrd.magic"\n',
    "etc/kernel/cmdline": "root=ZFS=rpool/ROOT/pve-1 boot=zfs initrd=initrd.magic\n",
    "etc/kernel/proxmox-boot-uuids": "1234-ABCD\n",
    "etc/ssh/ssh_host_ed25519_key.pub": f"{HOST_KEYS['ed25519']} root@nuc1\n",
    "etc/ssh/ssh_host_rsa_key.pub": HOST_KEYS["rsa"],
    "proc/cpuinfo": "vendor_id\t: AuthenticAMD\n",
    "proc/meminfo": "MemTotal:       16316412 kB\nMemFree:  1 kB\n",
    "proc/cmdline": "BOOT_IMAGE=/vmlinuz root=/dev/mapper/pve-root ro quiet\n",
    "sys/class/dmi/id/product_uuid": f"{UUID}\n",
    "sys/class/dmi/id/bios_version": "ANRPL357.0031.2023.1012.1141\n",
    "sys/class/dmi/id/bios_date": "10/12/2023\n",
    "sys/class/net/eno1/address": "1c:69:7a:aa:bb:cc\n",
}
PROGRAMS = ("update-grub", "proxmox-boot-tool", "systemd-run")


@define
class Request:
    head: str
    body: bytes


@define(eq=False)
class Home:
    """Answers requests with the scripted statuses; the last one for ever."""

    statuses: list[int]
    requests: list[Request] = field(factory=list)
    url: str = ""

    async def answer(self, stream: trio.SocketStream) -> None:
        async with stream:
            data = b""
            while b"\r\n\r\n" not in data:
                data += await stream.receive_some()
            head, _, body = data.partition(b"\r\n\r\n")
            length = next(
                int(line[15:]) for line in head.lower().split(b"\r\n") if line.startswith(b"content-length:")
            )
            while len(body) < length:
                body += await stream.receive_some()
            self.requests.append(Request(head.decode(), body))
            status = self.statuses.pop(0) if len(self.statuses) > 1 else self.statuses[0]
            await stream.send_all(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % status)


@pytest.fixture
async def home(nursery: trio.Nursery) -> Home:
    home = Home([200])
    listeners = await nursery.start(partial(trio.serve_tcp, home.answer, 0, host="127.0.0.1"))
    home.url = f"http://127.0.0.1:{listeners[0].socket.getsockname()[1]}/api/hosts/1/phone-home"
    return home


@define(eq=False)
class Node:
    """A directory that plays a fresh system. `sleep`, `curl` and `wget` write down how they were called."""

    root: Path
    tools: Path
    path: str = os.environ["PATH"]

    def write(self, name: str, text: str, mode: int = 0o644) -> Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(mode)
        return path

    def install(self, url: str, **more) -> None:
        script = build_first_boot_script(
            phone_home_url=url,
            token=TOKEN,
            public_key_line=KEY,
            key_expires=EXPIRES,
            hostname="nuc1",
            **more,
        )
        self.write(STORED, script.decode(), 0o700)

    def set_clock(self, time: datetime) -> None:
        (date := self.tools / "date").write_text(
            f'#!/bin/sh\n[ "$*" != +%s ] || exec echo {time.timestamp():.0f}\nexec {which("date")} "$@"\n'
        )
        date.chmod(0o755)

    async def boot(self, shell: str = "sh") -> str:
        """Run the installed script; return what it said."""
        with trio.fail_after(TIMEOUT):
            done = await trio.run_process(
                [shell, self.root / STORED, "multi-user"],
                env={
                    "PROVD_ROOT": str(self.root),
                    "PATH": f"{self.tools}:{self.path}",
                    "LANG": "C.UTF-8",
                },
                capture_stdout=True,
                stderr=STDOUT,
                check=False,
                cwd="/",
            )
        assert done.returncode == 0
        return done.stdout.decode()

    def read(self, name: str) -> str:
        return (self.root / name).read_text()

    def calls(self) -> list[str]:
        """What was asked of the system's programs, in order."""
        log = self.root / "calls"
        return log.read_text().splitlines() if log.exists() else []

    def noted(self, tool: str) -> list[str]:
        log = self.tools / f"{tool}.log"
        return log.read_text().splitlines() if log.exists() else []

    def uninstall(self, tool: str) -> None:
        """The shell no longer finds the program, but all others."""
        everything = self.tools.with_name("path")
        everything.mkdir()
        found = {
            name: f"{directory}/{name}"
            for directory in reversed(self.path.split(":"))
            if os.path.isdir(directory)
            for name in os.listdir(directory)
        }
        for name in found.keys() - {tool}:
            (everything / name).symlink_to(found[name])
        (self.tools / tool).unlink()
        self.path = str(everything)

    def files(self) -> dict[str, tuple[int, bytes]]:
        """Everything under the root but the log, with modes."""
        return {
            str(path.relative_to(self.root)): (path.stat().st_mode, path.read_bytes())
            for path in sorted(self.root.rglob("*"))
            if path.is_file() and path.name != "calls"
        }


@pytest.fixture
def node(tmp_path: Path) -> Node:
    node = Node(tmp_path / "root", tmp_path / "tools")
    for name, text in FILES.items():
        node.write(name, text)
    for name in PROGRAMS:
        node.write(f"usr/sbin/{name}", f'#!/bin/sh\necho "{name} $*" >>"$PROVD_ROOT/calls"\n', 0o755)
    node.tools.mkdir()
    for name, then in (("sleep", ":"), *((name, f'exec {which(name)} "$@"') for name in ("curl", "wget"))):
        tool = node.tools / name
        tool.write_text(f'#!/bin/sh\necho "$*" >>"$0.log"\n{then}\n')
        tool.chmod(0o755)
    node.set_clock(EXPIRES - timedelta(days=1))
    return node
