"""A Debian 13 machine with Podman, Docker's client and Compose, and a registry on its loopback interface.

Nothing comes from Docker Hub: the base image is made of Debian's packages.
"""

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml
from attrs import frozen

from components.service.container import (
    CHECKOUT,
    CHECKOUT_INSIDE,
    PATH,
    Container,
    debian,
    writable,
)
from components.service.mirrors import CACHE, python_mirror, run
from deploy.lab.machine.root_directory import write_file

PACKAGES = (
    "systemd-sysv,dbus,iproute2,ca-certificates,curl,git,"
    "podman,crun,catatonit,docker-cli,docker-compose,docker-registry"
)
REGISTRY = "localhost:5000"
"""Only for this name does the API of Podman log in without HTTPS."""
IMAGE = f"{REGISTRY}/homelab/provd:latest"
BASE = "docker.io/library/debian:13-slim"
BUILD_SECONDS = 30 * 60
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"

FILES = {
    "etc/hosts": "127.0.0.1 localhost\n",
    "etc/docker/registry/config.yml": f"""\
version: 0.1
log: {{level: error, accesslog: {{disabled: true}}}}
storage: {{filesystem: {{rootdirectory: /var/lib/docker-registry}}}}
http: {{addr: "{REGISTRY}"}}
""",
    "etc/containers/registries.conf.d/lab.conf": f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n',
    # This machine is a container itself: it may lack cgroup controllers, and the right to raise limits.
    "etc/containers/containers.conf": """\
[containers]
netns = "host"
pids_limit = 0
keyring = false
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
compression_level = 1
""",
}
VARIABLES = {
    "PATH": PATH,
    "HOME": "/root",
    "DOCKER_HOST": "unix:///run/podman/podman.sock",
    "DOCKER_BUILDKIT": "0",  # With Podman, Compose would pull BuildKit from Docker Hub.
}


@frozen
class Engine:
    machine: Container

    def shell(self, script: str, *, online: bool = False, fails: bool = False, **variables: str) -> str:
        """Run a script as root, and return its output. `online` gives it the network of this computer."""
        spaces = ["--mount", "--uts", "--ipc", "--pid", "--cgroup"] if online else ["--all"]
        ended = subprocess.run(
            ["nsenter", f"--target={self.machine.leader}", *spaces, "--root", "--wd", "bash", "-ec", script],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=BUILD_SECONDS,
            env=VARIABLES | variables,
        )
        assert (ended.returncode != 0) == fails, f"{script}: {ended.stdout}"
        return ended.stdout

    def file(self, path: str) -> Path:
        """Return where a file of the machine is on this computer."""
        return self.machine.root / path.lstrip("/")

    def clone(self, checkout: Path = CHECKOUT) -> None:
        """Make a repository of the checkout's current files, which is its own origin."""
        names = run(
            "git", "-C", str(checkout), "ls-files", "-z", "--cached", "--others", "--exclude-standard"
        )
        for name in names.split("\0"):
            if (checkout / name).is_file():
                copy = self.file(CHECKOUT_INSIDE) / name
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(checkout / name, copy)
        self.shell(f"cd {CHECKOUT_INSIDE}; git init -b main; git remote add origin .; git add .")

    def _import_base_image(self) -> None:
        """Create the image that the Dockerfile begins with. It trusts what this computer trusts.

        It also has the mirror of Python for uv.
        """
        trust = " ".join(f"--change 'ENV {name}=/trusted.crt'" for name in ("SSL_CERT_FILE", "PIP_CERT"))
        mirror = python_mirror()
        trust += f" --change 'ENV UV_PYTHON_DOWNLOADS_JSON_URL={mirror}/downloads.json'"
        files = f"-C /srv/base . -C /srv trusted.crt -C / {mirror.relative_to('/')}"
        create = f"tar -c {files} | podman import {trust} - {BASE}"
        self.shell(f"podman image exists {BASE} || {create}")

    def build_layers(self) -> None:
        """Build the Dockerfile with access to Debian and PyPI. Later builds find its layers in the cache."""
        self._import_base_image()
        build = "podman build --format docker --isolation chroot --file deploy/container/Dockerfile ."
        self.shell(f"cd {CHECKOUT_INSIDE}; {build}", online=True)

    def commit(self) -> str:
        """Add a commit to main, and return its ID."""
        git = f"git -C {CHECKOUT_INSIDE} -c user.name=owner -c user.email=owner@example.org"
        return self.shell(f"{git} commit --quiet --allow-empty -m Change; {git} rev-parse HEAD").strip()

    def publish(self, commit: str) -> str:
        """Run the workflow's job `image` for a push to main, as on a Gitea with a sub-path."""
        workflow = yaml.safe_load(self.shell(f"cat {CHECKOUT_INSIDE}/.github/workflows/provd.yaml"))
        commands = [step["run"] for step in workflow["jobs"]["image"]["steps"] if "run" in step]
        forget = f"podman untag {IMAGE} {IMAGE}"  # Only the registry has it, as if the runner were elsewhere.
        return self.shell(
            "\n".join([f"cd {CHECKOUT_INSIDE}", *commands, forget]),
            BUILT="localhost/provd:run-1",
            TOKEN="any",
            GITHUB_SERVER_URL=f"http://{REGISTRY}/gitea",
            GITHUB_REPOSITORY="Homelab/provd",
            GITHUB_ACTOR="owner",
            GITHUB_REF="refs/heads/main",
            GITHUB_SHA=commit,
        )


@contextmanager
def open_engine(storage: Path, namespace: str) -> Iterator[Engine]:
    """Start the machine in a network namespace. It begins with the images that `storage` has."""
    storage.mkdir(exist_ok=True)
    with writable(debian("trixie", PACKAGES)) as root:
        for name, text in FILES.items():
            write_file(root / name, text)
        shutil.copyfile("/etc/resolv.conf", root / "etc/resolv.conf")
        machine = Container(
            root,
            {
                debian("trixie", "apt,passwd"): "/srv/base",
                Path(CERTIFICATES): "/srv/trusted.crt",
                CACHE: str(CACHE),
            },
            [
                f"--bind={storage}:/var/lib/containers",
                "--capability=all",
                "--system-call-filter=bpf @keyring",
            ],
            f"--network-namespace-path=/run/netns/{namespace}",
        )
        try:
            machine.power_on()
            machine.run("systemctl", "enable", "--now", "podman.socket")
            machine.run("sh", "-c", "podman rm --all --force && podman volume rm --all")
            yield Engine(machine)
        finally:
            machine.cut_power()
