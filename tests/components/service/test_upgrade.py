"""A Debian with only its own Python upgrades the last release, and returns to it."""

import shutil

import pytest

from components.service import mirrors
from components.service.container import CHECKOUT_INSIDE, LINK, container, needs_containers
from components.service.mirrors import CHECKOUT, cached, run
from components.service.package import build_package
from provd import __version__

RELEASE, COMMIT = "0.11.0", "f7a6b7ac"
PYTHONS = {"bookworm": "3.11", "trixie": "3.13"}
INSTALL = f"{CHECKOUT_INSIDE}/deploy/install.sh"

pytestmark = [needs_containers, pytest.mark.parametrize("debian", PYTHONS)]


def old_checkout():
    return cached(COMMIT, lambda new: run("sh", "-ec", f"git -C {CHECKOUT} archive {COMMIT} | tar -xC {new}"))


def old_wheels(debian):
    return str(mirrors.wheels(old_checkout() / "requirements.lock", PYTHONS[debian]))


def old_package():
    def build(new):
        links = ",".join(map(old_wheels, PYTHONS))
        build_package(new, old_checkout(), PYTHONS=" ".join(PYTHONS.values()), UV_FIND_LINKS=links)

    return next(cached(f"{COMMIT}-package", build).glob("*.deb"))


def runs(machine, version):
    """Whether the service has this version, and the token from before the upgrade."""
    shown = machine.run("provd", "--version") + machine.run("provd", "token", "list")
    pid = machine.run("systemctl", "show", "--property=MainPID", "--value", "provd").strip()
    has_new_python = "python3.15" in machine.run("cat", f"/proc/{pid}/maps")
    return shown.startswith(f"provd {version}") and "kept" in shown and has_new_python == (version != RELEASE)


def restore_older_database(machine):
    """As the manual says, if the older version refuses the newer database."""
    [older] = (machine.root / "var/lib/provd").glob("provd.schema-*.db")
    machine.run("provd", "restore", "--yes", f"/var/lib/provd/{older.name}")
    machine.run("systemctl", "start", "provd")


def test_script(debian, compiled):
    with container(debian, compiled) as machine:
        machine.power_on()
        machine.connect()
        old_script = f"{old_checkout()}/deploy/install.sh"
        assert LINK in machine.run("env", f"PIP_FIND_LINKS={old_wheels(debian)}", old_script)
        machine.run("provd", "token", "create", "kept")

        (machine.root / "srv/none.json").write_text("{}")
        printed = machine.run("env", "UV_PYTHON_DOWNLOADS_JSON_URL=/srv/none.json", INSTALL, check=False)
        assert "set PYTHON to its path" in printed
        assert sorted(path.name for path in (machine.root / "opt/provd").iterdir()) == ["1", "current"]
        assert runs(machine, RELEASE)

        sources = machine.root / "etc/apt/sources.list"
        sources.rename(away := machine.root / "srv/sources.list")
        assert "provd was not updated" in machine.run(INSTALL, check=False)
        assert runs(machine, RELEASE)
        away.rename(sources)

        assert "provd is up to date" in machine.run(INSTALL)
        assert runs(machine, __version__)
        machine.run("provd", "setup", "--rollback", check=False)
        restore_older_database(machine)
        assert runs(machine, RELEASE)


def test_package(debian, compiled, debian_package):
    with container(debian, compiled) as machine:
        machine.power_on()
        machine.connect()
        shutil.copy(debian_package, machine.root / "srv/provd.deb")
        install = ("env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "-y", "--allow-downgrades")
        machine.run("apt-get", "update")
        machine.run(*install, str(old_package()))
        machine.run("provd", "token", "create", "kept")

        (machine.root / "etc/apt/sources.list").unlink()
        machine.run(*install, "/srv/provd.deb")
        assert runs(machine, __version__)
        machine.run(*install, str(old_package()))
        restore_older_database(machine)
        assert runs(machine, RELEASE)
