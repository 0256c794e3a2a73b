"""An open Overview follows what happens in Proxmox VE. A closed one costs no request."""

import trio
import trio.testing

from deploy.lab.cluster import state as simulated
from package.proxmox.read.watched_cluster import requests_of, watched
from provd.monitoring.health import guest_list
from provd.store.database import now


async def test_a_migration_in_proxmox_reaches_an_open_page(tmp_path, mock_clock):
    async with watched(tmp_path) as (lab, nodes), trio.open_nursery() as nursery:
        assert nodes.history.is_watching(now())
        nursery.start_soon(nodes.guests.serve)
        for node in ("pve1", "pve2"):
            with lab.cluster.edit() as state:
                state.guests = [simulated.Guest(vmid=100, node=node, name="dns")]
            mock_clock.jump(guest_list.EVERY)
            assert not await requests_of(trio.testing.wait_all_tasks_blocked())
            nodes.guests.want()
            await nodes.app_state.page_signal.next().wait()
            assert [guest.node for guest in nodes.guests.latest.guests] == [node]
        last = nodes.guests.latest
        with lab.cluster.edit() as state:
            state.tokens.clear()
        await nodes.guests.read()
        assert nodes.guests.latest == last
        nursery.cancel_scope.cancel()
