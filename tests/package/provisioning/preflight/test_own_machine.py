"""What the check of a restart says about provd's own return."""

import pytest
import trio
from trio.testing import wait_all_tasks_blocked

from package.provisioning.preflight.rebuild_facts import GOOD, with_facts
from provd.cluster.drain.plan import GuestPlan
from provd.domain.cluster.cluster import Guest
from provd.provisioning.preflight.checks.leaving.own_machine import check_provd
from provd.store import run_marker
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store


@pytest.mark.parametrize("kind", ["qemu", "lxc"])
async def test_it_says_what_the_next_start_does(tmp_path, monkeypatch, kind):
    monkeypatch.setattr(run_marker, "CONTAINER", tmp_path / "lxc")
    (tmp_path / kind).touch()
    own = Guest(vmid=100, kind=kind, node="pve3", name="provd", status="running")
    check = next(
        check_provd(with_facts(GOOD, own_guest="provd runs in 100"), GuestPlan(shut_down=[own]), own)
    )
    with open_store(tmp_path / "provd.db") as store:
        async with trio.open_nursery() as nursery:
            marker = run_marker.RunMarker(tmp_path / "first boot", store)
            nursery.start_soon(marker.serve, ChangeSignal(), pytest.fail)
            await wait_all_tasks_blocked()
            nursery.cancel_scope.cancel()
        continues = run_marker.RunMarker(tmp_path / "second boot", store).doubt() is None
    assert ("continues by itself" in check.message) == continues == (kind == "lxc")
