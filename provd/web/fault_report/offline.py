"""Writes a fault report while the daemon does not run."""

import stat
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from pathlib import Path

from provd.admin.doctor.doctor import DoctorReport
from provd.admin.settings.layers import Layers, load_file, no_file, with_stored
from provd.config.provisioning import DEFAULT_CONFIG, Config
from provd.config.yaml_file import Document
from provd.domain.checks import Check
from provd.domain.errors import ConfigError
from provd.proxmox.credentials.files import credentials_dir
from provd.store.admin import settings
from provd.store.database import now
from provd.store.read_only import open_read_only
from provd.system.keys import STATE_FILE_NAME, Seal, read_master_key
from provd.web.fault_report.document import Missing
from provd.web.fault_report.public import write_public_report
from provd.web.fault_report.report import ReportSources, attempt, need, write_report

INVALID = "the configuration is unreadable or invalid. `provd check-config` says why, and can quote secrets"


def write_offline(
    file: Path | None,
    environ: Mapping[str, str],
    wanted: str | None,
    why_offline: str,
    *,
    checks: Callable[[Config], Sequence[Check]],
    user: Callable[[Path], AbstractContextManager[None]],
    public: bool = False,
) -> str:
    """Return a fault report from the configuration file and the database, without the daemon.

    `wanted` selects the operation, and `checks` runs the doctor. `user` switches to the owner of a state
    directory, so that SQLite creates no file of root in it.
    """
    config: Config | Missing
    database: Path | Missing
    try:
        config = load_file(file, environ)
        database = config.paths.database
    except ConfigError:
        config = Missing(INVALID)
        database = _database_despite_errors(file, environ)

    def as_owner() -> AbstractContextManager[None]:
        """Return a context that runs as the owner of the database's directory, if that is known."""
        return user(database.parent) if isinstance(database, Path) else nullcontext()

    if isinstance(config, Config):
        with as_owner():
            config = _with_settings(config, environ)
    doctor = attempt(lambda: DoctorReport(now(), checks(need(config))))
    with as_owner():
        sources = ReportSources(
            config=config,
            database=database,
            doctor=doctor,
            daemon=Missing(why_offline),
            seal=attempt(lambda: _seal_beside(need(database))),
            credentials=credentials_dir(environ),
        )
        write = write_public_report if public else write_report
        return write(sources, wanted)


def _with_settings(config: Config, environ: Mapping[str, str]) -> Config | Missing:
    """Return `config` with the stored settings if the database can be read; `Missing` if that is invalid."""

    def stored() -> list[settings.StoredSetting]:
        """Read the stored settings from the database, which is opened read-only."""
        with open_read_only(config.paths.database) as db:
            return settings.everything(db)

    rows = attempt(stored)
    try:
        return with_stored(config, environ, [] if isinstance(rows, Missing) else rows)
    except ConfigError:
        return Missing(INVALID)


def _database_despite_errors(file: Path | None, environ: Mapping[str, str]) -> Path | Missing:
    """Return the database's path from an invalid configuration, by reading only its `paths` section.

    If that fails too, the default file gives the default path, and another file `Missing`. An invalid
    configuration is a common reason why provd does not start.
    """
    source = file or DEFAULT_CONFIG
    with suppress(ConfigError):
        document = Document(source)
        document.nest_keys(Config)
        document.values = {"paths": document.values.get("paths")}
        document.problems = []
        return Layers(document, environ).checked_config({}).paths.database
    if source == DEFAULT_CONFIG:
        return Layers(no_file(), environ).checked_config({}).paths.database
    return Missing(INVALID)


def _seal_beside(database: Path) -> Seal:
    """Return the seal with the key file next to the database. Unlike the daemon, it never creates a key."""
    return Seal(read_master_key(database.with_name(STATE_FILE_NAME), stat.S_IRWXO))
