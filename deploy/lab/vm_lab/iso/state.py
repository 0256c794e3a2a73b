"""The directory of a trial: its disks, provd's state, and the steps that have passed."""

import fcntl
import hashlib
import json
import os
import secrets
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import cattrs
from attrs import asdict, define, field, frozen

from deploy.lab.cluster.locked_file import write_document
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.options import BootMode, Options, Release, Source, Url
from deploy.lab.vm_lab.iso.requirements import TEMPORARY_FILES

PROGRESS_FILE = "trial.json"
IMAGES = "images"
"""The folder in provd's state that no step after the import changes."""


@frozen
class Image:
    name: str
    sha256: str


@define(kw_only=True)
class Progress:
    iso: str
    """What `--iso` has named."""
    is_zfs: bool = False
    image: Image | None = None
    """None until the ISO is imported."""
    root_password: str = field(factory=lambda: secrets.token_hex(8))
    """The one in provd's configuration."""
    container_marker: str = field(factory=lambda: secrets.token_hex(16))
    node_passwords: dict[str, str] = field(factory=dict)
    """Root's password on each node, after the last step that has passed."""
    passed: dict[str, BootMode] = field(factory=dict)
    """The keys of the steps that have passed, and how their machine has booted."""
    has_unfinished_step: bool = False
    """Whether provd and the machines have to return to their snapshots."""

    def password_of(self, node: str) -> str:
        return self.node_passwords.get(node, self.root_password)


@define(kw_only=True)
class TrialState:
    directory: Path
    is_kept: bool
    progress: Progress

    @property
    def _provd_state(self) -> Path:
        return self.directory / "state"

    @property
    def _provd_snapshot(self) -> Path:
        return self.directory / "state-before-step"

    def save(self) -> None:
        write_document(self.directory / PROGRESS_FILE, asdict(self.progress))

    def take_provd_snapshot(self) -> None:
        """Copy the state of provd, which is stopped."""
        shutil.rmtree(self._provd_snapshot, ignore_errors=True)
        shutil.copytree(self._provd_state, self._provd_snapshot, ignore=shutil.ignore_patterns(IMAGES))

    def roll_provd_back(self) -> None:
        for path in self._provd_state.iterdir():
            if not path.is_dir():
                path.unlink()
            elif path.name != IMAGES:
                shutil.rmtree(path)
        shutil.copytree(self._provd_snapshot, self._provd_state, dirs_exist_ok=True)


@contextmanager
def open_state(options: Options) -> Iterator[TrialState]:
    """Open or create the directory, for this process alone. A temporary one is deleted. Raises `Failed`."""
    with ExitStack() as stack:
        directory = options.state or Path(
            stack.enter_context(tempfile.TemporaryDirectory(prefix="provd-try.", dir=TEMPORARY_FILES))
        )
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        file = directory / PROGRESS_FILE
        if not file.exists() and any(path.name != "lost+found" for path in directory.iterdir()):
            raise Failed(f"{directory} has other files. Set PROVD_STATE_DIR to a new or empty directory")
        stack.enter_context(_locked(directory))
        iso = _identity(options.source)
        progress = _read_progress(file) if file.exists() else Progress(iso=iso)
        image = progress.image
        if image is not None and (progress.iso != iso or options.sha256 not in (None, image.sha256)):
            raise Failed(
                f"{directory} has a trial of another ISO: {image.name}, from {progress.iso}. "
                "Name that ISO again, or set PROVD_STATE_DIR to a new directory"
            )
        if progress.passed and progress.is_zfs != options.zfs:
            raise Failed(
                f"{directory} has a trial {'with' if progress.is_zfs else 'without'} --zfs. "
                "Continue it like that, or set PROVD_STATE_DIR to a new directory"
            )
        progress.iso = iso
        progress.is_zfs = options.zfs
        state = TrialState(directory=directory, is_kept=options.state is not None, progress=progress)
        state.save()
        (directory / "state").mkdir(mode=0o700, exist_ok=True)
        yield state


@contextmanager
def _locked(directory: Path) -> Iterator[None]:
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Failed(f"Another trial runs in {directory}. Stop it, or use another directory") from None
        yield
    finally:
        os.close(descriptor)


def _read_progress(file: Path) -> Progress:
    try:
        return cattrs.structure(json.loads(file.read_text()), Progress)
    except (ValueError, cattrs.BaseValidationError) as error:
        raise Failed(f"Cannot read {file}. Set PROVD_STATE_DIR to a new directory") from error


def _identity(source: Source) -> str:
    match source:
        case Release(number):
            return f"release {number}"
        case Url(address):
            return address
        case file:
            with file.open("rb") as iso:
                return f"the file with the SHA-256 {hashlib.file_digest(iso, 'sha256').hexdigest()}"
