"""Repeats an ordinary life on machines that provd watches. The owner only connects it."""

from copy import deepcopy
from random import Random
from unittest.mock import patch

import trio

from deploy.lab.machine import outage
from deploy.lab.runtime import SIMULATOR
from scenarios.homelabs.generator import Homelab
from scenarios.homelabs.ordinary import events
from scenarios.homelabs.ordinary.attention import until_provd_has_reacted
from scenarios.homelabs.ordinary.generator import NODES
from scenarios.homelabs.owner import Owner

# provd surveys the cluster every five minutes, and has hourly jobs.
STEP_SECONDS = 300
LONG_STEP_SECONDS = 3600


def homelab_of(life):
    """Return its machines and disks. It has no failure, so the victim is only a placeholder."""
    storages = {storage.storage: NODES for storage in life.first_state.storages}
    return Homelab(
        nodes=NODES, release=life.first_state.profile, storages=storages, victim="pve1", failure=""
    )


class WatchedLife:
    def __init__(self, site, life, seed):
        self.site = site
        self.world = site.world
        self.life = life
        self.dice = Random(f"provd {seed}")

    async def run(self):
        """provd stops or dies in one step, and misses up to three others. It always sees the last one."""
        with self.world.cluster.edit() as state:
            for name in ("storages", "guests", "volumes", "replication", "ha_resources", "ha_rules"):
                setattr(state, name, deepcopy(getattr(self.life.first_state, name)))
        await Owner(self.site).connect()
        last = len(self.life.steps) - 1
        stops_in = self.dice.randrange(last)
        long_step = self.dice.randrange(last)
        starts_in = min(stops_in + self.dice.choice([0, 0, 1, 2, 4]), last)
        for number, step in enumerate(self.life.steps):
            print("===", *step, sep="\n")
            for event in step:
                await self._let_happen(event)
            seconds = LONG_STEP_SECONDS if number == long_step else STEP_SECONDS
            if number == stops_in:
                await self._interrupt_provd(seconds)
            if number == starts_in:
                print("provd starts")
                await self.world.start()
            if self.world.daemon.poll() is None:
                await until_provd_has_reacted(self.world, seconds)

    async def _let_happen(self, event):
        switches = {
            events.power_off: self.world.power_off,
            events.power_on: self.site.switch_on,
            events.pull_cable: outage.cut_off,
            events.plug_cable: outage.reconnect,
        }
        if event.action in switches:
            await switches[event.action](self.site.machines[event.arguments[0]])
        with self.world.cluster.edit() as state:
            event.apply(state)

    async def _interrupt_provd(self, seconds):
        """End provd after a drawn number of commands and requests, or else when it has reacted."""
        simulation = SIMULATOR.get()
        end = self.dice.choice([self.world.stop, self.world.kill])
        record = simulation.record
        limit = len(simulation.trace) + self.dice.randint(1, 60)

        def count_message(*message):
            record(*message)
            if len(simulation.trace) >= limit:
                reacting.cancel()

        with trio.CancelScope() as reacting, patch.object(simulation, "record", count_message):
            await until_provd_has_reacted(self.world, seconds)
        print(end.__name__, "provd after", simulation.trace[-1].line())
        await end()
