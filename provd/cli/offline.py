"""Commands that also work while provd is not running, for example before its first start.

As root, they open files as the owner of the state directory, so that provd can open the new ones.
"""

import os
import pwd
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from io import BufferedReader
from pathlib import Path
from shutil import copyfileobj
from tempfile import TemporaryDirectory
from typing import IO, TypedDict, cast

import attrs
import trio

from provd.admin.doctor.checks import LISTENING, examine
from provd.admin.doctor.doctor import router_snippets
from provd.admin.doctor.storage import check_credentials
from provd.admin.settings import review
from provd.admin.settings.keys import ROOT_HASH, why_not_stored
from provd.admin.settings.layers import load_file, load_settings
from provd.baremetal.images.import_progress import ImportProgress
from provd.baremetal.images.library import ImageLibrary
from provd.cli import views
from provd.cli.admin.credential_files import check_credential_files
from provd.config.provisioning import Config, describe
from provd.daemon import lock_state_dir
from provd.domain.activity import Event, NewActivity
from provd.domain.checks import Check, Result, checks_view, healthy
from provd.domain.errors import ConfigError, NotFound, Refused, StoreError
from provd.domain.roles import Role
from provd.domain.text.secrets import MASK, Secret
from provd.proxmox.credentials.files import credentials_dir
from provd.store.admin import settings
from provd.store.admin.auth import User
from provd.store.backup import back_up
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, open_store
from provd.store.host_changes import AppState, Change
from provd.store.restore import KEPT, restore
from provd.system.small_files import exists
from provd.web.admin.running import read_configured_files
from provd.web.baremetal.images import image_view
from provd.web.fault_report.offline import write_offline
from provd.web.http import auth
from provd.web.http.tls import fingerprint_to_compare

LARGEST_BACKUP = 16 << 30
SQLITE_HEADER = b"SQLite format 3\0"


class DoctorResult(TypedDict):
    """What the doctor reports with and without the daemon."""

    healthy: bool | None
    checks: Sequence[views.CheckView]


def owner_of(directory: Path) -> pwd.struct_passwd | None:
    """Return the user who owns the directory, if this process is root and the owner is not. Otherwise None.

    Raises `Refused` if the owner has no account.
    """
    if os.geteuid() != 0 or not exists(directory) or (uid := directory.stat().st_uid) == 0:
        return None
    try:
        return pwd.getpwuid(uid)
    except KeyError:
        raise Refused(f"{directory} belongs to the unknown user {uid}") from None


@contextmanager
def as_owner(directory: Path) -> Iterator[None]:
    """As root, open files as the owner of the state directory, so that provd can open them later."""
    if (owner := owner_of(directory)) is None:
        yield
        return
    groups = os.getgroups()
    group = os.getegid()
    os.initgroups(owner.pw_name, owner.pw_gid)
    os.setegid(owner.pw_gid)
    os.seteuid(owner.pw_uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(group)
        os.setgroups(groups)


@contextmanager
def open_state(config: Config) -> Iterator[Store]:
    """Lock the state directory, and open the database as its owner.

    Raises `ConfigError` if a daemon uses this state.
    """
    state_dir = config.paths.state_dir
    with as_owner(state_dir), lock_state_dir(state_dir), open_store(config.paths.database) as store:
        yield store


def check_config(file: Path | None) -> tuple[str, list[Check]]:
    """Validate the configuration, and return the active settings as text, and checks for what they lack.

    Raises `ConfigError` with all mistakes.
    """
    config = load_settings(file, os.environ)
    has_file = exists(config.source)
    with as_owner(config.paths.state_dir):
        if has_file and not os.access(config.source, os.R_OK, effective_ids=True):
            raise ConfigError(f"provd's user cannot read {config.source}")
        check_credential_files(config, os.environ)
        types = read_configured_files(config, os.environ)
        review.require_working_types(config, types)
    origin = f"{types.path}: " if types.from_file == types.current and types.current else ""
    names = f"{origin}{len(types.current)} server types: {', '.join(sorted(types.current))}"
    # The sealing key can be a credential of the service, so the stored hash is not opened.
    if any(setting.key == ROOT_HASH for setting in settings.peek(config.paths.database)):
        config.credentials = attrs.evolve(config.credentials, root_password_hash=Secret(MASK))
    checks = [
        *([] if config.network_confirmed else [review.unconfirmed_network()]),
        review.root_password(config.credentials.root_password_hash is not None),
        review.example_values(config, types),
    ]
    return f"{describe(config)}\n{names}", [check for check in checks if check.result is not Result.OK]


def examine_network(file: Path | None, listening: float | None) -> DoctorResult:
    """Run the doctor's checks without the daemon, and return the result as the API would.

    `listening` is how many seconds to wait for replies. With None, no packets are sent.
    """
    checks = run_checks(load_settings(file, os.environ), listening)
    return {"healthy": healthy(checks), "checks": checks_view(checks)}


def run_checks(config: Config, listening: float | None) -> list[Check]:
    """Run the doctor's checks in this process. Credentials are checked with the rights of provd's user.

    `listening` is how many seconds to wait for replies. With None, no packets are sent.
    """
    credentials = credentials_dir(os.environ)
    with as_owner(config.paths.state_dir):  # root can read all files, but provd cannot
        readable = list(check_credentials(config.credentials, credentials))
    checks = trio.run(partial(examine, config, os.environ, listening=listening))
    return [*(check for check in checks if check.name != "credentials"), *readable]


def fault_report(
    config_file: Path | None, operation: str | None, why_offline: str, *, public: bool = False
) -> str:
    """Return a fault report that is made from the configuration file and the database, without the daemon.

    Raises `NotFound` for an unknown operation.
    """
    return write_offline(
        config_file,
        os.environ,
        operation,
        why_offline,
        checks=partial(run_checks, listening=LISTENING),
        user=as_owner,
        public=public,
    )


def list_routers(file: Path | None) -> Sequence[Mapping[str, str]]:
    """Return the PXE boot settings to enter in each known kind of router, without the daemon."""
    return [attrs.asdict(snippet) for snippet in router_snippets(load_settings(file, os.environ))]


def import_image(
    file: Path | None,
    iso: Path,
    sha256: str | None,
    name: str | None,
    make_default: bool,
    progress: ImportProgress,
) -> views.ImageView:
    """Import an installer ISO while the daemon is stopped, and return the image as the API would."""
    config = load_settings(file, os.environ)
    with open_state(config) as store:
        if not os.access(iso, os.R_OK, effective_ids=True):
            raise Refused(f"provd's user cannot read {iso}. Start provd first, to upload the file")
        library = ImageLibrary(config, AppState(store, ChangeSignal()))
        work = partial(
            library.import_iso,
            iso.absolute(),
            by="the command line",
            sha256=sha256,
            name=name,
            make_default=make_default,
            progress=progress,
        )
        return image_view(library, trio.run(work))


def create_sign_in_link(file: Path | None, user: str, role: Role) -> views.LinkView:
    """Create a sign-in link while the daemon is stopped.

    Returns its URL and the certificate's fingerprint.
    """
    config = load_settings(file, os.environ)
    with open_state(config) as store:
        link = trio.run(
            partial(auth.create_sign_in_link, store, config.dashboard_url, user=User(name=user, role=role))
        )
        return {"url": link.reveal(), "fingerprint": fingerprint_to_compare(config)}


def unset_settings(file: Path | None, keys: Sequence[str]) -> None:
    """Delete stored settings while the daemon is stopped.

    It does not read the stored values, so it also removes one that keeps provd from starting.
    """
    for key in keys:
        if reason := why_not_stored(key):
            raise ConfigError(f"{key}: {reason}")
    config = load_file(file, os.environ)

    def remove(change: Change) -> None:
        """Delete the keys in this transaction, and record those that existed in the activity log."""
        if removed := [key for key in keys if settings.remove(change.db, key)]:
            message = f"the command line changed the settings: {', '.join(removed)}"
            change.note(NewActivity(event=Event.SETTINGS_CHANGED, message=message))

    if not exists(config.paths.database):
        raise NotFound(f"there is no database {config.paths.database} yet")
    with open_state(config) as store:
        trio.run(partial(AppState(store, ChangeSignal()).change, remove, deletes_secrets=True))


def save_backup(file: Path | None, target: IO[bytes]) -> None:
    """Write a consistent copy of the database to `target`, while the daemon is stopped."""
    config = load_settings(file, os.environ)
    if not exists(config.paths.database):
        raise NotFound(f"there is no database {config.paths.database} yet")
    copy = config.paths.state_dir / "provd.copy.db"
    with open_state(config) as store:
        store.read(lambda db: back_up(db, copy))
        with copy.open("rb") as source:
            copy.unlink()
            copyfileobj(source, target)


def check_backup_file(source: BufferedReader, header: bytes) -> None:
    """Raise `StoreError` if a backup file is too large, or does not begin with `header`.

    A wrong file, such as an ISO, must not fill the state directory.
    """
    if os.fstat(source.fileno()).st_size > LARGEST_BACKUP:
        raise StoreError(f"cannot restore {source.name}: it is larger than {LARGEST_BACKUP >> 30} GiB")
    if not source.peek(len(header)).startswith(header):
        raise StoreError(f"cannot restore {source.name}: it is not a database of provd")


def restore_backup(file: Path | None, backup: Path) -> tuple[Path | None, list[str]]:
    """Replace the database with a backup while the daemon is stopped. `-` reads it from stdin.

    Returns where the replaced database is kept, if there was one, and the titles of the paused operations.
    """
    config = load_file(file, os.environ)
    state_dir = config.paths.state_dir
    with ExitStack() as stack:
        # Opened as root, because provd's user may not be able to read them.
        sources = {
            suffix: stack.enter_context(path.open("rb"))
            for suffix in ("", "-wal")
            if exists(path := backup.with_name(f"{backup.name}{suffix}"))
        }
        if backup == Path("-"):
            backup = Path("stdin")
            sources = {"": cast("BufferedReader", sys.stdin.buffer)}
        for suffix, source in sources.items():
            check_backup_file(source, b"" if suffix else SQLITE_HEADER)
        stack.enter_context(as_owner(state_dir))
        stack.enter_context(lock_state_dir(state_dir))
        directory = Path(stack.enter_context(TemporaryDirectory(dir=state_dir)))
        for suffix, source in sources.items():
            with (directory / f"{backup.name}{suffix}").open("wb") as target:
                copyfileobj(source, target)
        kept = state_dir / KEPT if exists(config.paths.database) else None
        paused = restore(directory / backup.name, config.paths.database, original=backup)
    return kept, [f"{operation.noun} {operation.id} of {operation.hostname}" for operation in paused]
