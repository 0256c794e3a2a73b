"""Draws an ordinary life from a seed, and lives it in a cluster without provd."""

from collections.abc import Callable
from copy import deepcopy
from random import Random

from attrs import frozen

from deploy.lab.cluster.guests import ha_shutdown
from deploy.lab.cluster.state import ClusterNode, ClusterState, Guest, HaResource, HaRule, Storage
from deploy.lab.cluster.storage import contents
from scenarios.homelabs.ordinary import events

NODES = ("pve1", "pve2", "pve3")
BEGINNING = 1_700_000_000
"""Events count their own time from here, so that it does not depend on provd."""


@frozen
class Event:
    action: Callable
    at: int
    arguments: tuple

    def apply(self, state):
        self.action(state, self.at, *self.arguments)
        contents.describe(state)

    def __str__(self):
        return " ".join(map(str, (self.action.__name__, *self.arguments)))


class OrdinaryLife:
    def __init__(self, seed):
        self._dice = Random(f"ordinary life {seed}")
        self._now = BEGINNING
        self.state = ClusterState(
            profile=self._dice.choice(["pve84", "pve92", "pve92"]),
            nodes={name: ClusterNode(nodeid=int(name[-1]), links={}, online=True) for name in NODES},
            expected_votes=len(NODES),
        )
        """The cluster after all steps."""
        self.steps = [[]]
        """Each is a list of events that follow each other too quickly for provd."""
        self._furnish()
        self.first_state = deepcopy(self.state)
        self.steps = []
        for _ in range(self._dice.choice([1, 1, 2])):
            self._use_cluster()
            self._outage()
        self._step(events.replicate)
        self._add(events.run_ha)

    def _furnish(self):
        dice = self._dice
        state = self.state
        sizes = [dice.choice([32, 200, 550]) for _ in range(dice.randint(1, 3))]
        pool_size = int(sum(sizes) * dice.choice([1.1, 1.7, 5])) << 30
        state.storages.append(Storage(storage="tank", type="zfspool", size=pool_size))
        for vmid, size in enumerate(sizes, 100):
            self._add_guest(vmid, size)
        self._add(events.replicate)

    def _add_guest(self, vmid, size):
        dice = self._dice
        state = self.state
        home, second, third = dice.sample(NODES, 3)
        if dice.random() < 0.6:
            kind = "qemu"
            sid = f"vm:{vmid}"
            config = {"scsi0": f"tank:vm-{vmid}-disk-0,size={size}G"}
        else:
            kind = "lxc"
            sid = f"ct:{vmid}"
            config = {"rootfs": f"tank:subvol-{vmid}-disk-0,size={size}G"}
        state.guests.append(Guest(vmid=vmid, node=home, type=kind, config=config))
        contents.realize(state)
        targets = dice.choice([[second], [second], [second, third]])
        for target in targets:
            self._add(events.add_job, vmid, target)
        if dice.random() < 0.4:
            self._add(events.take_snapshot, vmid)
        if state.ha_resources and dice.random() < 0.3:
            return
        failback = dice.random() < 0.7
        state.ha_resources.append(HaResource(sid=sid, node=home, failback=failback))
        if third not in targets or dice.random() < 0.5:
            rule = HaRule(rule=f"home{vmid}", nodes=[f"{home}:2", *targets], resources=[sid])
            rule.strict = dice.random() < 0.5
            rule.nofailback = not failback
            state.ha_rules.append(rule)

    def _use_cluster(self):
        """The jobs run, the owner may change a guest, and the guests write."""
        dice = self._dice
        state = self.state
        self._step(events.replicate)
        if guests := [guest for guest in state.guests if state.nodes[guest.node].online]:
            guest = dice.choice(guests)
            target = dice.choice([node for node in NODES if node != guest.node])
            action = dice.choice([events.migrate, events.add_job, events.add_job, events.take_snapshot])
            self._add(action, guest.vmid, *([] if action is events.take_snapshot else [target]))
        self._add(events.write)

    def _outage(self):
        dice = self._dice
        busy_nodes = [service.node for service in self.state.ha_resources]
        node = dice.choice(busy_nodes if dice.random() < 0.8 else NODES)
        cause = dice.choice([events.shut_down, events.reboot] * 2 + [events.pull_cable, events.power_off])
        if cause in (events.shut_down, events.reboot):
            self._step(cause, node, dice.choice(ha_shutdown.POLICIES))
            self._add(events.power_off, node)
        else:
            self._step(cause, node)
        self._add(events.write)
        if dice.random() < 0.85:
            self._step(events.fail_over, node)
            self._use_cluster()
        self._step(events.plug_cable if cause is events.pull_cable else events.power_on, node)
        for action in dice.sample([events.run_ha, events.replicate], 2):
            is_before_provd = dice.random() < 0.7
            (self._add if is_before_provd else self._step)(action)

    def _step(self, action, *arguments):
        self.steps.append([])
        self._add(action, *arguments)

    def _add(self, action, *arguments):
        self._now += 60
        event = Event(action, self._now, arguments)
        event.apply(self.state)
        self.steps[-1].append(event)
