"""The life of a homelab after its first failure. A seed draws each event from those that are possible then.

Refusals and failed operations are allowed here. Only the judge of the invariants decides.
"""

import re
from contextlib import suppress
from random import Random

import trio
from attrs import evolve

from deploy.lab.cluster.corosync import history
from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.storage import contents, served_data
from deploy.lab.machine import outage
from deploy.lab.machine.machine import Phase
from deploy.lab.machine.packages import offer_updates
from deploy.lab.runtime import true_time
from scenarios.homelabs.data import Mark
from scenarios.homelabs.owner import DeadEnd, Owner
from scenarios.updates.small_clusters import SHUT_DOWN

EVENTS = 10
FENCING_SECONDS = 60
"""HA waits so long before it fences a node, and again before it recovers the services."""
TIME_LIMIT = 100
"""After so many seconds, the owner cancels an operation."""
_ADVICE = re.compile(r"`((?:pvesr|pvesm|pct|qm|ha-manager) [^`]+)`(?: on (pve\d))?")
_ANNOUNCES_LOSS = re.compile(r"no longer need|up for good|also deletes")


class Life:
    def __init__(self, site, seed):
        self.site = site
        self.world = site.world
        self.owner = Owner(site)
        self.dice = Random(f"life {seed}")
        self.paths = {}
        self.advice = []
        self.left_to_ha = {}
        """The failed node of each guest that HA has recovered, until a rescue of that node is done."""

    async def run(self):
        await self.owner.connect()
        for host in (await self.world.call("GET", "/api/hosts"))["hosts"]:
            self.paths[host["hostname"]] = f"/api/hosts/{host['id']}"
            await self.owner.post(f"/api/hosts/{host['id']}/snapshots")
        self.work()
        await self.fail(self.site.home.victim)
        for _ in range(EVENTS):
            choices = list(self.choices())
            [(_, event, *arguments)] = self.dice.choices(choices, [weight for weight, *_ in choices])
            print("===", event.__name__, *arguments)
            with suppress(DeadEnd):
                await event(*arguments)
            self.run_jobs()
            self.work()
            await trio.sleep(self.dice.choice([1, 1, 40]))
            assert not (violations := self.world.judge.verdict()), violations
        assert "Traceback" not in self.world.log.read_text()

    def choices(self):
        """Yield each possible event after its weight, and before its arguments."""
        state = self.world.cluster.read()
        online = self.online
        away = [node for node in self.paths if node not in online]
        for node in away:
            if online and any(guest.node == node for guest in state.guests):
                has_tried = self.world.rows(f"SELECT 1 FROM operations WHERE hostname = '{node}'")
                yield 2 if has_tried else 15, self.rescue, node
            if self.site.machines[node].has_system:
                yield 5, self.come_back, node
            yield 2 if self.site.machines[node].has_system else 6, self.replace, node
        for node in online:
            yield (1 if away else 3) / len(online), self.fail, node
            yield 2 / len(online), self.update, node
            for table, event in (("rescued_guests", self.fail_back), ("spare_volumes", self.use_old)):
                if self.world.rows(
                    f"SELECT 1 FROM {table} JOIN hosts ON id = host_id AND hostname = '{node}'"
                ):
                    yield 3, event, node
        yield 2, self.follow_advice
        if state.quorate and online[1:]:
            yield 4, self.migrate
            if any(job.disable for job in state.replication):
                yield 3, self.enable_jobs

    @property
    def online(self):
        return [name for name, is_online in self.world.node_states().items() if is_online]

    # --- the guests, the hardware and Proxmox VE ---

    def work(self):
        """Each running guest writes to its disks."""
        with self.world.cluster.edit() as state:
            running = [
                guest for guest in state.guests if guest.status == "running" and state.is_powered(guest.node)
            ]
            with served_data.writing(state):
                for guest in running:
                    for key, name in contents.named(guest).items():
                        if not key.startswith("unused") and (
                            volume := contents.find(state, guest.node, name)
                        ):
                            contents.overwrite(state, volume, str(Mark(guest.vmid, key, true_time())))

    def run_jobs(self):
        state = self.world.cluster.read()
        for job in state.replication if state.quorate else ():
            if job.source in self.online and not job.disable:
                if job.guest in self.left_to_ha and job.target in self.online and not job.has_state:
                    self.world.judge.data.accept_loss_on(job.target, job.guest)  # as without provd
                self.type(job.source, f"pvesr schedule-now {job.id}")

    async def fail(self, node):
        """The node loses its network, its power or its system disk. HA then recovers its services."""
        has_ha = any(service.node == node for service in self.world.cluster.read().ha_resources)
        failure = self.dice.choice(["power", "power", "power", "disk", "power" if has_ha else "network"])
        print(node, "loses its", failure)
        if failure == "network":
            await outage.cut_off(self.site.machines[node])
            return
        was_master = history.ha_master(self.world.cluster.read(), true_time()) == node
        await self.switch_off(node)
        if failure == "disk":
            self.replace_disk(node)
        if has_ha and self.world.cluster.read().quorate:
            await trio.sleep(FENCING_SECONDS)
            if not was_master:  # A new master gets the lock of the old one at once, and never shows `fence`.
                with self.world.cluster.edit() as state:
                    ha.fence(state, node)
            await trio.sleep(FENCING_SECONDS)
            with self.world.cluster.edit() as state:
                self.left_to_ha |= {
                    service.vmid: node for service in state.ha_resources if service.node == node
                }
                ha.recover(state, node)
            self.run_jobs()

    async def switch_off(self, node):
        await self.world.power_off(self.site.machines[node])
        with self.world.cluster.edit() as state:
            for guest in (guest for guest in state.guests if guest.node == node):
                guest.status = "stopped"

    def replace_disk(self, node):
        machine = self.site.machines[node]
        machine.replace_disk(machine.hardware.disks[0].slot, serial=f"NEW{self.dice.getrandbits(32)}")

    async def come_back(self, node):
        if node in self.world.cluster.read().faults.cut_off:
            await outage.reconnect(self.site.machines[node])
        elif self.site.machines[node].has_system:
            await self.switch_off(node)
            await self.site.switch_on(self.site.machines[node])

    # --- the owner ---

    def type(self, node, line):
        print(f"{node}# {line}")
        return run_program(self.site.machines[node].root, *line.split())

    async def migrate(self):
        state = self.world.cluster.read()
        managed = {int(service.sid.partition(":")[2]) for service in state.ha_resources}
        first_homes = {guest.vmid: guest.node for guest in self.site.home.guests}
        for guest in state.guests:
            is_of_interest = guest.node != first_homes[guest.vmid] or guest.replicas
            if guest.node in self.online and (is_of_interest or self.dice.random() < 0.2):
                program = "pct" if guest.type == "lxc" else "qm"
                target = self.dice.choice([node for node in self.online if node != guest.node])
                self.type(guest.node, f"{program} shutdown {guest.vmid} --timeout 60")
                has_failed = self.type(guest.node, f"{program} migrate {guest.vmid} {target}")
                if guest.status == "running" or guest.vmid in managed:
                    self.type(guest.node if has_failed else target, f"{program} start {guest.vmid}")
        await trio.lowlevel.checkpoint()

    async def enable_jobs(self):
        for job in self.world.cluster.read().replication:
            await self.owner.type_at(self.online[0], f"pvesr enable {job.id}")

    async def follow_advice(self):
        """Type each command that provd has recommended without announcing a loss, and press Repair."""
        for node, path in self.paths.items():
            steps = (await self.world.call("GET", f"{path}/leftovers"))["leftovers"]
            self.advice += [step["message"] for step in steps]
            if steps and node in self.online:
                with suppress(DeadEnd):
                    await self.carry_out(node, "repair")
        harmless = [text for text in self.advice if not _ANNOUNCES_LOSS.search(text)]
        self.advice = []
        commands = [
            found for text in harmless for found in _ADVICE.findall(text) if re.search(r"\d", found[0])
        ]
        if self.online:
            forecast = await self.owner.post("/api/recovery/check", host=self.dice.choice(self.online))
            commands += [(step["line"], step["node"]) for gap in forecast["gaps"] for step in gap["commands"]]
        for line, node in commands:
            for place in [name for name in self.online if name == node or not node][:1]:
                with suppress(DeadEnd):
                    await self.owner.type_at(place, line)

    async def rescue(self, node):
        """The owner only confirms that a node is off if it is."""
        is_off = self.site.machines[node].phase is Phase.OFF
        wishes = {"old_system_is_off": is_off, "lower_expected_votes": not self.world.cluster.read().quorate}
        plan = await self.owner.post(f"{self.paths[node]}/rescue?dry_run=true", **wishes)
        await self.carry_out(node, "rescue", **plan["confirmation"] | wishes)

    async def replace(self, node):
        await self.switch_off(node)
        self.replace_disk(node)
        self.site.home = evolve(self.site.home, victim=node, failure="system_disk")
        self.owner.path = self.paths[node]
        with trio.move_on_after(self.dice.choice([self.dice.uniform(1, 10), TIME_LIMIT, TIME_LIMIT])):
            await self.owner.replace()
            await self.owner.tend_guests()
        await self.cancel()

    async def fail_back(self, node):
        await self.carry_out(node, "return", guests=[])

    async def use_old(self, node):
        query = f"SELECT name FROM spare_volumes JOIN hosts ON id = host_id AND hostname = '{node}'"
        await self.carry_out(node, "return", use_old=self.dice.choice(self.world.rows(query)))

    async def update(self, node):
        kernel = f"proxmox-kernel-7.0.{int(trio.current_time())}-1-pve-signed"
        offer_updates(self.site.machines[node].root, [(kernel, "", "7")])
        await self.carry_out(node, self.dice.choice(["update", "restart"]), **SHUT_DOWN)

    async def carry_out(self, node, action, **body):
        """Start an operation. In the middle of each second one, something else happens."""
        operation = await self.owner.post(f"{self.paths[node]}/{action}", **body)
        if self.dice.random() < 0.5:
            await trio.sleep(self.dice.expovariate(1))
            await self.interrupt(node, action)
        with trio.move_on_after(TIME_LIMIT):
            await self.world.until_over(operation)
        await self.cancel()
        over = await self.world.operation(operation)
        print(over["outcome"], over["detail"])
        self.advice = [over["detail"]]
        if (action, over["outcome"]) == ("rescue", "done"):
            self.left_to_ha = {vmid: home for vmid, home in self.left_to_ha.items() if home != node}

    async def interrupt(self, node, action):
        events = [(self.cancel,), (self.world.restart_killed,)]
        events += [(self.switch_off, self.dice.choice(self.online))] if self.online else []
        events += [(self.come_back, node)] if action == "rescue" else []
        event, *arguments = self.dice.choice(events)
        print("--- meanwhile:", event.__name__, *arguments)
        await event(*arguments)

    async def cancel(self):
        for (number,) in self.world.rows("SELECT id FROM operations WHERE outcome IS NULL"):
            await self.world.client.post(f"/api/operations/{number}/cancel")
            await self.world.until_over({"id": number})
