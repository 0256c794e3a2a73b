"""A Debian machine with systemd in a container (systemd-nspawn), without a network. It needs root.

The root file systems are cached in /var/cache/provd-tests.
"""

import os
import re
import shutil
import signal
import socket
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from itertools import count
from pathlib import Path
from select import POLLIN, poll
from tempfile import TemporaryDirectory

import pytest
from attrs import define, field

from components.service import mirrors
from components.service.mirrors import CACHE, CHECKOUT, cached, digest, run
from support.namespaces import obstacle
from support.pidfd import pidfd_open
from support.timeouts import TIMEOUT

CHECKOUT_INSIDE = "/srv/provd"
LINK = "https://192.0.2.1:8080/sign-in?token="
"""How a sign-in link begins, after `Container.connect`."""
NEEDED = re.findall(r"^[^#\s]+", (CHECKOUT / "deploy/debian/packages").read_text(), re.MULTILINE)
PACKAGES = ",".join(["apt", "systemd-sysv", "passwd", "iproute2", "python3-venv", *NEEDED])
"""The name of a cached file system has their digest, so a change builds a new one."""
MORE_PACKAGES = {"bookworm": "", "trixie": ",git"}
NO_MANUALS = """\
for each in doc locale man; do
    rm -r "$1/usr/share/$each"
    echo "path-exclude=/usr/share/$each/*" >>"$1/etc/dpkg/dpkg.cfg.d/no-manuals"
done
"""
"""The same with mmdebstrap's `--dpkgopt` takes a quarter longer."""

CGROUPS = [Path("/sys/fs/cgroup") / name for name in ("", "systemd", "unified")]
NUMBERS = count(1)

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"

MISSING = [
    program
    for program in ("systemd-nspawn", "mmdebstrap", "nsenter", "curl")
    if shutil.which(program) is None
]
needs_containers = pytest.mark.skipif(
    bool(obstacle() or MISSING), reason=obstacle() or f"missing: {', '.join(MISSING)}"
)


# --- the cached file systems ---


def debian(release: str, packages: str = "") -> Path:
    """A root file system with these packages, or with those that provd needs."""
    packages = packages or PACKAGES + MORE_PACKAGES[release]

    def build(new: Path) -> None:
        options = (
            "--quiet",
            "--variant=essential",
            f"--include={packages}",
            f"--extract-hook={NO_MANUALS}",
        )
        run("mmdebstrap", *options, release, str(new))

    return cached(f"{release}-{digest(packages + NO_MANUALS)}", build)


# --- the machine ---


@define(eq=False)
class Container:
    """Its console and its journal go to the output of the test."""

    root: Path
    mounts: Mapping[Path, str]
    """Read-only directories of this computer, and their paths in the machine."""
    options: Sequence[str] = ()
    """More options for systemd-nspawn."""
    network: str = "--private-network"
    """The option of systemd-nspawn that chooses its network."""
    variables: Mapping[str, str] = frozendict()
    """The environment of its commands."""
    name: str = field(factory=lambda: f"provd-test-{os.getpid()}-{next(NUMBERS)}")
    leader: int = 0
    """The process ID of its systemd. 0: the machine is off."""
    _nspawn: subprocess.Popen[bytes] | None = None

    def power_on(self) -> None:
        """Returns when all services are started, or have failed."""
        with TemporaryDirectory() as directory, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as messages:
            messages.bind(f"{directory}/notify")
            self._nspawn = subprocess.Popen(
                [
                    *self._start_nspawn(),
                    "--quiet",
                    "--boot",
                    "--notify-ready=yes",
                    self.network,
                    "--register=no",
                    "--console=read-only",
                    f"--machine={self.name}",
                    "--system-call-filter=adjtimex clock_adjtime",  # as in a virtual machine
                    f"--directory={self.root}",
                    *(f"--bind-ro={source}:{target}" for source, target in self.mounts.items()),
                    *self.options,
                    "systemd.journald.forward_to_console=1",
                    "systemd.show_status=0",
                ],
                stdin=subprocess.DEVNULL,
                env={
                    **os.environ,
                    "NOTIFY_SOCKET": f"{directory}/notify",
                    "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1",
                },
            )
            started = False
            while not started:
                message = next_message(messages, self._nspawn)
                started = "READY=1" in message
                if leader := re.search(r"^X_NSPAWN_LEADER_PID=(\d+)", message, re.MULTILINE):
                    self.leader = int(leader[1])

    def _start_nspawn(self) -> Sequence[str]:
        """nspawn gets a control group from systemd. Without systemd on this computer, we create one."""
        if Path("/run/systemd/system").exists():
            return ["systemd-nspawn"]
        groups = [top / self.name for top in CGROUPS if (top / "cgroup.procs").exists()]
        for group in groups:
            group.mkdir()
        files = " ".join(f"{group}/cgroup.procs" for group in groups)
        return ["sh", "-c", f'echo $$ | tee {files} >/dev/null && exec systemd-nspawn --keep-unit "$@"', "sh"]

    def cut_power(self) -> None:
        if self._nspawn is not None:
            with suppress(ProcessLookupError):
                os.kill(self.leader or self._nspawn.pid, signal.SIGKILL)
            self._nspawn.wait(TIMEOUT)
            self._nspawn = None
            self.leader = 0
        for top in CGROUPS:
            for path, _, _ in os.walk(top / self.name, topdown=False):
                os.rmdir(path)

    def inside(self, *command: str) -> Sequence[str]:
        """The command on this computer that runs `command` in the machine."""
        return ["nsenter", f"--target={self.leader}", "--all", "--root", "--wd", *command]

    def run(self, *command: str, check: bool = True) -> str:
        """What a command in the machine writes."""
        ended = subprocess.run(
            self.inside(*command),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
            timeout=TIMEOUT,
            env={"PATH": PATH, **self.variables},
        )
        assert ended.returncode == 0 or not check, f"{command}: {ended.stdout}"
        return ended.stdout

    def download(self, url: str, *options: str) -> str:
        """With curl, in its network."""
        network = ("nsenter", f"--target={self.leader}", "--net")
        return run(*network, "curl", "--silent", "--show-error", "--noproxy", "*", *options, url)

    def connect(self) -> None:
        """Plug in the network."""
        self.run("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "switch0")
        for end in ("eth0", "switch0"):
            self.run("ip", "link", "set", end, "up")
        self.run("ip", "address", "add", "192.0.2.1/24", "dev", "eth0")

    def traces(self) -> set[str]:
        """All files, users, groups and units, but no files that systemd changes all the time."""
        changing = ("/srv", "/root/.cache", "/tmp", "/var/log", "/var/tmp")
        prune = [word for path in changing for word in ("-path", path, "-prune", "-o")]
        found = self.run("find", "/", "-xdev", *prune, "!", "-type", "d", "-print")
        found += self.run("cat", "/etc/passwd", "/etc/group")
        found += self.run("systemctl", "list-unit-files", "--no-legend")
        return set(found.splitlines())


def next_message(messages: socket.socket, sender: subprocess.Popen[bytes]) -> str:
    """The next notification, sd_notify(3). Fails if the sender ends."""
    end = pidfd_open(sender.pid)
    try:
        waiting = poll()  # select(2) takes only the first 1024 descriptors, and a worker can have more.
        for descriptor in (messages, end):
            waiting.register(descriptor, POLLIN)
        assert messages.fileno() in dict(waiting.poll(TIMEOUT * 1000)), "the machine did not start"
        return messages.recv(4096).decode()
    finally:
        os.close(end)


@contextmanager
def writable(system: Path) -> Iterator[Path]:
    """A temporary copy of a cached file system. What is written to it is in `changes` beside it."""
    with TemporaryDirectory(prefix="provd-test-") as directory, ExitStack() as stack:

        def mount(kind: str, place: str, options: str) -> None:
            run("mount", "-t", kind, "-o", options, "provd-test", place)
            stack.callback(run, "umount", "--lazy", place)

        mount("tmpfs", directory, "size=2G")  # on a busy disk, deleting a version of provd takes seconds
        root, changes, work = (Path(directory, name) for name in ("root", "changes", "work"))
        for listed_directory in (root, changes, work):
            listed_directory.mkdir()
        # With xino, all files are on one device, as on a disk.
        mount("overlay", str(root), f"lowerdir={system},upperdir={changes},workdir={work},xino=on")
        yield root


@contextmanager
def container(release: str, compiled: Path) -> Iterator[Container]:
    """A new machine that is off. It has this checkout, Debian's own Python, and the local mirrors."""
    with writable(debian(release)) as root:
        (root / "etc/apt/sources.list").write_text(mirrors.apt_source(release))
        mounts = {CHECKOUT: CHECKOUT_INSIDE, CACHE: str(CACHE)}
        machine = Container(root, mounts, [f"--bind={compiled}:/srv/compiled"], variables=mirrors.variables())
        try:
            yield machine
        finally:
            machine.cut_power()
