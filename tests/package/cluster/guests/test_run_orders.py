"""Which guest of a dead node waits for which, on a clock that jumps."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import trio

from provd.cluster.guests import run_orders
from provd.domain.errors import ClusterFailed
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.guests.infrastructure_guests import (
    Correction,
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
)
from provd.proxmox.read.guests import StorageDefinition
from provd.system.priority_limiter import PriorityLimiter

DNS = 8
NAS = 9
SERVERS = InfrastructureGuests(
    candidates={vmid: KnownGuest(vmid=vmid) for vmid in (DNS, NAS)},
    corrections=(
        Correction(vmid=DNS, role=InfrastructureRole.NAME_SERVER),
        Correction(vmid=NAS, role=InfrastructureRole.STORAGE, storage="nas"),
    ),
)
# Seconds.
RESTORE = 100
BOOT = 7


def order(vmid, target, backup_on="", **more):
    action = GuestAction.RESTORE if backup_on else GuestAction.START
    return GuestOrder(vmid=vmid, action=action, target=target, start=True, backup=f"{backup_on}:x", **more)


@pytest.fixture
def run(monkeypatch):
    """It returns when each guest has started, and the problems."""

    async def run(*orders, fails=(), silence=""):
        started = {}

        async def wait_until_answers(_, server):
            await trio.sleep_until(started[server.vmid] + BOOT)
            return silence

        def job(rank, guest):
            async def bring():
                await trio.sleep(RESTORE if guest.action is GuestAction.RESTORE else 0)
                if guest.vmid in fails:
                    raise ClusterFailed("no space")
                found = SimpleNamespace(guest=SimpleNamespace(is_template=False, runs=False))
                return SimpleNamespace(stored=SimpleNamespace(node=guest.target), found=found)

            async def start(look):
                started[guest.vmid] = trio.current_time()
                return look.stored.node

            return run_orders.QueuedOrder(
                rank,
                guest,
                AsyncMock(
                    bring=bring, start=start, waits_for_consent=lambda: False, label=f"VM {guest.vmid}"
                ),
            )

        monkeypatch.setattr(run_orders, "wait_until_answers", wait_until_answers)
        monkeypatch.setattr(run_orders, "run_on_node", AsyncMock(side_effect=ClusterFailed("no answer")))
        context = AsyncMock()
        context.app_state.store.read = lambda _: []
        view = SimpleNamespace(service=lambda _: None, replica_nodes=lambda _: set())
        storages = {"nas": StorageDefinition(storage="nas")}
        looks = SimpleNamespace(
            context=context,
            guests={},
            first=SimpleNamespace(infrastructure_guests=SERVERS, storages=storages, view=view),
        )
        jobs = {
            guest.vmid: job(rank, guest) for rank, guest in enumerate(run_orders.in_order(orders, SERVERS))
        }
        return started, await run_orders.OrderQueue(context, looks, jobs, {}).run()

    return run


async def test_each_node_restores_one_guest_at_a_time_and_starts_others_meanwhile(run, autojump_clock):
    orders = order(1, "a", "usb"), order(2, "a", "usb"), order(3, "b", "usb"), order(4, "a")
    assert await run(*orders) == ({1: RESTORE, 2: 2 * RESTORE, 3: RESTORE, 4: 0}, [])


async def test_a_server_comes_first_and_its_client_waits_for_its_answer(run, autojump_clock):
    orders = order(1, "a", "usb"), order(2, "b", "nas"), order(NAS, "a", "usb")
    assert await run(*orders) == ({NAS: RESTORE, 1: 2 * RESTORE, 2: 2 * RESTORE + BOOT}, [])


async def test_a_server_that_had_to_wait_overtakes_the_queue(run, autojump_clock):
    others = (order(vmid, "a", "usb") for vmid in (1, 2))
    started, _ = await run(*others, order(DNS, "a", "nas", after=(NAS,)), order(NAS, "b"))
    assert started == {NAS: 0, DNS: 2 * RESTORE, 1: 2 * RESTORE + BOOT, 2: 3 * RESTORE}


async def test_a_failure_stops_only_the_guests_that_need_that_one(run, autojump_clock):
    orders = order(1, "b", "nas", after=(NAS,)), order(2, "b"), order(NAS, "a"), order(DNS, "a")
    started, problems = await run(*orders, fails=(DNS, NAS))
    assert started == {2: 0}
    assert problems[2:] == ["VM 1: it needs VM 9, which has not come up"]


async def test_a_silent_server_stops_only_its_clients(run, autojump_clock):
    orders = order(1, "b", "nas", after=(NAS,)), order(2, "b"), order(NAS, "a"), order(DNS, "a")
    assert await run(*orders, silence="silent") == ({DNS: 0, NAS: BOOT, 2: BOOT}, ["VM 1: silent"])


async def test_guests_that_need_each_other_do_not_wait_for_ever(run, autojump_clock):
    assert await run(order(1, "a", after=(2,)), order(2, "a", after=(1, 2))) == ({1: 0, 2: 0}, [])


async def test_a_cancelled_wait_for_a_turn_keeps_no_place(autojump_clock):
    turns = PriorityLimiter(1)
    async with turns.take(5):
        with trio.move_on_after(1):
            async with turns.take(0):
                pytest.fail("two tasks have one place")
    with trio.fail_after(1):
        async with turns.take(9):
            assert trio.current_time() == 1
