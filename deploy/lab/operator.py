"""Simulates the operator of the lab, who uses provd through its REST API."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import httpx
import trio
from attrs import define, field

from deploy.lab import plugs
from deploy.lab.machine.machine import Machine, Phase
from deploy.lab.machines import LabMachine
from deploy.lab.progress import describe, stage

RESTART_CHECKS = 5
"""Requests to provd before a machine that does not restart by itself is power-cycled."""

READY_POLL_SECONDS = 0.2


async def wait_for_rebuilds(client: httpx.AsyncClient, specs: Sequence[LabMachine]) -> None:
    """Wait until the machines are registered, and provd would install each idle one that is no node.

    Raises `CannotStart`.
    """
    async with stage("waiting until provd can install a machine") as set_reason:
        while blocker := await _first_blocker(client, specs):
            set_reason(blocker)
            await trio.sleep(READY_POLL_SECONDS)


async def _first_blocker(client: httpx.AsyncClient, specs: Sequence[LabMachine]) -> str:
    macs = {spec.mac for spec in specs if spec.register}
    node_macs = {spec.mac for spec in specs if spec.hostname}
    try:
        hosts = (await client.get("/api/hosts")).raise_for_status().json()["hosts"]
        if missing := macs - {host["mac"].lower() for host in hosts}:
            return f"provd has no plan for {min(missing)} yet"
        idle = (host for host in hosts if host["operation_id"] is None)
        blockers = [
            await _blocker_of(client, host["id"]) for host in idle if host["mac"].lower() not in node_macs
        ]
    except httpx.HTTPError as error:
        return describe(error)
    return next(filter(None, blockers), "")


async def _blocker_of(client: httpx.AsyncClient, host_id: int) -> str:
    response = await client.post(f"/api/hosts/{host_id}/rebuild?dry_run=true", json={})
    plan = response.raise_for_status().json()
    if plan["verdict"] != "blocked":
        return ""
    causes = [
        check["message"] for check in plan.get("checks", ()) if check["result"] in ("blocked", "unknown")
    ]
    return " ".join(["a rebuild is blocked.", *causes])


@define(kw_only=True, eq=False)
class Operator:
    """Imports the installer, registers machines, and powers them on when provd waits for their boot."""

    specs: Sequence[LabMachine]
    machines: tuple[Machine, ...]
    client: httpx.AsyncClient
    iso: Path | None
    nursery: trio.Nursery
    say: Callable[[str], None]
    poll_seconds: float
    plug_port: int = 0
    _waiting: set[str] = field(factory=set)
    _deadlines: dict[str, tuple[float, int]] = field(factory=dict)
    """Deadline for a running machine to restart by itself (Trio's clock), and its number of boots so far."""
    _ready: set[tuple[str, int | None]] = field(factory=set)
    """The machines that provd waited for at the last check, with the operation."""
    _complaint: str | None = None

    async def work(self) -> None:
        """Check the hosts in provd regularly, for ever. Waits while provd is not available."""
        with_plug = {
            spec.mac: machine for machine, spec in zip(self.machines, self.specs, strict=True) if spec.plug
        }
        if with_plug:
            await self.nursery.start(plugs.serve_plugs, with_plug, self._power_on, self.plug_port)
        introduced = False
        while True:
            try:
                if not introduced:
                    await self._introduce()
                    introduced = True
                await self.look()
                self._complaint = None
            except (httpx.HTTPError, ValueError, KeyError, TypeError) as error:
                self._complain(f"waiting for provd: {str(error) or type(error).__name__}")
            await trio.sleep(self.poll_seconds)

    async def _introduce(self) -> None:
        """Register machines, and power on the others so that provd discovers them."""
        await self.client.get("/healthz")  # A machine that boots before provd runs is not discovered.
        if self.iso is not None and not (await self._get("/api/images"))["images"]:
            response = await self.client.post("/api/images", json={"path": str(self.iso)})
            response.raise_for_status()
        for machine, spec in zip(self.machines, self.specs, strict=True):
            if not spec.register:
                if spec.hostname is None:  # Nodes start with the lab.
                    self._power_on(machine)
                continue
            wanted: dict[str, object] = {
                "mac": spec.mac,
                "server_type": spec.server_type,
                "serial": machine.serial,
            }
            if spec.hostname is not None:
                wanted["hostname"] = spec.hostname
            if spec.plug:
                wanted["options"] = {"power": [plugs.driver(self.plug_port, spec.mac)]}
            response = await self.client.post("/api/hosts", json=wanted)
            if response.status_code != 409:
                response.raise_for_status()
                self.say(f"{spec.mac}  is registered as {spec.hostname or spec.server_type}")

    async def look(self) -> None:
        """Power on machines that have to boot from the network now. Waits for busy ones.

        provd may restart a running machine itself, so it is only power-cycled after `RESTART_CHECKS`.
        """
        hosts = (await self._get("/api/hosts"))["hosts"]
        ready = {(host["mac"].lower(), host.get("operation_id")) for host in hosts if await self._boots(host)}
        self._waiting &= {mac for mac, _ in ready}
        self._waiting |= {mac for mac, _ in ready - self._ready}
        self._ready = ready
        for machine, spec in zip(self.machines, self.specs, strict=True):
            if not spec.plug and machine.mac in self._waiting and self._is_due(machine):
                self._waiting.discard(machine.mac)
                machine.power_off()
                await machine.wait_phase(Phase.OFF)
                self._power_on(machine)

    async def _boots(self, host: dict[str, Any]) -> bool:
        """Whether it gets the installer from the network now, or the live system to erase its disks."""
        if host["state"] == "pxe_ready":
            return True
        if host.get("operation_id") is None:
            return False
        path = f"/api/operations/{host['operation_id']}"
        if not host["armed_until"] and (await self._get(path))["kind"] == "rehearsal":
            return False  # provd still runs its last checks, and would send the machine to its local disk.
        steps = (await self._get(f"{path}/progress"))["steps"]
        return any(step["step"] == "live" and step["place"] == "here" for step in steps)

    async def _get(self, path: str) -> Any:
        return (await self.client.get(path)).raise_for_status().json()

    def _is_due(self, machine: Machine) -> bool:
        """Whether to power-cycle the machine now. Stops waiting if it has restarted by itself."""
        if machine.phase in (Phase.OFF, Phase.INSTALLER_SHELL):
            return True
        until, boots = self._deadlines.setdefault(
            machine.mac, (trio.current_time() + RESTART_CHECKS * self.poll_seconds, machine.boots)
        )
        if machine.boots != boots:
            self._waiting.discard(machine.mac)
        elif machine.phase is not Phase.IDLE or trio.current_time() < until:
            return False
        del self._deadlines[machine.mac]
        return machine.boots == boots

    def _power_on(self, machine: Machine) -> None:
        """No-op if it is on, for example because it has a system since an earlier run of the lab."""

        async def run() -> None:
            if machine.phase is Phase.OFF:
                await machine.run_until_off()

        self.nursery.start_soon(run)

    def _complain(self, line: str) -> None:
        """Print a message once, not every second."""
        if line != self._complaint:
            self._complaint = line
            self.say(line)
