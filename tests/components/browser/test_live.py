"""Each open page shows the same as a reloaded one, while each kind of operation runs.

Store, event stream and scripts are real. The steps of each kind are recorded, but not performed. They write
no activity row, which is the hardest case for a page. The timers of the pages are off.
The tests that perform real operations make the same comparison, with `browser.live`.
"""

import re
from functools import partial

import pytest
from playwright.sync_api import expect

from package.provisioning.selftest.selftest_machine import TEST
from package.web.page_lab import sighted
from package.web.stored_cluster import see
from provd.domain.baremetal.rehearsal import Rehearsal
from provd.domain.baremetal.wipe import Wipe
from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import Mac
from provd.domain.operations import UNEXPLAINED, Kind, OperationOptions, Outcome, kind_words
from provd.domain.updates.packages import UpdateReport, Updates
from provd.store import operations, steps
from provd.store.baremetal import rehearsals, selftests, wipes
from provd.store.database import now
from provd.store.recovery import forecast
from provd.store.updates import pending, rollouts
from provd.web.app import create_app
from provd.web.http.request_security import ROUTES, Plane
from support.browser.contexts import open_context
from support.browser.dashboard import open_dashboard
from support.browser.live import compare, open_tab
from support.browser.pages import never_loaded_again, open_page

PAGES = (
    "/",
    "/add",
    "/updates",
    "/recovery",
    "/recovery/sheet",
    "/cluster",
    "/images",
    "/doctor",
    "/access",
    "/settings",
    "/security",
    "/manual",
    "/hosts/1",
    "/hosts/2",
    "/hosts/1/add",
    "/hosts/1/files",
    "/hosts/join",
    "/ops",
    "/ops/1",
)
FIXED = ("/api/docs", "/manual/.+", "/ops/1/certificate")
"""No operation changes their content."""
ROLLOUTS = (Kind.REBUILD, Kind.UPDATE, Kind.REBOOT)

NO_TIMERS = """{
    const set = setTimeout;
    window.setTimeout = (work, wait, ...more) => (wait && wait % 1000 === 0 ? 0 : set(work, wait, ...more));
}"""
"""Drops timers of whole seconds, which would hide a missing event."""


@pytest.fixture(scope="module")
def dashboard(tmp_path_factory):
    with open_dashboard(tmp_path_factory.mktemp("live"), 3) as dashboard:
        yield dashboard


@pytest.fixture(scope="module")
def tabs(chromium, dashboard):
    with open_context(chromium, dashboard, width=360, motion="reduce") as context:
        context.add_init_script(NO_TIMERS)
        found = {"/": context.new_page()}
        open_page(found["/"], "/")
        found |= {path: open_tab(found["/"], path) for path in PAGES[1:]}
        with never_loaded_again(*(tab for path, tab in found.items() if path != "/ops/1")):
            yield found


async def write(parts, work):
    return await parts.store.write(work)


async def begin(parts, kind):
    host = parts.app_state.host(1)
    rows = parts.sequencer.plan(kind, host, OperationOptions())

    def record(db):
        end(db)
        if kind in ROLLOUTS:
            rollouts.start(
                db, [1, 2], started_by="a test", restart_guests=True, window=None, at=now(), kind=kind
            )
        operation = operations.open_(db, host, kind, "a test", now())
        if kind is Kind.WIPE:
            wipes.put(db, operation.id, Wipe(disks=()))
        if kind is Kind.SELFTEST:
            selftests.put(db, operation.id, TEST)
        if kind is Kind.REHEARSAL:
            rehearsal = Rehearsal(mac=host.mac, image="lab", can_reboot=True, disks=DiskSelection(names=()))
            rehearsals.put(db, operation.id, rehearsal)
        steps.put(db, operation.id, rows)
        steps.start_next(db, operation.id, now())
        return operation.id

    return await parts.store.write(record)


def advance(operation_id, db):
    steps.end_current(db, operation_id, Outcome.DONE, "", now())
    steps.start_next(db, operation_id, now())


def end(db):
    for operation in operations.active(db):
        operations.close(db, operation.id, Outcome.DONE, UNEXPLAINED, now())
    rollouts.end(db, now())


@pytest.mark.parametrize("kind", Kind)
def test_pages_follow_an_operation(dashboard, tabs, kind):
    """Each one begins with the end of the one before."""
    operation_id = dashboard.do(begin, kind)
    open_page(tabs["/ops/1"], f"/ops/{operation_id}")
    dashboard.do(write, partial(advance, operation_id))
    expect(tabs["/ops/1"].locator("#steps")).to_be_attached()
    assert kind_words(kind) in compare(*tabs.values())[tabs["/ops/1"]].lower()


def test_pages_and_their_numbers_follow_the_cluster(dashboard, tabs):
    dashboard.do(write, end)
    numbers = tabs["/manual"].locator(".page-count:visible")
    expect(numbers).to_have_text(["3 with updates", "1 at risk"])
    dashboard.do(sighted, Mac.parse("bc:24:11:00:00:01"), "192.0.2.7", "PXE")
    dashboard.do(see, dead=["pve2"])
    compare(*tabs.values())
    dashboard.do(see)
    dashboard.do(write, lambda db: pending.put_report(db, 3, UpdateReport(at=now(), updates=Updates())))
    # A node that is not checked yet is not at risk.
    dashboard.do(write, forecast.forget)
    compare(*tabs.values())
    expect(numbers).to_have_text(["1 discovered", "2 with updates"])


def test_no_page_is_left_out(dashboard):
    for rule in create_app(dashboard.parts).url_map.iter_rules():
        path = re.sub("<.*?>", "{}", rule.rule)
        route = next(route for route in ROUTES if re.fullmatch(route.rules, path))
        if route.page and route.plane is Plane.OPERATOR:
            assert re.fullmatch("|".join(PAGES + FIXED), path.replace("{}", "1"))
