"""The installed versions of provd, except those of the Debian package.

/opt/provd/N has version N: a virtual environment, its systemd unit, and its Python if that was fetched.
/opt/provd/current leads to the active one. A running provd keeps the files that it was started with.
"""

import shutil
import stat
import sys
import venv
from pathlib import Path

from provd.setup.machine import UNIT, SetupFailed, SetupTarget, bundled, run, succeeds
from provd.system.unpacked import UNPACKED

HOME = "/opt/provd"
COMMAND = "/usr/local/bin/provd"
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
"""The directories that ProtectHome= and PrivateTmp= hide from the service."""


class Versions:
    """The numbered installations of provd in /opt/provd."""

    def __init__(self, machine: SetupTarget) -> None:
        self._machine = machine
        self._home = machine.path(HOME)

    @property
    def current(self) -> int:
        """Return the number of the active version, or 0 if there is none."""
        link = self._home / "current"
        return int(link.readlink().name) if link.is_symlink() else 0

    @property
    def running(self) -> int | None:
        """Return the version number that this process runs from, or None if pip installed it elsewhere."""
        directory = Path(sys.prefix).resolve().parent
        is_version = directory.parent == self._home.resolve() and directory.name.isdecimal()
        return int(directory.name) if is_version else None

    @property
    def have_unit(self) -> bool:
        """Whether setup has installed the systemd unit in /usr/local."""
        return self._machine.path(INSTALLED_UNIT).exists()

    def exists(self, number: int) -> bool:
        """Whether the version with this number is installed."""
        return (self._home / str(number)).is_dir()

    def python(self, number: int) -> Path:
        """Return the Python of a version's virtual environment."""
        return self._home / str(number) / "venv/bin/python"

    def copy_running(self) -> int:
        """Copy this process's Python environment to a new version in /opt/provd, and return its number.

        The environment may be in somebody's home directory. Raises `SetupFailed` if the copy would depend on
        files that are hidden from the service.
        """
        prefix = Path(sys.prefix).resolve()
        program = Path(__file__).resolve().parents[1]
        is_virtual = sys.prefix != sys.base_prefix
        needed = [Path(sys.base_prefix).resolve()]
        needed += [] if is_virtual and program.is_relative_to(prefix) else [program]
        for path in needed:
            if not can_service_read(path):
                raise SetupFailed(
                    f"the service could not read {path}. Install provd in a virtual environment of a Python "
                    "in /usr/local, and run its `provd setup`. `provd manual install` has the commands"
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
        """Return the names that `copytree` skips: the versions and `current`, if `directory` is /opt/provd.

        This is for an environment that was created in /opt/provd itself.
        """
        is_home = Path(directory) == self._home.resolve()
        return [name for name in names if is_home and (name.isdecimal() or name == "current")]

    def complete(self, number: int, *, generate: bool) -> None:
        """Write the systemd unit into a version's directory.

        With `generate`, also install man page and completion.
        """
        directory = self._home / str(number)
        unit = bundled(f"systemd/{UNIT}")
        python = Path(sys.base_prefix).resolve()
        if self._machine.is_real and not (python.is_relative_to("/usr") or python.is_relative_to(HOME)):
            unit = unit.replace("\nExecPaths=", f'\nExecPaths="{python}" ')
        write(directory / UNIT, unit)
        for path, words in GENERATED.items() if generate else ():
            printed = run(self.python(number), "-I", "-m", "provd", *words).stdout
            write(self._machine.path(path), printed)

    def activate(self, number: int) -> None:
        """Point `current` at this version, and install the `provd` command and the version's systemd unit.

        The service uses it from its next start on.
        """
        new = self._home / "current.new"
        new.unlink(missing_ok=True)
        new.symlink_to(str(number))
        new.replace(self._home / "current")
        write(self._machine.path(COMMAND), SCRIPT, mode=0o755)
        write(self._machine.path(INSTALLED_UNIT), (self._home / str(number) / UNIT).read_text())
        self._machine.systemctl("daemon-reload")

    def keep_only(self, *numbers: int) -> None:
        """Delete all versions in /opt/provd except these.

        This also deletes version 0.1, which had no number, but never the environment of this process.
        """
        is_shared = self.running is None and Path(sys.prefix).resolve().is_relative_to(self._home.resolve())
        for path in self._home.iterdir():
            if path.name not in ("current", *map(str, numbers)) and (path.name.isdecimal() or not is_shared):
                delete(path)

    def remove_service(self) -> None:
        """Stop and disable the service, and delete what setup has installed outside /opt/provd."""
        if self.have_unit:
            self._machine.systemctl("disable", "--now", UNIT)
        for path in (UNPACKED, COMMAND, INSTALLED_UNIT, *GENERATED):
            delete(self._machine.path(path))
        self._machine.systemctl("daemon-reload")


def can_service_read(directory: Path) -> bool:
    """Whether the service may enter a directory, its unit does not hide it, and no update deletes it."""
    is_open = all(path.stat().st_mode & stat.S_IXOTH for path in (directory, *directory.parents))
    return is_open and not any(map(directory.is_relative_to, (HOME, *HIDDEN)))


def write(path: Path, text: str, *, mode: int = 0o644) -> None:
    """Write a text file atomically with this mode, and create its directory if necessary."""
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(f"{path.name}.new")
    new.write_text(text)
    new.chmod(mode)
    new.replace(path)


def delete(path: Path) -> None:
    """Delete a file, a link or a directory tree, if it exists."""
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)
