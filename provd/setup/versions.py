"""The installed versions of provd, except those of the Debian package.

/opt/provd/N has version N: a virtual environment, and its systemd unit. /opt/provd/current leads to the
active one. A running provd keeps the files that it was started with.
"""

import shutil
import sys
import venv
from pathlib import Path

from provd.setup.machine import UNIT, Machine, SetupFailed, bundled, run, succeeds

HOME, COMMAND = "/opt/provd", "/usr/local/bin/provd"
INSTALLED_UNIT = f"/usr/local/lib/systemd/system/{UNIT}"
# -P: do not import from the current directory.
SCRIPT = f'#!/bin/sh\nexec "$(readlink -f {HOME}/current)/venv/bin/python" -P -m provd "$@"\n'
GENERATED = {
    "/usr/local/share/man/man1/provd.1": ("man-page",),
    "/usr/local/share/bash-completion/completions/provd": ("completion", "bash"),
    "/usr/local/share/zsh/site-functions/_provd": ("completion", "zsh"),
    "/usr/local/share/fish/vendor_completions.d/provd.fish": ("completion", "fish"),
}
"""Files, and the commands that print them."""
HIDDEN = ("/home", "/root", "/tmp", "/var/tmp", "/run/user")  # noqa: S108
"""From the service, by ProtectHome= and PrivateTmp=."""


class Versions:
    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._home = machine.path(HOME)

    @property
    def current(self) -> int:
        """0: there is none."""
        link = self._home / "current"
        return int(link.readlink().name) if link.is_symlink() else 0

    @property
    def running(self) -> int | None:
        """The version of this process. None: pip has installed it elsewhere."""
        directory = Path(sys.prefix).resolve().parent
        is_version = directory.parent == self._home.resolve() and directory.name.isdecimal()
        return int(directory.name) if is_version else None

    @property
    def have_unit(self) -> bool:
        return self._machine.path(INSTALLED_UNIT).exists()

    def exists(self, number: int) -> bool:
        return (self._home / str(number)).is_dir()

    def copy_running(self) -> int:
        """Make a new version from this process's environment, which may be in somebody's home directory."""
        prefix, program = Path(sys.prefix).resolve(), Path(__file__).resolve().parents[1]
        is_virtual = sys.prefix != sys.base_prefix
        needed = [Path(sys.base_prefix).resolve()]
        needed += [] if is_virtual and program.is_relative_to(prefix) else [program]
        for path in needed:
            if any(path.is_relative_to(hidden) for hidden in HIDDEN):
                raise SetupFailed(
                    f"the service could not read {path}. Create an environment with Debian's Python "
                    "(/usr/bin/python3 -m venv ~/provd), install provd in it, and run its `provd setup`"
                )
        number = self.current + 1
        target = self._home / str(number) / "venv"
        delete(target.parent)
        if is_virtual:
            shutil.copytree(prefix, target, symlinks=True, ignore=self._versions_in)
        else:
            venv.create(target, system_site_packages=True, symlinks=True)
        # Now, because the service cannot write to /opt. Some libraries have files that do not compile.
        succeeds(target / "bin/python", "-I", "-m", "compileall", "-q", target / "lib")
        run("chmod", "-R", "u=rwX,go=rX", target.parent)
        return number

    def _versions_in(self, directory: str, names: list[str]) -> list[str]:
        """For an environment that was created in /opt/provd itself."""
        is_home = Path(directory) == self._home.resolve()
        return [name for name in names if is_home and (name.isdecimal() or name == "current")]

    def complete(self, number: int, *, generate: bool) -> None:
        """Add the unit of this process to its version, and with `generate` manual page and completion."""
        directory, unit = self._home / str(number), bundled(f"systemd/{UNIT}")
        if not (python := Path(sys.base_prefix).resolve()).is_relative_to("/usr") and self._machine.is_real:
            unit = unit.replace("\nExecPaths=", f'\nExecPaths="{python}" ')
        write(directory / UNIT, unit)
        for path, words in GENERATED.items() if generate else ():
            printed = run(directory / "venv/bin/python", "-I", "-m", "provd", *words).stdout
            write(self._machine.path(path), printed)

    def activate(self, number: int) -> None:
        """The service uses it from its next start on."""
        new = self._home / "current.new"
        new.unlink(missing_ok=True)
        new.symlink_to(str(number))
        new.replace(self._home / "current")
        write(self._machine.path(COMMAND), SCRIPT, mode=0o755)
        write(self._machine.path(INSTALLED_UNIT), (self._home / str(number) / UNIT).read_text())
        self._machine.systemctl("daemon-reload")

    def keep_only(self, *numbers: int) -> None:
        """This also deletes version 0.1, which had no number, but never the environment of this process."""
        is_shared = self.running is None and Path(sys.prefix).resolve().is_relative_to(self._home.resolve())
        for path in self._home.iterdir():
            if path.name not in ("current", *map(str, numbers)) and (path.name.isdecimal() or not is_shared):
                delete(path)

    def remove(self) -> None:
        if self.have_unit:
            self._machine.systemctl("disable", "--now", UNIT)
        for path in (HOME, COMMAND, INSTALLED_UNIT, *GENERATED):
            delete(self._machine.path(path))
        self._machine.systemctl("daemon-reload")


def write(path: Path, text: str, *, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(f"{path.name}.new")
    new.write_text(text)
    new.chmod(mode)
    new.replace(path)


def delete(path: Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)
