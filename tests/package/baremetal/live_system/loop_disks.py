"""A machine with loop devices for the live system's tasks, and the provd that it reports to."""

import json
import os
import shutil
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from attrs import define, field

from provd.baremetal.live_system.system import scripts
from support.debian_packages import live_programs
from support.timeouts import TIMEOUT

MIB = 1 << 20
SIZE = 9 * MIB + 4096
"""No multiple of a sample or of 1 MiB."""

pytestmark = pytest.mark.skipif(
    os.geteuid() != 0 or shutil.which("losetup") is None or not Path("/dev/loop-control").exists(),
    reason="needs root and loop devices",
)


@define
class Provd:
    """Answers the reports of the machine. `respond` gets the body of a report on erased disks."""

    orders: str
    respond: Callable[[str], int] = lambda _: 200
    before_orders: Callable[[], object] = lambda: None
    machine: dict[str, Any] = field(factory=dict)
    reports: list[str] = field(factory=list)

    @property
    def last(self) -> dict[str, str]:
        """What the last report says about each disk."""
        return dict(line.split(" ", 1) for line in self.reports[-1].splitlines())


class Machine:
    """A root directory for the task, with disks that are files."""

    def __init__(self, directory: Path, stack: ExitStack) -> None:
        self.root = directory / "root"
        self._files = directory
        self._stack = stack
        for name in ("bin", "dev", "tmp", "tasks", "proc/sys/kernel/random", "sys/class/net/eth0/device"):
            (self.root / name).mkdir(parents=True)
        for name in ("sys/class/dmi/id", "sys/block"):
            (self.root / name).mkdir(parents=True)
        busybox = live_programs() / "bin/busybox"
        shutil.copy(busybox, self.root / "bin/busybox")
        subprocess.run([busybox, "--install", "-s", self.root / "bin"], check=True)
        for link in (self.root / "bin").iterdir():
            if link.is_symlink():
                link.unlink()
                link.symlink_to("busybox")
        for name, content in scripts():
            (self.root / name).write_bytes(content)
        for name, minor in (("null", 3), ("zero", 5), ("urandom", 9)):
            os.mknod(self.root / "dev" / name, 0o20666, os.makedev(1, minor))
        (self.root / "proc/sys/kernel/random/boot_id").write_text("boot-1\n")
        (self.root / "sys/class/dmi/id/product_serial").write_text('G6 "TN"\\\n')
        (self.root / "sys/class/net/eth0/address").write_text("02:00:00:00:00:01\n")

    def add_disk(self, name: str, *, rotational: bool = True, writable: bool = True) -> Path:
        """A disk full of data, as a loop device."""
        file = self._files / f"{name}.img"
        file.write_bytes(b"data" * (SIZE // 4))
        command = ["losetup", "--find", "--show", *([] if writable else ["--read-only"]), file]
        device = subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()
        self._stack.callback(subprocess.run, ["losetup", "--detach", device], check=True)
        os.mknod(self.root / "dev" / name, 0o60600, os.stat(device).st_rdev)
        about = self.root / "sys/devices/pci/ata1" / name
        (about / "queue").mkdir(parents=True)
        (about / "device").mkdir()
        (about / "size").write_text(f"{SIZE // 512}\n")
        (about / "queue/rotational").write_text(f"{rotational:d}\n")
        (about / "queue/discard_max_bytes").write_text("0\n")
        (about / "device/model").write_text("Lab disk        \n")
        (about / "device/vpd_pg80").write_bytes(b"\0\x80\0\x08    X" + name.encode())
        (self.root / "sys/block" / name).symlink_to(f"../devices/pci/ata1/{name}")
        return file

    def add_program(self, name: str, script: str) -> None:
        (self.root / "bin" / name).write_text(f"#!/bin/sh\n{script}")
        (self.root / "bin" / name).chmod(0o755)

    def run(self, provd: Provd, task: str = "wipe") -> int:
        """Run the task until it ends, and return its status."""
        with serving(provd) as url:
            (self.root / "settings").write_text(
                f"url={url}\ntoken=secret\ntask={task}\nmac=02:00:00:00:00:01\n"
            )
            # The chroot shares the network cards of the computer that runs the tests.
            command = "sleep() { :; }; ip() { :; }; . /functions.sh; . /settings; . /tasks/$task.sh"
            return subprocess.run(
                [str(shutil.which("chroot")), self.root, "/bin/sh", "-c", command],
                env={"PATH": "/bin"},
                timeout=TIMEOUT,
            ).returncode


@contextmanager
def serving(provd: Provd) -> Iterator[str]:
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            assert self.headers["Authorization"] == "Bearer secret"
            body = self.rfile.read(int(self.headers["Content-Length"])).decode()
            status = 200
            answer = provd.orders
            if self.path in ("/disks", "/inspection"):
                provd.machine = json.loads(body)
                provd.before_orders()
            else:
                status = provd.respond(body)
                answer = "noted\n"
                provd.reports.append(body)
            self.send_response(status)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer.encode())

        def log_message(self, format: str, *args: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
            thread.join()
