"""A wheel and a git URL, installed with pip, become a service that installs a host."""

import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from components.service.container import (
    CHECKOUT,
    CHECKOUT_INSIDE,
    LINK,
    Container,
    container,
    needs_containers,
)
from components.service.first_node import add_first_node, needs_chromium
from components.service.mirrors import run
from components.service.neighbours import MIRROR, NODES, neighbours
from deploy.lab.homelab import CLUSTER_IP, CLUSTER_PASSWORD

pytestmark = needs_containers

SOURCES = ("pyproject.toml", "README.md", ".gitignore", "provd", "static", "systemd", "deploy")


@needs_chromium
def test_from_a_git_url_to_the_first_new_node_in_a_browser(tmp_path: Path, compiled: Path) -> None:
    with set_up("trixie", "git", "/root/provd", compiled) as (machine, printed):
        machine.run("rm", "-r", "/root/provd")  # The service has a copy.
        add_first_node(machine, printed, tmp_path / "lab")


def test_from_a_wheel_to_a_rebuilt_node_with_commands(tmp_path: Path, compiled: Path) -> None:
    with (
        set_up("bookworm", "wheel", "/opt/provd", compiled) as (machine, _),
        neighbours(machine.leader, tmp_path / "lab") as others,
    ):
        (machine.root / "srv/password").write_text(CLUSTER_PASSWORD)
        password = "--password-file /srv/password"
        member = NODES[0]
        for command in (
            "settings confirm-network --yes",
            f"settings set proxmox.iso_mirror {MIRROR}",
            f"settings root-password {password}",
            f"cluster connect {CLUSTER_IP} --fingerprint {others.cluster.fingerprint('pve1')} {password}",
            "image download",
            f"host rebuild {member.hostname} --yes --wait",
        ):
            machine.run("provd", *command.split())
        assert {address for address, count in others.wipes().items() if count} == {member.ip}
        assert others.cluster.read().nodes[member.hostname].online
        assert machine.run("provd", "manual", "updates").startswith("# Update the cluster")
        assert "<title>" in machine.download("http://localhost:8080/sign-in")


@contextmanager
def set_up(release: str, source: str, venv: str, compiled: Path) -> Iterator[tuple[Container, str]]:
    """A new machine after `provd setup`, and what that printed. In the end, no trace of it is left."""
    with container(release, compiled) as machine:
        machine.power_on()
        before = machine.traces()
        machine.connect()
        pip_install(machine, source, venv)
        printed = machine.run(f"{venv}/bin/provd", "setup")
        assert LINK in printed
        assert machine.run(f"{venv}/bin/provd", "--version") == machine.run("provd", "--version")
        machine.run("sh", "-ec", f"rm -r /srv/source; umount {CHECKOUT_INSIDE}")
        yield machine, printed
        assert LINK in machine.run("provd", "setup")
        machine.run("provd", "setup", "--purge", "--yes")
        machine.run("rm", "-r", "/usr/local/lib/uv-python")
        assert machine.traces() == before


def pip_install(machine: Container, source: str, venv: str) -> None:
    copy = machine.root / "srv/source"
    copy.mkdir(parents=True)
    for name in SOURCES:
        (shutil.copytree if (CHECKOUT / name).is_dir() else shutil.copy)(CHECKOUT / name, copy / name)
    manual = (CHECKOUT / "deploy/docs/install.md").read_text()
    [commands] = re.findall(r"(?s)```sh\n(python3 -m venv .*?)```", manual)
    machine.run("sh", "-ec", commands.replace("sudo ", "").replace("~/provd-3.15", venv).replace("~", "/srv"))
    if source == "git":
        commit = "git -c user.name=test -c user.email=test@localhost commit --quiet --message sources"
        run("sh", "-ec", f"cd {copy}; git init --quiet; git add .; {commit}", GIT_CONFIG_GLOBAL="/dev/null")
        wanted = "git+file:///srv/source"
    else:
        machine.run(f"{venv}/bin/pip", "wheel", "--no-deps", "--wheel-dir=/srv/wheel", "/srv/source")
        [wanted] = (f"/srv/wheel/{wheel.name}" for wheel in (machine.root / "srv/wheel").iterdir())
    # `provd setup` compiles its copy.
    machine.run(f"{venv}/bin/pip", "install", "--no-compile", wanted)
