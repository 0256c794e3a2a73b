"""The steps of a trial, in their order. A kept directory continues with the first that has not passed."""

import secrets
import shutil
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial

import trio
from attrs import field, frozen

from deploy.lab.vm_lab.iso import judge, pool
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.image import import_iso
from deploy.lab.vm_lab.iso.lab import IsoLab, write_configuration
from deploy.lab.vm_lab.iso.machine import BlankMachine
from deploy.lab.vm_lab.iso.options import Options
from deploy.lab.vm_lab.iso.owner import Owner
from deploy.lab.vm_lab.iso.provd_warnings import ProvdWarnings
from deploy.lab.vm_lab.iso.state import TrialState
from deploy.lab.vm_lab.iso.timeline import Timeline, duration

STEP_SECONDS = 10 * 3600.0
"""provd's own deadlines come earlier, and name a cause."""
BOOT_SECONDS = 30 * 60.0
RETURN_SECONDS = 600.0
"""For a node whose pveproxy runs, until it has quorum and its HA services."""
INVENTORY_SECONDS = 60.0
"""provd registers a node after its operation has ended."""
WATCH_SECONDS = 2.0

Check = Callable[[], Awaitable[None]]


@frozen
class Step:
    key: str
    title: str
    run: Callable[[], Awaitable[None]]


@frozen(kw_only=True, eq=False)
class Trial:
    options: Options
    state: TrialState
    lab: IsoLab
    timeline: Timeline
    has_kvm: bool
    warnings: ProvdWarnings = field(init=False)

    @warnings.default
    def _no_warnings(self) -> ProvdWarnings:
        return ProvdWarnings(self.lab.provd, self.timeline, is_emulated=not self.has_kvm)

    @property
    def _owner(self) -> Owner:
        return Owner(
            provd=self.lab.provd,
            timeline=self.timeline,
            warnings=self.warnings,
            boot_mode=self.options.boot_mode,
        )

    def _node(self, machine: BlankMachine) -> judge.Node:
        return self.lab.node(machine, self.timeline.note)

    @property
    def installed(self) -> list[BlankMachine]:
        """The machines whose first installation has passed."""
        return [machine for machine in self.lab.machines if machine.name in self.state.progress.passed]

    def _steps(self) -> list[Step]:
        first, second = self.lab.machines
        steps = [
            Step(first.name, f"install {first.name}, and create the cluster", partial(self._install, first)),
            Step(second.name, f"install {second.name}, and join it", partial(self._install, second)),
        ]
        if self.options.rebuild:
            steps += [
                Step("rehearsal", f"rehearse the rebuild of {second.name}", partial(self._rehearse, second)),
                Step("rebuild", f"rebuild {second.name}", partial(self._rebuild, second)),
            ]
        return steps

    async def run(self) -> list[str]:
        """Run the steps that have not passed yet, and return lines that say what has passed.

        Raises one of `EXPECTED`, possibly in a group.
        """
        progress = self.state.progress
        earlier = set(progress.passed)
        boot_mode = self.options.boot_mode
        if all(progress.passed.get(step.key, boot_mode) is not boot_mode for step in self._steps()):
            raise Failed(
                f"All steps have passed in another boot mode, so none is left for {boot_mode}. "
                "Set PROVD_STATE_DIR to a new directory"
            )
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self.timeline.remind)
            nursery.start_soon(self._watch_machines)
            if not self.has_kvm:
                for machine in self.lab.machines:
                    nursery.start_soon(self.lab.login.stay_logged_in, machine.address)
            await self._prepare()
            for step in self._steps():
                if step.key not in earlier:
                    await self._take(step)
            nursery.cancel_scope.cancel(reason="passed")
        return [
            f"  {step.title} (boot mode {progress.passed[step.key]}"
            f"{', in an earlier run' if step.key in earlier else ''})"
            for step in self._steps()
        ]

    async def _watch_machines(self) -> None:
        while True:
            for machine in self.lab.machines:
                if failure := machine.failure:
                    raise Failed(failure)
            await trio.sleep(WATCH_SECONDS)

    async def _prepare(self) -> None:
        """Import the ISO or resume the former run, and start provd."""
        if self.state.progress.has_unfinished_step:
            self.timeline.say("The last step of the former run has not passed, so it begins again.")
            await self._roll_back()
        if self.state.progress.image is None:
            self.timeline.begin("import the ISO")
            image = await import_iso(self.options, self.state.directory, self.lab.provd.token, self.timeline)
            self.timeline.leave(image.name)
            self.state.progress.image = image
            self.state.save()
        if self.installed:
            self.timeline.begin("boot the nodes of the former run")
            await self._boot_nodes()
        self.timeline.step = "start provd"
        write_configuration(self.state, self.options, self.lab, has_kvm=self.has_kvm)
        await self.lab.provd.start_provd()
        await self.warnings.skip_earlier()
        self.timeline.say(f"\nDashboard, with a one-time sign-in link: {await self.lab.provd.sign_in_link()}")

    async def _take(self, step: Step) -> None:
        self.timeline.begin(step.title)
        if self.state.is_kept:
            await self._take_snapshots()
        with trio.move_on_after(STEP_SECONDS) as time_limit:
            await step.run()
        if time_limit.cancelled_caught:
            raise Failed(f"Timed out after {duration(STEP_SECONDS)} hours")
        await self.warnings.check()
        self.state.progress.passed[step.key] = self.options.boot_mode
        self.state.progress.node_passwords = {
            machine.name: self.lab.login.passwords[machine.address] for machine in self.lab.machines
        }
        self.state.progress.has_unfinished_step = False
        self.state.save()

    async def _take_snapshots(self) -> None:
        await self.lab.provd.stop_provd()
        self.state.take_provd_snapshot()
        for machine in self.installed:
            await machine.take_snapshot()
        self.state.progress.has_unfinished_step = True
        self.state.save()
        await self.lab.provd.start_provd()

    async def _roll_back(self) -> None:
        self.state.roll_provd_back()
        for machine in self.lab.machines:
            if machine in self.installed:
                await machine.roll_back()
            elif machine.directory.exists():
                shutil.rmtree(machine.directory)
        self.state.progress.has_unfinished_step = False
        self.state.save()

    async def _boot_nodes(self) -> None:
        self.timeline.enter("boot")
        for machine in self.installed:
            await machine.power_on()
            await machine.shrink()
        for machine in self.installed:
            await self._wait_for_boot(machine)
        await self._retry(partial(self._judge, self.installed), RETURN_SECONDS)

    async def _wait_for_boot(self, machine: BlankMachine, former_boot: str = "") -> None:
        node = self._node(machine)

        async def check() -> None:
            await judge.check_rebooted(node, former_boot)
            await node.read("systemctl is-active pveproxy")

        await self._retry(check, BOOT_SECONDS)

    async def _retry(self, check: Check, seconds: float) -> None:
        """Repeat a check until it passes. A check that begins after `seconds` is the last."""
        deadline = trio.current_time() + seconds
        while trio.current_time() < deadline:
            try:
                await check()
            except Failed as error:
                self.timeline.note(f"Not yet: {error}")
                await trio.sleep(10)
            else:
                return
        await check()

    async def _install(self, machine: BlankMachine) -> None:
        self.lab.inventory.clear()
        await (self._owner.install if self.installed else self._owner.create_cluster)(machine)
        checks = self._checks_of_new_system(machine)
        if machine.has_pool:
            marker = self.state.progress.container_marker
            checks = {"a new container": partial(pool.create_container, self._node(machine), marker)} | checks
        await self._judge([*self.installed, machine], checks)
        await machine.shrink()

    async def _rehearse(self, machine: BlankMachine) -> None:
        before = await self._mark(machine)
        await self._owner.rehearse(machine)
        await self._judge(
            self.installed, {"marker": partial(judge.check_rehearsed, self._node(machine), before)}
        )
        await machine.shrink()

    async def _rebuild(self, machine: BlankMachine) -> None:
        await self.lab.login.change_password(machine.address, secrets.token_hex(8))
        before = await self._mark(machine)
        self.lab.inventory.clear()
        await self._owner.rebuild(machine)
        node = self._node(machine)
        self.timeline.enter("judge")
        await judge.check_old_password(node)
        marker = {"marker": partial(judge.check_rebuilt, node, before)}
        await self._judge(self.installed, marker | self._checks_of_new_system(machine))
        await self._reboot(machine)
        await machine.shrink()

    async def _reboot(self, machine: BlankMachine) -> None:
        """Press the reset button of a node that the judge has just seen, and wait until it is back."""
        self.timeline.enter("reboot")
        former_boot = await judge.boot_of(self._node(machine))
        await machine.reset()
        await self._wait_for_boot(machine, former_boot)
        await self._retry(partial(self._judge, self.installed, self._checks_of_pool(machine)), RETURN_SECONDS)

    async def _mark(self, machine: BlankMachine) -> judge.MarkedSystem:
        """Prepare a node for the installer's boot."""
        await machine.grow()
        return await judge.mark(self._node(machine), secrets.token_hex(16))

    def _checks_of_new_system(self, machine: BlankMachine) -> dict[str, Check]:
        node = self._node(machine)
        in_inventory = partial(judge.check_inventory, node, self.lab.inventory)
        return {
            "a new volume": partial(judge.check_volume, node),
            "inventory": partial(self._retry, in_inventory, INVENTORY_SECONDS),
        } | self._checks_of_pool(machine)

    def _checks_of_pool(self, machine: BlankMachine) -> dict[str, Check]:
        marker = self.state.progress.container_marker
        check = partial(pool.check_container, self._node(machine), machine.pool_serial, marker)
        return {"the container's marker": check} if machine.has_pool else {}

    async def _judge(self, machines: Sequence[BlankMachine], more: Mapping[str, Check] | None = None) -> None:
        """Check the cluster, and then run `more` checks, which the result lists by their keys."""
        more = more or {}
        if self.timeline.state != "judge":
            self.timeline.enter("judge")
        nodes = [self._node(machine) for machine in machines]
        await judge.check_cluster(nodes)
        for check in more.values():
            await check()
        for node in nodes:
            await node.read("sync")  # The lab resets its machines, and ends by cutting the power.
        between_nodes = ["SSH between the nodes"] if len(nodes) > 1 else []
        passed = ["services, quorum, storages, root's keys, second disk, API", *between_nodes, *more]
        self.timeline.leave(f"OK on {' and '.join(node.name for node in nodes)}: {', '.join(passed)}")
