"""The result of a finished operation stands above its steps and log."""

import pytest
from attrs import evolve

from package.web.page_lab import Page, host_in, html
from package.web.stored_cluster import open_cluster
from provd.domain.errors import Reason
from provd.domain.lifecycle import State
from provd.domain.operations import TRAITS, Kind, Outcome
from provd.store import operations
from provd.web.operations.result import result_of


@pytest.mark.parametrize(
    ("state", "shown"), [(State.READY, ["result"]), (State.FAILED, ["failure"]), (State.INSTALLING, [])]
)
async def test_the_result_comes_first(parts, state, shown):
    await host_in(parts, state)
    ids = Page(await html(parts, "/ops/1")).all("id")
    assert [name for name in ids if name in ("result", "failure", "steps", "log")] == [*shown, "steps", "log"]


async def test_no_kind_reports_a_plain_success_after_a_problem(parts):
    await host_in(parts, State.READY)
    rebuild = parts.store.read(lambda db: operations.get(db, 1))
    failed = evolve(parts.sequencer.rows(rebuild)[0], outcome=Outcome.FAILED, detail="no room")
    for kind in Kind:
        done = evolve(rebuild, kind=kind, reason=Reason(""))
        title = TRAITS[kind].done.format(host="pve1")
        assert result_of(done, []).title == title
        for result in (result_of(done, [failed]), result_of(evolve(done, reason=Reason("no room")), [])):
            assert result.title == f"{title}, with problems"
            assert "no room" in result.problems[0].lower()


async def test_an_update_says_what_it_has_changed(tmp_path):
    async with open_cluster(tmp_path, 1) as parts:
        ids = Page(await html(parts, "/ops/1")).all("id")
    assert ids.index("result") < ids.index("update-result") < ids.index("steps")
