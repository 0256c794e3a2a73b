"""Pages and records say what provd has last observed, and how old that is."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.web.page_lab import Page, end, get, host_in, html
from package.web.recovery import made_up
from package.web.stored_cluster import guests_of, open_cluster, see
from provd.cluster.drain.away import follow_guests, put_guest
from provd.domain.guests.copy_time import ANY_TIME, how_old
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.domain.recovery.failback import RescuedGuest
from provd.domain.recovery.forecast import words
from provd.store import operations
from provd.store.baremetal import installer_logs
from provd.store.database import now
from provd.store.guests import guests_away
from provd.store.recovery import failback
from provd.web.recovery.forecast_page import forecast_context

AT = made_up.AT
HOUR = timedelta(hours=1)


@pytest.mark.parametrize(
    ("dated", "earliest", "alone", "in_row", "in_answer"),
    [
        (AT - 3 * HOUR, None, "3 h old", "3 h", "data up to 3 h old"),
        (AT - 3 * HOUR, AT - 9 * HOUR, "up to 9 h old", "Up to 9 h", "data up to 9 h old"),
        (AT + 3 * HOUR, AT - 9 * HOUR, "up to 9 h old", "Up to 9 h", "data up to 9 h old"),
        (AT - 3 * HOUR, ANY_TIME, "of unknown age", "Unknown", "data of unknown age"),
        (AT + 3 * HOUR, ANY_TIME, "dated 3 h in the future", "Unknown", "data of unknown age"),
    ],
    ids=["certain", "uncertain", "future with a limit", "no limit", "future"],
)
def test_a_summary_gives_the_older_limit(dated, earliest, alone, in_row, in_answer):
    guest = made_up.guest(100, "web")
    guest = evolve(guest, volumes=(evolve(guest.volumes[0], data_at=dated, earliest=earliest),))
    assert how_old(dated, AT, earliest) == alone
    assert words.data_age(guest, AT) == in_row
    [answer] = words.answers(made_up.node("pve1", guest, made_up.guest(101, "mail", minutes=5))).values()
    assert in_answer in answer


def test_the_forecast_is_as_old_as_its_oldest_node():
    old, *others = made_up.homelab()
    assert forecast_context([evolve(old, at=AT - 9 * HOUR), *others], [])["checked_at"] == AT - 9 * HOUR


async def test_the_card_of_rescued_guests_says_where_each_is_now(tmp_path):
    dns, files, media, *others = guests_of(3)
    async with open_cluster(tmp_path, 3) as parts:
        for guest in (dns, files, media):
            rescued = RescuedGuest(vmid=guest.vmid, kind="qemu", name=guest.name, at=now(), settings={})
            await parts.store.write(lambda db, rescued=rescued: failback.put(db, 3, rescued))
        await see(parts, [dns, evolve(files, node="pve3"), *others])
        places = "VM 100 (dns) is on pve1, VM 101 (files) is already on pve3, VM 102 (media) no longer exists"
        assert places in Page(await html(parts, "/hosts/3")).text
        monitor = parts.monitoring.cluster_monitor
        monitor.last = evolve(monitor.last, survey=evolve(monitor.last.survey, at=now() - HOUR))
        assert "VM 100 (dns) is on an unknown node" in Page(await html(parts, "/hosts/3")).text


@pytest.mark.parametrize(
    ("recorded", "operation", "is_kept"),
    [("pve2", None, False), ("", None, True), ("pve2", "runs", True), ("pve2", "has ended since", True)],
)
async def test_a_guest_is_only_back_if_no_migration_can_be_newer_than_the_list(
    tmp_path, recorded, operation, is_kept
):
    async with open_cluster(tmp_path, 3) as parts:
        seen_at = now()

        def write(change):
            put_guest(change.db, 1, 100, recorded, may_restart=False)
            if operation:
                begun = operations.open_(change.db, parts.app_state.host(1), Kind.REBOOT, "me", change.at)
                if operation != "runs":
                    end(change, begun, Outcome.CANCELLED)

        await parts.app_state.change(write)
        await parts.app_state.change(lambda change: follow_guests(change, guests_of(3), seen_at))
        assert bool(parts.store.read(lambda db: guests_away.of(db, 1))) is is_kept


@pytest.mark.parametrize(("state", "is_shown"), [(State.INSTALLING, True), (State.FIRST_BOOT, False)])
async def test_the_progress_of_the_installer_ends_with_the_installation(parts, state, is_shown):
    await host_in(parts, state)
    log = "==> auto_installer.log <==\nINFO: progress   2.0 % - create partitions\n"
    await parts.store.write(lambda db: installer_logs.put(db, 1, log))
    text = Page(await html(parts, "/ops/1")).text
    assert "Installer log" in text
    assert ("2% · create partitions" in text) is is_shown


async def test_the_health_says_whether_it_is_from_before_the_start(tmp_path):
    for nodes, is_current in ((3, True), (0, False)):
        async with open_cluster(tmp_path, nodes) as parts:
            health = await (await get(parts, "/api/health")).get_json()
            assert (len(health["nodes"]), health["is_current"]) == (3, is_current)
