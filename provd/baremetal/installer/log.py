"""The log of the Proxmox installer, as the relay sends it (live_system/guest/installer-log.sh).

A line `==> NAME <==` starts each file. The messages are those of the installers 8.2 to 9.2.
"""

import re
from collections.abc import Mapping

from attrs import frozen

from provd.domain.text.untrusted_json import one_line

FETCH = "fetch_answer.log"
MAIN = "auto_installer.log"
COMMANDS = "install-low-level-start-session.log"
EXITED = "==> exited <=="
"""The first line, once the installer's process has ended."""

LONGEST_LOG = 64 * 1024
LONGEST_LINE = 1000
LONGEST_ERROR = 400
MAKE_BOOTABLE = 99
"""The progress at which all packages are installed, and the installer writes the boot loader."""

_HEADER = re.compile(rf"^==> ({'|'.join(map(re.escape, (FETCH, MAIN, COMMANDS)))}) <==$", re.MULTILINE)
_TABLE = re.compile(r"^==> table ([0-9a-f-]{36}) <==$", re.MULTILINE)
_SECRET = re.compile(
    r"(?<=got installation config: ).*"
    r'|\$[0-9a-z]+\$[^\s"]*'  # crypt(5)
    r"|(?<!eui\.)\b[0-9a-f]{32}\b"  # a token of provd, but not the id of an NVMe drive
)
# The installer logs 100 % also after an error.
_PROGRESS = re.compile(r"^INFO: progress +([0-9]{1,2})\.[0-9] %(?: - (.*))?$", re.MULTILINE)
# It goes on after other errors.
_FATAL = re.compile(
    r"^ERROR: (?:Installation failed|Installer setup error|Autoinstaller setup error): "
    r"(?:low level installer returned early: )?(.+)",
    re.MULTILINE | re.DOTALL,
)
_NO_ANSWER = re.compile(r"^INFO: Fetching answer file via HTTP failed: (.+)", re.MULTILINE)
# proxmox-fetch-answer logs an error only as its last line. The installer then opens a shell.
_GAVE_UP = re.compile(r"^ERROR: (.+)", re.MULTILINE)
# How provd refuses a machine. Before 9.2, the status follows the URL.
_REFUSED = re.compile(r" 404\b")


@frozen(kw_only=True)
class InstallerLog:
    """The progress and outcome of an installation, according to the installer's log files."""

    files: Mapping[str, str]
    percent: int | None
    """The progress. None until the installer begins its work on the disks."""
    step: str
    error: str
    """Why the installation failed. Empty: it has not."""
    lacks_answer: bool
    """Whether `error` is why the installer got no answer file.

    A refusal by provd is no error. provd has logged its reason, and the machine can boot again, for example
    after an operator has selected a disk.
    """
    wrote_nothing: bool
    """Whether the log proves that the installer has not written to any disk."""
    tables: tuple[str, ...]
    """The UUIDs of the machine's GPT partition tables while the installer ran."""

    @property
    def left_no_system(self) -> bool:
        """Whether the installer has failed before its system could boot.

        It also reports a failure if only one of several boot loaders is missing.
        """
        is_early = self.percent is not None and self.percent < MAKE_BOOTABLE
        return bool(self.error) and (is_early or self.wrote_nothing or self.lacks_answer)


def remove_secrets(text: str) -> str:
    """Replace the installation config, password hashes and provd's tokens in a log with `[removed]`."""
    return _SECRET.sub("[removed]", text)


def clean_log(report: bytes) -> str:
    """Decode an installer log, remove secrets and control characters, and limit its length."""
    text = remove_secrets(report.decode(errors="replace"))
    lines = (one_line(line.replace("\t", " "), LONGEST_LINE) for line in text.splitlines())
    return "\n".join(lines)[:LONGEST_LOG]


def parse_log(text: str) -> InstallerLog:
    """Split an installer log into its files, and extract progress, current step and error.

    `text` is from `clean_log`. Lines that are not understood have no effect.
    """
    start, *rest = _HEADER.split(text)
    files = {name: content.strip() for name, content in zip(rest[::2], rest[1::2], strict=True)}
    main = files.get(MAIN, "")
    steps = [(int(percent), step) for percent, step in _PROGRESS.findall(main)]
    percent, step = steps[-1] if steps else (None, "")
    error = _first(_FATAL, main)
    if "INFO: Installation done" in main:
        percent = 100
        step = "done"
    elif main and not error and start.startswith(EXITED):
        error = "it ended without a message. The machine may have too little memory"
    # Somebody at the console can start the installation after all.
    answer_error = "" if MAIN in files else _answer_error(files.get(FETCH, ""))
    has_begun = bool(steps) or COMMANDS in files or "INFO: Calling low-level installer" in main
    return InstallerLog(
        files=files,
        percent=percent,
        step=step,
        error=error or answer_error,
        lacks_answer=bool(answer_error),
        wrote_nothing=main.startswith("INFO: Starting auto installer") and not has_begun,
        tables=tuple(_TABLE.findall(start)),
    )


def _answer_error(fetch: str) -> str:
    """Return why the installer gave up fetching its answer file, from the text of fetch_answer.log.

    Empty while the installer still tries, and if provd has refused the machine.
    """
    final_error = _first(_GAVE_UP, fetch)
    cause = _first(_NO_ANSWER, fetch)
    if not final_error or _REFUSED.search(cause):
        return ""
    return cause or final_error


def _first(pattern: re.Pattern[str], text: str) -> str:
    """Return group 1 of the first match of `pattern` as one short line. Empty if there is no match."""
    match = pattern.search(text)
    return one_line(" ".join(match[1].split()), LONGEST_ERROR) if match else ""
