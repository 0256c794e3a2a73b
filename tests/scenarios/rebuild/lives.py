"""The life of a node from a failed PXE boot, through its owner's next actions, to a power cut."""

from random import Random

import trio
from attrs import frozen

from deploy.lab.machine.faults import Faults
from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from scenarios.homelabs.ordinary.attention import until_provd_has_reacted
from scenarios.rebuild.failed_boots import ANSWERED, HOST, NAME, STAGES
from scenarios.rebuild.owner import LIKELY, Owner
from scenarios.rebuild.power_cut import (
    STUCK,
    casualties,
    cut_power,
    switch_on,
    unnamed_casualties,
    until_booted,
    until_phase,
)
from scenarios.updates.small_clusters import SHUT_DOWN
from support.daemon.long_waits import skipping_waits

ENDINGS = ("running", "cancelled", "timed_out", "killed")
HARMLESS = {"cancel", "repair", "check", "reboot", "rehearse", "protect", "unprotect", "type_commands"}
"""After these actions, all comes back by itself unless the answer file was sent. No alert excuses less."""
PATIENCE_SECONDS = 600
SURVEY_SECONDS = 300
MOST_RESETS = 3
MOST_REPAIRS = 6


@frozen(kw_only=True)
class Plan:
    """`before` and `after` are the owner's actions around the reset. None: the seed draws one."""

    kind: str = "rebuild"
    stage: str
    size: int
    ha: bool = False
    ending: str = "cancelled"
    before: tuple = ()
    after: tuple = ()
    seed: int = 0


def draw(seed):
    """Each six seeds in a row have both kinds of operation with each size of cluster."""
    dice = Random(f"plan {seed}")
    kind = ("rebuild", "rehearsal")[seed % 2]
    stages = [stage for stage in STAGES if kind == "rebuild" or stage not in ("memory", ANSWERED)]
    stages += [stage for stage in ("loader", "iso", ANSWERED) if stage in stages]  # They need a reset.
    return Plan(
        kind=kind,
        stage=dice.choice(stages),
        size=seed % 3 + 1,
        ha=dice.random() < 0.6,
        ending=dice.choice(ENDINGS),
        before=(None,) * dice.choice([0, 1, 1, 1, 2]),
        after=(None,) * dice.choice([0, 1, 1, 2, 3]),
        seed=seed,
    )


class Life:
    def __init__(self, node, plan):
        self.node = node
        self.world = node.world
        self.machine = node.machine
        self.plan = plan
        self.owner = Owner(node)
        self.dice = Random(f"owner {plan.seed}")
        self.taken = []
        """The actions that provd has accepted."""
        self.world.time_limit = 2 * PATIENCE_SECONDS

    async def run(self):
        """Return what is wrong at the end."""
        print(self.plan)
        nodes = list(self.world.node_states())
        operation = await self._fail_boot()
        await self._end(operation)
        for action in self.plan.before:
            await self._act(action)
            if (running := await self.owner.running_operation()) and running["id"] != operation["id"]:
                await self._wait_for(running)
        if self.machine.phase in STUCK or await self._waits_for_pxe():
            await self._reset()
        await self._settle()
        for action in self.plan.after:
            await self._act(action)
            await self._settle()
        print("=== power cut")
        await cut_power(self.world, self.machine)
        await self._let_provd_react()
        return await self._findings(nodes)

    async def _fail_boot(self):
        """Return the operation when its boot has failed. Only a loader fails again in later boots."""
        stage = self.plan.stage
        if self.plan.kind == "rebuild":
            operation = await self.node.rebuild(stage)
        else:
            self.machine.faults = Faults(**STAGES[stage])
            operation = await self.world.call("POST", f"{HOST}/rehearse", SHUT_DOWN, expect=202)
        if "hangs_in" in STAGES[stage]:
            await self.node.until(Phase.HANGING)
        elif stage == ANSWERED:
            await self.node.until(Phase.INSTALLER_SHELL)
        elif stage in ("firmware", "offer") and self.plan.kind == "rebuild":
            await self.world.reported(operation, Event.HOST_OLD_SYSTEM_BOOTED)
            await self.node.until(Phase.IDLE)
        else:
            await self.world.until_over(operation)
        if stage != "loader":
            self.machine.faults = Faults()
        return operation

    async def _end(self, operation):
        """A rehearsal that has timed out still waits for its node."""
        ending = self.plan.ending
        if ending == "killed":
            await self.world.restart_killed()
        if ending == "running" or not (await self.world.operation(operation))["active"]:
            return
        if ending == "cancelled":
            await self.owner.cancel()
        elif self.plan.kind == "rebuild":
            await self.world.set_deadline((await self.world.call("GET", HOST))["state"], 1)
            await self.world.until_over(operation)
            await self.world.set_deadline("", None)
        else:
            await self.world.set_deadline("pxe_ready" if self.plan.stage == "loader" else "pxe_booted", 1)
            await self.world.reported(operation, Event.REHEARSAL_RESET_NEEDED)
            await self.world.set_deadline("", None)

    async def _act(self, action):
        choices = await self.owner.choices()
        if action is None and choices:
            names = sorted(choices)
            [action] = self.dice.choices(names, [4 if name in LIKELY else 1 for name in names])
        if action is not None:
            print(f"=== {action}, of {sorted(choices)}")
            assert action in choices, f"provd does not offer `{action}`"
            if await getattr(self.owner, action)(choices[action]):
                self.taken.append(action)

    async def _waits_for_pxe(self):
        return (
            not self.owner.has_removed_host and (await self.world.call("GET", HOST))["state"] == "pxe_ready"
        )

    async def _reset(self):
        print("=== reset")
        await self.world.power_off(self.machine)
        if await self._waits_for_pxe():
            self.machine.boot_order.choose_network_once()
        await switch_on(self.world, self.machine)

    async def _wait_for(self, operation, *phases):
        """Wait until the operation has ended, the machine is in one of `phases`, or the time is up."""

        async def watch_screen():
            await until_phase(self.machine, *phases)
            nursery.cancel_scope.cancel()

        with trio.move_on_after(PATIENCE_SECONDS):
            async with skipping_waits(self.world), trio.open_nursery() as nursery:
                if phases:
                    nursery.start_soon(watch_screen)
                await self.world.until_over(operation)
                nursery.cancel_scope.cancel()

    async def _settle(self):
        """Return when no operation runs. The owner cancels one that hangs, and resets a stuck machine."""
        for _ in range(MOST_RESETS):
            if operation := await self.owner.running_operation():
                await self._wait_for(operation, Phase.HANGING)
                if (await self.world.operation(operation))["active"]:
                    await self.owner.cancel()
            await until_booted(self.world, self.machine)
            if self.machine.phase not in STUCK:
                break
            await self._reset()
        await self.owner.type_notes()
        await self._let_provd_react()

    async def _let_provd_react(self):
        """Wait until provd has looked at the cluster, and has started no repair after that."""

        async def count():
            return self.world.rows("SELECT count(*), count(outcome) FROM operations")

        async def stop_at_change(before):
            await self.world.watch(count, lambda now: now != before)
            nursery.cancel_scope.cancel()

        for _ in range(MOST_REPAIRS):
            if operation := await self.owner.running_operation():
                await self._wait_for(operation)
            before = await count()
            async with trio.open_nursery() as nursery:
                nursery.start_soon(stop_at_change, before)
                await until_provd_has_reacted(self.world, SURVEY_SECONDS)
                nursery.cancel_scope.cancel()
            if await count() == before:
                return
        raise AssertionError("provd starts one operation after the other")

    async def _findings(self, nodes):
        has_left = "decommission" in self.taken or NAME not in self.world.node_states()
        if has_left and self.owner.has_removed_host:
            nodes = set(nodes) - {NAME}
        findings = [f"unknown offer: {offer}" for offer in sorted(self.owner.unknown_offers)]
        if self.machine.phase is Phase.HANGING:
            findings.append("pve3 hangs in a loader that provd has offered for an ordinary boot")
        if "Traceback" in self.world.log.read_text():
            findings.append("provd has logged a traceback")
        findings += [f"{text}, and no alert says so" for text in await unnamed_casualties(self.world, nodes)]
        down, guests = casualties(self.world, nodes)
        print("taken:", self.taken, "down:", down, [guest.vmid for guest in guests])
        if self.plan.stage != ANSWERED and set(self.taken) <= HARMLESS:
            findings += [f"{name} is not back" for name in down]
            findings += [f"guest {guest.vmid} is not back" for guest in guests]
        return findings
