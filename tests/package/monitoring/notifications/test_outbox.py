"""A target learns of each problem that still exists, whatever it has missed."""

from collections.abc import AsyncIterator, Sequence
from datetime import timedelta
from pathlib import Path
from unittest.mock import patch

import pytest
from attrs import evolve

from provd.domain.activity import Event, NewActivity
from provd.domain.errors import StoreUnavailable
from provd.domain.notifications import Topic
from provd.monitoring.notifications.messages import message_of, news_of
from provd.monitoring.notifications.outbox import Outbox
from provd.store.change_signal import ChangeSignal
from provd.store.database import now, open_store
from provd.store.host_changes import AppState
from provd.store.monitoring.notifications import DeliveryProgress


def offline(name: str) -> NewActivity:
    return NewActivity(event=Event.NODE_OFFLINE, message=f"{name} is offline.", alert_id=f"offline:{name}")


@pytest.fixture(params=[False, True], ids=["person", "webhook"])
async def outbox(tmp_path: Path, request: pytest.FixtureRequest) -> AsyncIterator[Outbox]:
    progress = DeliveryProgress(
        target="a", last_id=0, topics=frozenset(Topic), error="it is off", is_behind=False
    )
    with open_store(tmp_path / "provd.db") as store:
        yield Outbox(app_state=AppState(store, ChangeSignal()), one_by_one=request.param, progress=progress)


def delivered(outbox: Outbox, standing: Sequence[NewActivity]) -> list[str]:
    found = []
    while (batch := outbox.next(lambda: standing)).lines or not batch.is_last:
        assert outbox.next(lambda: standing) == batch, "another attempt sends the same"
        text = message_of([news_of(line, None, "") for line in batch.lines], batch.expired, "").text
        found += [line.message for line in batch.lines if line.message in text]
        outbox.remove(batch)
    return found


async def test_only_news_that_no_longer_matters_expires(outbox: Outbox) -> None:
    old = [
        *[NewActivity(event=Event.OPERATION_DONE, message="Done.")] * 120,
        offline("pve1"),
        offline("pve2"),
        evolve(offline("pve2"), event=Event.NODE_BACK, message="pve2 is back."),
        NewActivity(event=Event.CERTIFICATE_EXPIRES, message="It expires."),
    ]
    await outbox.app_state.change(
        lambda change: [change.note(line, now() - timedelta(hours=30)) for line in old]
    )
    await outbox.app_state.note(offline("pve3"))
    found = delivered(outbox, [offline("pve1"), offline("pve3")])
    assert found == ["pve2 is back.", "It expires.", "pve3 is offline.", "pve1 is offline."]


async def test_each_problem_is_named_although_its_row_was_pruned(outbox: Outbox) -> None:
    problems = [offline(f"pve{number}") for number in range(25)]
    assert delivered(outbox, problems) == []
    await outbox.app_state.note(problems[0])
    await outbox.app_state.store.write(lambda db: db.execute("DELETE FROM activity"))
    assert delivered(outbox, problems) == [problem.message for problem in problems]


async def test_a_row_from_memory_is_not_repeated_when_it_is_written(outbox: Outbox) -> None:
    with patch.object(outbox.app_state.store, "write", side_effect=StoreUnavailable("the disk is full")):
        await outbox.app_state.note(offline("pve1"))
        assert delivered(outbox, []) == ["pve1 is offline."]
    await outbox.app_state.note(offline("pve2"))
    assert delivered(outbox, []) == ["pve2 is offline."]
