"""What provd needs from its machine: a user, directories and systemd."""

import os
import shutil
import subprocess
from pathlib import Path

UNIT = "provd.service"
STATE = "/var/lib/provd"
CONFIGURATION = "/etc/provd"


class SetupFailed(Exception):
    """A setup action has failed. The message says what to do."""


def run(*command: str | Path, check: bool = True, **environ: str) -> subprocess.CompletedProcess[str]:
    """Run a command with extra environment variables, and capture its output.

    With `check`, a failure raises `SetupFailed`. A missing program counts as failed.
    """
    # sbin is missing after a plain `su`.
    environ = {**os.environ, **environ, "PATH": f"{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin"}
    try:
        ended = subprocess.run(
            command, env=environ, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace"
        )
    except FileNotFoundError:
        ended = subprocess.CompletedProcess(command, 127, "", "the program is missing")
    if check and ended.returncode:
        raise SetupFailed(f"`{' '.join(map(str, command))}` failed: {ended.stderr.strip()}")
    return ended


def succeeds(*command: str | Path, **environ: str) -> bool:
    """Run a command, and return whether its exit code is 0."""
    return run(*command, check=False, **environ).returncode == 0


def bundled(path: str) -> str:
    """Return the text of a file of the repository. Installations have it beside this module."""
    beside = Path(__file__).with_name(Path(path).name)
    return (beside if beside.exists() else Path(__file__).parents[2] / path).read_text()


class SetupTarget:
    """The target of the setup: this machine, or a directory `root` without users and systemd.

    The directory is for packaging and tests.
    """

    def __init__(self, root: Path | None = None) -> None:
        self.is_real = root is None
        self._root = root or Path("/")

    def path(self, absolute: str) -> Path:
        """Return where an absolute path lies below the root of the target."""
        return self._root / absolute.removeprefix("/")

    def create_user_and_directories(self) -> None:
        """Create the system user and group provd, and the configuration and state directories.

        This lets commands work before the first start of the service. It changes no file in them.
        """
        configuration = self.path(CONFIGURATION)
        configuration.mkdir(parents=True, exist_ok=True)
        configuration.chmod(0o750)
        if not self.is_real:
            return
        # After a purge, the group may still exist, because people are in it.
        if not succeeds("getent", "group", "provd"):
            run("groupadd", "--system", "provd")
        if not succeeds("id", "provd"):
            home = ("--home-dir", STATE, "--no-create-home")
            run("useradd", "--system", "--gid", "provd", *home, "--shell", "/usr/sbin/nologin", "provd")
        run("install", "-d", "-m", "700", "-o", "provd", "-g", "provd", STATE)
        shutil.chown(configuration, group="provd")

    def remove_user(self) -> None:
        if self.is_real and succeeds("id", "provd"):
            run("userdel", "provd")

    # --- systemd ---

    @property
    def has_systemd(self) -> bool:
        """Whether the target is this machine, and systemd runs on it."""
        return self.is_real and Path("/run/systemd/system").is_dir()

    def systemctl(self, *words: str) -> None:
        """Run `systemctl` with these arguments, or do nothing without systemd. Raises `SetupFailed`."""
        if self.has_systemd:
            run("systemctl", *words)

    def service_is(self, state: str) -> bool:
        """Whether provd's service is in `state`, which is `active` or `failed`.

        It is false without systemd.
        """
        return self.has_systemd and succeeds("systemctl", f"is-{state}", "--quiet", UNIT)

    def enable_service(self) -> None:
        """Enable provd's service at boot.

        This also works without a running systemd, while an image is built.
        """
        if self.is_real and shutil.which("systemctl"):
            run("systemctl", "enable", UNIT)

    def start_service(self, verb: str, *, advice: str = "") -> None:
        """Run `systemctl` with `verb`, which is start, restart or try-restart, for provd's service.

        It does nothing without systemd. Raises `SetupFailed` with the reason that provd gave, and `advice`.
        """
        if self.has_systemd and not succeeds("systemctl", verb, UNIT):
            reason = run("systemctl", "show", "--property=StatusText", "--value", UNIT).stdout.strip()
            raise SetupFailed(f"provd does not start: {reason or 'see journalctl -u provd'}{advice}")
