"""Downloads wait for the internet if they have failed without it."""

from contextlib import nullcontext
from unittest.mock import AsyncMock

import pytest

from provd.cluster.infrastructure_guests import uplink
from provd.domain.errors import Incomplete
from provd.provisioning.rebuild.steps import offline_install
from support.fake_root import FakeRoot


@pytest.mark.parametrize(
    ("before", "after", "has_failed", "waits"),
    [
        (False, True, True, True),
        (True, False, True, True),
        (True, True, True, False),
        (False, False, False, False),
    ],
)
async def test_the_router_can_come_or_go_during_the_downloads(monkeypatch, before, after, has_failed, waits):
    unfinished_work = {"restore_packages": ""} if has_failed else {}
    context = AsyncMock(
        mark_unfinished=AsyncMock(side_effect=unfinished_work.setdefault),
        has_unfinished=unfinished_work.__contains__,
        has_done=lambda step: step == offline_install.CATCH_UP.name,
        incomplete=lambda _, message: Incomplete(message),
    )
    monkeypatch.setattr(uplink, "reaches_repository", AsyncMock(return_value=before))
    await offline_install.CATCH_UP.do(context)
    uplink.reaches_repository.return_value = after
    with pytest.raises(Incomplete) if waits else nullcontext():
        await offline_install.AWAIT.do(context)


@pytest.mark.parametrize(("has", "answers"), [("InRelease", True), ("Release", True), ("README", False)])
async def test_a_repository_answers_with_either_index(tmp_path, has, answers):
    node = FakeRoot(tmp_path)
    node.program("apt-get", "echo \"'http://mirror.example/InRelease' InRelease 0\"")
    node.program("apt-helper", f'[ "$2" = http://mirror.example/{has} ]')
    assert await uplink.reaches_repository(node.run) == answers
