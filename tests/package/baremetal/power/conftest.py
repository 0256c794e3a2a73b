from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from package.baremetal.power.machine import Control, Machine
from provd.baremetal.power import confirmation, http_calls, steps
from provd.domain.hosts import HostOptions, Mac
from provd.store import hosts
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store
from provd.store.host_changes import AppState


@pytest.fixture
async def control(tmp_path: Path) -> AsyncIterator[Control]:
    with open_store(tmp_path / "provd.db") as store:
        app_state = AppState(store, ChangeSignal())
        mac = Mac("52:54:00:00:00:01")
        host = await app_state.change(
            lambda change: hosts.register(change.db, "nuc1", mac, "nuc", HostOptions(), change.at)
        )
        yield lambda settings: Machine(tmp_path, app_state, host, settings)


@pytest.fixture
def no_waiting(monkeypatch):
    """The simulated devices react at once."""
    monkeypatch.setattr(steps, "PAUSE_SECONDS", 0)
    monkeypatch.setattr(confirmation, "POLL_SECONDS", 0)
    monkeypatch.setattr(confirmation, "CONFIRM_SECONDS", 0)
    monkeypatch.setattr(steps, "ON_PAUSES", (0,) * len(steps.ON_PAUSES))
    monkeypatch.setattr(http_calls, "BUSY_PAUSES", (0,) * len(http_calls.BUSY_PAUSES))
