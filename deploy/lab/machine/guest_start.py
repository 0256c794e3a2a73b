"""Starts the guests of a node that has booted, as pve-guests.service and HA's local manager do.

Both wait for quorum without a limit (pve-manager, API2/Nodes.pm; pve-ha-manager, LRM.pm). Unlike the real HA,
this one starts each service only once per boot, and only on a node that was in its cluster at that boot.
"""

import re
from collections.abc import Awaitable, Callable

import trio
from attrs import frozen

from deploy.lab.cluster import services
from deploy.lab.cluster.commands import guests
from deploy.lab.cluster.commands.systemctl import BOOTING
from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.runtime import wait_for_change

DROP_INS = "etc/systemd/system/pve-guests.service.d/*.conf"
POLL_SECONDS = 0.2


@frozen
class GuestStart:
    """The start of guests in one boot. `run` runs a program on the machine."""

    machine: Machine
    run: Callable[[list[str]], Awaitable[int]]

    async def begin(self, nursery: trio.Nursery) -> None:
        """Start the guests that can start now. Tasks in `nursery` wait for the others."""
        command = self._replacement()
        is_node = self.machine.read().joined
        if is_node and self._calls_startall(command) and not self._has_quorum():
            self.machine.path(BOOTING).touch()
            nursery.start_soon(self._start_with_quorum, command)
        else:
            await self._run_unit(command)
            if is_node and self._is_ha_active():
                self._start_services()
            elif is_node:
                nursery.start_soon(self._start_with_ha)

    def _replacement(self) -> list[str]:
        """Return the shell and the script that the last drop-in runs in place of `startall`, if any."""
        drop_ins = sorted(self.machine.root.glob(DROP_INS))
        if not drop_ins:
            return []
        [(shell, script)] = re.findall(r"(?m)^ExecStart=(\S+) (\S+)$", drop_ins[-1].read_text())
        return [shell, script]

    def _calls_startall(self, command: list[str]) -> bool:
        if not command:
            return True
        script = self.machine.path(command[1])
        return script.exists() and "startall" in script.read_text()

    async def _run_unit(self, command: list[str]) -> None:
        if command:
            shell, script = command
            await self.run([shell, str(self.machine.path(script))])
        elif self.machine.read().joined:
            guests.start_all(self.machine)
        self.machine.path(BOOTING).unlink(missing_ok=True)

    async def _start_with_quorum(self, command: list[str]) -> None:
        while not self._has_quorum():
            await wait_for_change(POLL_SECONDS)
        await self._run_unit(command)
        await self._start_with_ha()

    async def _start_with_ha(self) -> None:
        while not self._is_ha_active():
            await wait_for_change(POLL_SECONDS)
        self._start_services()

    def _start_services(self) -> None:
        cluster = services.cluster_of(self.machine)
        node = self.machine.read().hostname
        if ha.waiting_services(cluster.read(), node):
            with cluster.edit() as state:
                for resource, guest in ha.waiting_services(state, node):
                    ha.start_service(state, resource, guest)

    def _has_quorum(self) -> bool:
        state = services.cluster_of(self.machine).glance()
        node = services.entry_of(self.machine, state)
        return node is not None and node.online and state.quorate

    def _is_ha_active(self) -> bool:
        if not services.is_active(self.machine, "pve-ha-lrm"):
            return False
        return self._has_quorum() and not services.cluster_of(self.machine).glance().ha_disarmed
