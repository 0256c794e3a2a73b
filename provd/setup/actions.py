"""Install, roll back and remove. All of them raise `SetupFailed` and `OSError`."""

import os
import subprocess
import sys
from pathlib import Path

from provd.setup.debian_packages import install_packages
from provd.setup.machine import CONFIGURATION, STATE, UNIT, SetupFailed, SetupTarget, run
from provd.setup.versions import COMMAND, HOME, Versions, delete
from provd.system.unpacked import AMD64, PACKAGED

OWN_UNIT = f"/etc/systemd/system/{UNIT}"
SOCKET = "/run/provd/provd.sock"


def install(machine: SetupTarget, *, start: bool = True, dependencies: bool = True) -> None:
    """Install the provd of this process as the systemd service, or update the service to it.

    An update restarts the service only if it runs or has failed. Otherwise it is enabled and started.
    `dependencies` also installs Debian packages, the files for hosts, the man page and the completion.
    """
    _begin(machine)
    versions = Versions(machine)
    was_active = machine.service_is("active")
    previous = versions.current
    missing = []
    number = previous if PACKAGED else versions.running or versions.copy_running()
    is_update = number != previous and (versions.have_unit or machine.path(OWN_UNIT).exists())
    if start and not is_update and machine.path("/etc/pve").is_dir():
        print(
            "Warning: this is a Proxmox VE node, and provd cannot rebuild the node that it is installed on. "
            "A container can move to another node: create one with deploy/proxmox-container",
            file=sys.stderr,
        )
    if not PACKAGED and dependencies and machine.is_real:
        missing = install_packages()
        _unpack_files_for_hosts(versions.python(number), is_update=is_update)
    machine.create_user_and_directories()
    if not PACKAGED:
        versions.complete(number, generate=dependencies)
        versions.activate(number)
    if machine.path(OWN_UNIT).exists():
        print(
            f"{machine.path(OWN_UNIT)} is kept, and replaces the unit of this version. Move your settings "
            "to a drop-in (systemctl edit provd), then delete that file"
        )
    if start and is_update:
        _restart(machine, ". To return to the previous version: provd setup --rollback" if previous else "")
    elif start:
        machine.systemctl("daemon-reload")
        machine.enable_service()
        machine.start_service("restart" if number != previous else "start")
    if number != previous and start:  # Otherwise a running provd may need an older one.
        versions.keep_only(previous, number)
    if start:
        _report(machine, is_update=is_update, was_active=was_active)
    if missing:
        print(
            f"Warning: provd lacks the packages {', '.join(missing)}. Correct apt's error above, "
            "then run as root: provd setup && systemctl restart provd",
            file=sys.stderr,
        )


def roll_back(machine: SetupTarget) -> None:
    """Activate the previous version in /opt/provd, and restart the service if it runs or has failed."""
    _begin(machine, package="install the previous package")
    versions = Versions(machine)
    if not versions.exists(versions.current - 1):
        raise SetupFailed(f"there is no previous version in {machine.path(HOME)}")
    versions.activate(versions.current - 1)
    _restart(machine)
    version = run(versions.python(versions.current), "-I", "-m", "provd", "--version", check=False)
    print(f"The previous version is active again: {version.stdout.strip()}")


def remove(machine: SetupTarget, *, purge: bool) -> None:
    """Stop the service and delete the program.

    `purge` also deletes the configuration, the state and the user.
    """
    _begin(machine, package=f"run `apt {'purge' if purge else 'remove'} provd`")
    Versions(machine).remove_service()
    if purge:
        for path in (CONFIGURATION, STATE, os.path.dirname(SOCKET), OWN_UNIT, f"{OWN_UNIT}.d"):
            delete(machine.path(path))
        machine.remove_user()
    delete(machine.path(HOME))  # Last, because this process may run on the Python in it.
    if purge:
        print("provd and all its data are removed")
    else:
        print(f"provd is removed. Its data is still in {CONFIGURATION} and {STATE}; --purge deletes it")


def _unpack_files_for_hosts(python: Path, *, is_update: bool) -> None:
    """Download the programs of the live system and the boot loaders. If that fails, the previous ones stay.

    Raises `SetupFailed` if an update would leave provd without them.
    """
    print(f"Unpacking the live system and the boot loaders into {AMD64}", flush=True)
    ended = run(python, "-I", "-m", "provd.setup.amd64_packages", AMD64, check=False)
    if ended.returncode == 0:
        return
    print(ended.stderr, end="", file=sys.stderr)
    if Path(AMD64).exists():
        print("Warning: provd keeps its previous live system and boot loaders", file=sys.stderr)
    elif is_update:
        raise SetupFailed("provd was not updated. Correct the error above, and run the same command again")
    else:
        print(
            "Warning: provd has no live system and no boot loaders. Correct the error above, "
            "then run as root: provd setup && systemctl restart provd",
            file=sys.stderr,
        )


def _begin(machine: SetupTarget, *, package: str = "") -> None:
    """Require root on a real machine, and set the umask for a setup action. Raises `SetupFailed`.

    With `package`, the action is refused for the Debian package, and this text says what to do instead.
    """
    if PACKAGED and package:
        raise SetupFailed(f"this provd is from the Debian package: {package}")
    if machine.is_real and os.geteuid() != 0:
        raise SetupFailed("this needs root. Run it with sudo")
    os.umask(0o022)


def _restart(machine: SetupTarget, advice: str = "") -> None:
    """Restart the service if it runs or has failed. `advice` is added to the error if it does not start."""
    machine.start_service("restart" if machine.service_is("failed") else "try-restart", advice=advice)


def _report(machine: SetupTarget, *, is_update: bool, was_active: bool) -> None:
    """Print the result of an installation or update. If it has started the service, print a sign-in link."""
    is_active = machine.service_is("active")
    if is_update and was_active == is_active:
        print("provd is up to date" + ("" if is_active else ". To start it: systemctl enable --now provd"))
    elif not is_active:
        print("provd is installed, but systemd is not running. With systemd: systemctl enable --now provd")
    else:
        print("\nprovd is running. Open this link to sign in:\n", flush=True)
        command = "/usr/bin/provd" if PACKAGED else COMMAND
        subprocess.run([command, "--server", SOCKET, "sign-in"], check=False)
        print("For a new link, run as root: provd sign-in")
