"""provd in a container that hides the guest around it."""

from functools import partial

from provd.proxmox.read import own_guest
from scenarios.replace.replacements import blockers
from scenarios.updates.small_clusters import SHUT_DOWN, cluster_of, with_gpu
from support.daemon.command import provd
from support.daemon.world import patch_daemons


def hide_cards(patch):
    patch.setattr(own_guest, "hides_nics", lambda: True)


async def test_it_asks_for_its_guest_before_that_could_be_stopped(tmp_path, monkeypatch):
    patch_daemons(monkeypatch, hide_cards)
    async with cluster_of(tmp_path, 2) as (world, _, [host]):
        with world.cluster.edit() as state:
            state.guests.append(with_gpu(101, "pve2"))
        check = partial(world.call, "POST", f"/api/hosts/{host['id']}/restart?dry_run=true", SHUT_DOWN)
        assert blockers(await check()) == {"provd"}
        answer = partial(provd, "settings", "set", "proxmox.own_guest", config=world.lab.configuration)
        assert [(await answer(value)).status for value in ("pve2", "101")] == [2, 0]
        report = await world.when(check, lambda found: not blockers(found))
        assert any("provd runs in VM 101" in check["message"] for check in report["checks"])
