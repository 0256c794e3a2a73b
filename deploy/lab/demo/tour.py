"""Follows provd and the simulated cluster, shows the next step, and carries out the visitor's wishes."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

import httpx
import trio
from attrs import define, evolve, fields_dict

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.guests import ha
from deploy.lab.demo import guests, owner
from deploy.lab.demo.mailbox import STARTING, Mailbox
from deploy.lab.demo.steps import MORTAL, Facts, Operation, Step, Wish, next_step
from deploy.lab.homelab import CLUSTER_IP, CLUSTER_PASSWORD, Lab, swap_system_disks
from deploy.lab.machine.machine import Machine, Phase
from deploy.lab.progress import describe, say

POLL_SECONDS = 0.5
RETRY_SECONDS = 5.0
HOW_TO_CONNECT = Step(f"The cluster is at {CLUSTER_IP}. Its root password is {CLUSTER_PASSWORD}")


async def guide(lab: Lab, client: httpx.AsyncClient, machines: Sequence[Machine]) -> None:
    """A lab whose provd knows nothing gets only a hint, because provd's first page leads the way."""
    mailbox = Mailbox(lab.directory)
    mailbox.close_wish()
    if any(spec.hostname for spec in lab.specs):
        cluster = Cluster.open(lab.cluster_dir)
        guests.back_up(cluster)
        mailbox.show(STARTING if lab.is_connected else HOW_TO_CONNECT)
        await Tour(lab, client, cluster, machines, mailbox).run()
    else:
        mailbox.show(Step("Create a cluster of them. They start by themselves when provd waits for them."))


@define(eq=False)
class Tour:
    lab: Lab
    client: httpx.AsyncClient
    cluster: Cluster
    machines: Sequence[Machine]
    mailbox: Mailbox
    _checked: object = None
    """The operations and lost guests at the last forecast."""
    _has_forecast: bool = False

    async def run(self) -> None:
        async with trio.open_nursery() as nursery:
            while True:
                with suppress(httpx.HTTPError):  # provd is starting, or applies its settings.
                    facts = await self._advance()
                    if self._needs_check(facts):
                        nursery.start_soon(self._check)
                await trio.sleep(POLL_SECONDS)

    async def _advance(self) -> Facts:
        wish = self.mailbox.wish()
        facts = await self._facts()
        if wish and self._step(facts).offers(wish):
            if wish == Wish.DIE:
                await self._let_die()
            elif wish == Wish.BACK_UP:
                guests.close_gap(self.cluster)
                await self.client.post("/api/recovery/check", json={})
            else:
                guests.set_up_again(self.cluster)
                await self.client.post(f"/api{facts.page}/guests/check")
            await self.client.post("/api/cluster")  # By itself, provd looks every 20 seconds.
            facts = await self._facts()
        self.mailbox.show(self._step(facts))
        if wish:
            self.mailbox.close_wish()
        return facts

    def _step(self, facts: Facts) -> Step:
        step = next_step(facts) if self.lab.is_connected else HOW_TO_CONNECT
        return evolve(step, guest_to_back_up=facts.without_backup_job) if facts.is_idle else step

    def _needs_check(self, facts: Facts) -> bool:
        """Whether the demo has begun or an operation has ended. provd would wait for at least ten minutes."""
        present = (facts.operations, facts.gone)
        has_begun = self.lab.is_connected and owner.is_set_up(self.lab)
        if not (has_begun and facts.is_idle) or present == self._checked:
            return False
        self._checked = present
        return True

    async def _check(self) -> None:
        """Let provd look for updates and take the forecast. After a failure, the tour tries again."""
        try:
            (await self.client.post("/api/cluster/updates")).raise_for_status()
            (await self.client.post("/api/recovery/check", json={})).raise_for_status()
        except httpx.HTTPError as error:
            say(f"could not check the updates and backups: {describe(error)}")
            await trio.sleep(RETRY_SECONDS)
            self._checked = None
        else:
            self._has_forecast = True

    def _machine(self) -> Machine | None:
        """A replacement can give the node another one."""
        node = self.cluster.read().nodes.get(MORTAL)
        return next((machine for machine in self.machines if node and str(machine.root) == node.root), None)

    async def _let_die(self) -> None:
        """The machine stays off, with a blank disk in place of the dead one."""
        if (machine := self._machine()) is None:
            return
        machine.power_off()
        await machine.wait_phase(Phase.OFF)
        swap_system_disks(machine)
        with self.cluster.edit() as state:
            for guest in (guest for guest in state.guests if guest.node == MORTAL):
                guest.status = "stopped"
            ha.recover(state, MORTAL)

    async def _facts(self) -> Facts:
        operations = (await self._get("/api/operations"))["operations"]
        rollout = (await self._get("/api/cluster/renewal"))["renewal"]
        sightings = (await self._get("/api/sightings"))["sightings"]
        health = await self._get("/api/health")
        nodes = health["nodes"]
        state = self.cluster.read()
        machine = self._machine()
        node = next((node for node in nodes if node["node"] == MORTAL and node["host_id"]), None)
        off = [guest for guest in state.guests if guest.node == MORTAL and guest.status != "running"]
        return Facts(
            page=f"/hosts/{node['host_id']}" if node else "",
            is_dead=machine is not None and not machine.has_system,
            is_missed=node is not None and not node["online"],
            down=tuple(guest.name for guest in off if not guests.is_gone(state, guest)),
            gone=tuple(guest.name for guest in off if guests.is_gone(state, guest)),
            awaits_guests=any(alert["name"] == "return" for alert in health["attention"]),
            operations=tuple(
                Operation(**{name: operation[name] for name in fields_dict(Operation)})
                for operation in operations
            ),
            rollout=rollout["kind"] if rollout and not rollout["ended_at"] else "",
            is_cluster_whole=len(nodes) >= 3 and all(node["status"] == "well" for node in nodes),
            has_updates=any(node["pending_updates"] for node in nodes),
            has_discovered=bool(sightings),
            has_forecast=self._has_forecast,
            without_backup_job=guests.without_job(self.cluster),
        )

    async def _get(self, path: str) -> Any:
        return (await self.client.get(path)).raise_for_status().json()
