"""The page that lists all operations."""

import pytest

from package.web.page_lab import Page, end, host_in, html, register
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.store import operations
from provd.web.http.request_security import class_of
from provd.web.rendering import RECENT


async def test_pages_through_all_operations_from_the_newest(parts):
    host = await register(parts, "pve1")

    def add(change):
        for _ in range(2 * RECENT):
            end(change, operations.open_(change.db, host, Kind.REBOOT, "me", change.at), Outcome.DONE)

    await parts.app_state.change(add)
    assert "/ops" in Page(await html(parts, "/")).all("href")
    first = Page(await html(parts, "/ops"))
    [older] = [link for link in first.all("href") if link.startswith("/ops?")]
    last = Page(await html(parts, older))
    listed = first.all("data-operation") + last.all("data-operation")
    assert listed == [str(number) for number in range(2 * RECENT, 0, -1)]
    assert "Older" not in last.text


@pytest.mark.parametrize("before", ["", "x", "-1", "0", "%C2%B2", "9" * 30])
async def test_an_invalid_page_shows_the_newest_operations(parts, before):
    host = await host_in(parts, State.READY)
    await parts.provisioning.registry.remove(host.id, "a test")
    assert "rebuild 1 of pve1" in Page(await html(parts, f"/ops?before={before}")).text


def test_has_the_access_rules_of_one_operation():
    assert class_of("/ops") is class_of("/ops/1") is not None
