"""A wheel and a git URL, installed with pip in a home directory, become a service that rebuilds a member."""

import shutil
from pathlib import Path

import pytest

from deploy.lab.homelab import CLUSTER_IP, CLUSTER_PASSWORD
from service.container import CHECKOUT, CHECKOUT_INSIDE, LINK, Container, container, needs_containers, run
from service.neighbours import MEMBERS, MIRROR, neighbours

pytestmark = needs_containers

SOURCES = ("pyproject.toml", "README.md", ".gitignore", "provd", "static", "systemd", "deploy/debian")


@pytest.mark.parametrize(("release", "source"), [("bookworm", "wheel"), ("trixie", "git")])
def test_rebuilds_a_member(release: str, source: str, tmp_path: Path) -> None:
    with container(release) as machine:
        machine.power_on()
        before = machine.traces()
        machine.connect()
        pip_install(machine, source)
        assert LINK in machine.run("/root/provd/bin/provd", "setup")
        # The service needs neither the environment nor the sources.
        machine.run("sh", "-ec", f"rm -r /root/provd /srv/source; umount {CHECKOUT_INSIDE}")
        assert LINK in machine.run("provd", "setup")
        assert "<title>" in machine.download("http://localhost:8080/sign-in")

        with neighbours(machine.leader, tmp_path / "lab") as others:
            (machine.root / "srv/password").write_text(CLUSTER_PASSWORD)
            password, member = "--password-file /srv/password", MEMBERS[0]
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

        machine.run("provd", "setup", "--purge", "--yes")
        assert machine.traces() == before


def pip_install(machine: Container, source: str) -> None:
    """Into /root/provd, which the service cannot read."""
    copy = machine.root / "srv/source"
    (copy / "deploy").mkdir(parents=True)
    for name in SOURCES:
        (shutil.copytree if (CHECKOUT / name).is_dir() else shutil.copy)(CHECKOUT / name, copy / name)
    machine.run("python3", "-m", "venv", "/root/provd")
    if source == "git":
        commit = "git -c user.name=test -c user.email=test@localhost commit --quiet --message sources"
        run("sh", "-ec", f"cd {copy}; git init --quiet; git add .; {commit}", GIT_CONFIG_GLOBAL="/dev/null")
        wanted = "git+file:///srv/source"
    else:
        machine.run("/root/provd/bin/pip", "wheel", "--no-deps", "--wheel-dir=/srv/wheel", "/srv/source")
        [wanted] = (f"/srv/wheel/{wheel.name}" for wheel in (machine.root / "srv/wheel").iterdir())
    # `provd setup` compiles its copy.
    machine.run("/root/provd/bin/pip", "install", "--no-compile", wanted)
