"""A node that answers gets `deadlines.read`, and one that does not is given up sooner."""

import pytest
import trio

from provd.domain.checks import blocked, ok, unknown
from provd.provisioning.preflight.slow_nodes import with_timeouts
from provd.proxmox.read_limit import (
    READ_LIMIT,
    ReadTimedOut,
    announcing_reads,
    note_response,
    note_silence,
    planning,
    reading,
)


async def hang(node="pve1", *, answers=True, dies_after=None, **options):
    with reading(node, "its disks", **options):
        if answers:
            note_response()
        if dies_after is not None:
            await trio.sleep(dies_after)
            note_silence(trio.current_time())
        await trio.sleep_forever()


async def test_a_node_that_answers_gets_the_limit_and_is_called_slow(autojump_clock):
    READ_LIMIT.set(120)
    lines = []
    with (
        planning(lines.append) as timeouts,
        pytest.raises(ReadTimedOut, match=r"pve1 is slow.*deadlines\.read"),
    ):
        await hang(silence=19)
    assert trio.current_time() == 120
    assert list(timeouts) == ["pve1"]
    assert lines == ["waiting for pve1 to report its disks, for at most 2 min (`deadlines.read`)"]


@pytest.mark.parametrize(("how", "seconds"), [({"answers": False}, 19), ({"dies_after": 5}, 24)])
async def test_a_dead_node_is_not_slow(autojump_clock, how, seconds):
    lines = []
    with planning(lines.append) as timeouts, pytest.raises(ReadTimedOut, match="no response within 19 s"):
        await hang(silence=19, **how)
    assert (trio.current_time(), timeouts, lines) == (seconds, {}, [])


@pytest.mark.parametrize(("watch", "waits"), [(planning, 2), (announcing_reads, 3)])
async def test_only_a_plan_waits_just_once_for_each_node(autojump_clock, watch, waits):
    with watch(lambda _: None):
        for node in ("pve1", "pve1", "pve2"):
            with pytest.raises(ReadTimedOut, match=f"{node} is slow"):
                await hang(node)
    assert trio.current_time() == waits * READ_LIMIT.get()


async def test_a_quick_read_is_not_announced(autojump_clock):
    lines = []
    with announcing_reads(lines.append), reading("pve1", "its disks"):
        await trio.sleep(1)
    await trio.sleep(60)
    assert lines == []


@pytest.mark.parametrize(
    ("slow", "check", "blocks"),
    [
        ("pve2", ok("quorum", "Fine."), False),
        ("pve1", ok("quorum", "Fine."), True),
        ("pve2", unknown("guests", "Unread.", advice="Log in."), True),
        ("pve2", blocked("disks", "Data."), True),
    ],
    ids=["unneeded", "own", "unread", "other"],
)
def test_nothing_can_be_overridden_after_a_timeout(slow, check, blocks):
    checks = with_timeouts([check], "pve1", {slow: f"{slow} is slow"})
    assert any(check.blocks for check in checks) is blocks
    assert all(check.final and check.advice != "Log in." for check in checks if check.blocks)
