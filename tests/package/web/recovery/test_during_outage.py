"""The page Recovery while a node is dead."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.web.page_lab import Page, html
from package.web.stored_cluster import open_cluster, see
from provd.domain.lifecycle import State
from provd.store import hosts
from provd.store.database import now, timestamp
from provd.store.recovery import forecast


@pytest.fixture
async def parts(tmp_path):
    async with open_cluster(tmp_path, 3) as parts:
        await see(parts, dead=["pve3"])
        yield parts


async def recovery(parts):
    return Page(await html(parts, "/recovery"))


async def test_it_leads_to_the_rescue_and_asks_for_no_backup_of_the_dead(parts):
    page = await recovery(parts)
    assert "Get the guests running" in await html(parts, page.by_id("offline-pve3")["href"])
    assert "Run now" not in page.text
    await see(parts)
    page = await recovery(parts)
    assert "Run now" in page.text
    assert "offline-pve3" not in page.all("id")


async def test_results_that_counted_on_the_dead_node_are_stale_until_the_next_check(parts):
    page = await recovery(parts)
    assert "none" not in page.all("data-risk")
    assert "for pve1, pve2: pve3 went offline after the last check" in page.text
    again = [evolve(stored, at=now()) for stored in parts.store.read(forecast.everyone).values()]
    await parts.store.write(lambda db: forecast.replace_all(db, again))
    assert [current.node for current in parts.recovery.forecasts.current() if current.problem] == ["pve3"]


async def test_the_page_counts_like_the_navigation(parts):
    await see(parts, dead=["pve2"])
    text = (await recovery(parts)).text
    assert "Recovery 1 at risk" in text
    assert "1 of 3 nodes is at risk." in text


@pytest.mark.parametrize("state", [State.JOINING, State.READY])
@pytest.mark.parametrize(("minutes", "is_current"), [(30, False), (10, True)])
async def test_a_result_from_before_a_new_system_asks_for_no_backup(parts, state, minutes, is_current):
    def write(db):
        db.execute(
            "UPDATE hosts SET registered_at = ?1, state_since = ?1", (timestamp(now() - timedelta(1)),)
        )
        hosts.set_state(db, 3, state, now() - timedelta(minutes=20))
        at = now() - timedelta(minutes=minutes)
        forecast.replace_all(db, [evolve(record, at=at) for record in forecast.everyone(db).values()])

    await parts.store.write(write)
    await see(parts)
    assert [not current.problem for current in parts.recovery.forecasts.current()] == [True, True, is_current]
    assert ("See the fix" in await html(parts, "/")) is is_current
    assert ("Run now" in (await recovery(parts)).text) is is_current
