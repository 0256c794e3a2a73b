"""Writes the file that a command saves, or standard output in its place."""

import os
import shlex
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import IO

import click

from provd.cli.errors import Failed, WrongUse
from provd.system.installation import in_docker

STDOUT = Path("-")
FILE = click.Path(dir_okay=False, allow_dash=True, readable=False, path_type=Path)
EXEC = "docker compose exec -T provd"


def default_file(name: str) -> Path:
    """Return the default output file: `name`, or standard output in the root directory of the container.

    In Docker, commands run in a directory that they cannot write, and that the owner does not see.
    """
    return STDOUT if in_docker() and Path.cwd() == Path("/") else Path(name)


def _saving_outside(command: Sequence[str], file: Path) -> str:
    """Return a shell line that runs `command` in the container and saves its output outside of it.

    Without `set -C`, a repeated command would empty the file, which may be the only recovery key.
    """
    return f"(set -C; {EXEC} {shlex.join(command)} > {shlex.quote(file.name)})"


def describe_file(file: Path) -> str:
    """Describe an output file for a message. In Docker, this includes the command that copies it out."""
    if file == STDOUT:
        return "standard output"
    if not in_docker():
        return str(file)
    fetch = _saving_outside(["cat", str(file.absolute())], file)
    return f"{file} in the container (to get it out: `{fetch}`)"


def cannot_write(file: Path, error: OSError, command: Sequence[str]) -> Failed:
    """Return the error for a file that could not be written, with advice on where else to save it.

    `command` has provd's arguments before the name of the file. If it is empty, the place is fixed, and there
    is no advice.
    """
    if not command:
        return Failed(f"Cannot write {file}: {error.strerror}")
    advice = "Choose another place" + (f" with {command[-1]}" if command[-1] in ("--output", "--to") else "")
    if in_docker():
        line = _saving_outside(["provd", *command, "-"], file)
        advice = f"To save it outside the container, run `{line}`"
    return Failed(f"Cannot write {file}: {error.strerror}. {advice}")


@contextmanager
def writing(
    file: Path, command: Sequence[str], *, is_text: bool = False, replaces: bool = True, mode: int = 0o600
) -> Iterator[IO[bytes]]:
    """Open an output file for writing, or stdout for `-`. Only text may go to a terminal.

    After a failure, no incomplete file is left, and an older one is unchanged. Without `replaces`, the file
    must not exist. `command` is for the advice of `cannot_write`.
    """
    if file == STDOUT:
        if sys.stdout.isatty() and not is_text:
            hint = f", and use `{EXEC}`" if in_docker() else ""
            raise WrongUse(f"A terminal would damage this file. Redirect it with `> FILE`{hint}")
        yield sys.stdout.buffer
        sys.stdout.buffer.flush()
        return
    new = file.with_name(f".provd-{os.urandom(6).hex()}") if replaces else file
    try:
        with open(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb") as target:
            try:
                yield target
                target.flush()
                os.fsync(target.fileno())
                new.replace(file)
            except BaseException:
                new.unlink(missing_ok=True)
                raise
    except OSError as exc:
        if exc.filename not in (None, str(new), new):  # The source has failed.
            raise
        raise cannot_write(file, exc, command) from exc
