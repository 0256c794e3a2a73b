"""The installer's progress and log, for the operation's page and the API."""

from collections.abc import Sequence
from typing import TypedDict

from provd.baremetal.installer.log import parse_log
from provd.domain.lifecycle import State
from provd.domain.operations import Operation
from provd.store import activity
from provd.store.baremetal import installer_logs
from provd.store.database import Store


class InstallerFileView(TypedDict):
    name: str
    text: str
    """Shortened, without password hash and tokens."""


class InstallerLogView(TypedDict):
    percent: int | None
    """As last reported. null: it has reported none, or has finished since."""
    step: str
    error: str
    files: Sequence[InstallerFileView]
    """Empty if the machine has sent no log."""


def installer_log_view(store: Store, operation: Operation) -> InstallerLogView:
    """Return the progress, error and log files that the Proxmox installer has sent during an operation."""
    log = parse_log(store.read(lambda db: installer_logs.of(db, operation.id)))
    changes = store.read(lambda db: activity.state_change_rows(db, operation.id))
    # The last reports are lost if provd was stopped, or the machine has rebooted before it sent them.
    has_finished = any(row.after in (State.INSTALLED, State.FIRST_BOOT) for row in changes)
    is_outdated = has_finished and not log.error and log.percent != 100
    return {
        "percent": None if is_outdated else log.percent,
        "step": "" if is_outdated else log.step,
        "error": log.error,
        "files": [{"name": name, "text": text} for name, text in log.files.items()],
    }
