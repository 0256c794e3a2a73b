"""The real daemon with three nodes and a NAS, and what its owner does."""

import signal
from base64 import b64encode
from contextlib import asynccontextmanager
from functools import partial
from subprocess import CompletedProcess
from types import SimpleNamespace

import httpx
import trio
import yaml

from deploy.lab import homelab
from deploy.lab.machine.boot.firmware import DISK
from deploy.lab.machine.machine import Phase
from deploy.lab.machines import ALL_NODES
from provd.host_os.config_backup.storage import trees
from provd.host_os.config_backup.storage.tar import Entry
from provd.store import operations
from provd.store.database import now
from provd.store.host_os import archives
from provd.store.host_os.content import Writer
from scenarios.year.clock import HOUR, Clock
from scenarios.year.nas import Nas
from scenarios.year.target import Target
from support.simulator.clock import START
from support.simulator.daemon import SimulatedDaemon

TOKEN = "the-api-token-of-the-owner-for-one-year"
STRIDE = 8 * HOUR
STEPS = (120, 310)
"""Seconds that pass after each stride, for second looks and short deadlines."""
SCHEDULE_PATH = "/api/cluster/update/schedule"
SCHEDULE = {"weekday": "thursday", "window": "02:00-05:00"}


def is_in_window(at):
    return at.weekday() == 3 and 2 <= at.hour < 5


class Node:
    def __init__(self, lab, spec, nursery):
        self._machine = lab.machine(spec, pace=0, say=None)
        self._nursery = nursery
        self._machine.boot_order.put_first(DISK)
        self.name = spec.hostname
        self.root = self._machine.root
        self.troubles = {}
        """By a part of a command: whether it `fails` or `hangs`."""

    async def switch(self, *, on):
        if on:
            self._nursery.start_soon(self._machine.run_until_off)
        else:
            self._machine.power_off()
        await self._machine.wait_phase(Phase.IDLE if on else Phase.OFF)


class Home:
    def __init__(self, directory, simulation, patch, nursery):
        specs = sorted((node for node in ALL_NODES if node.hostname), key=lambda host: host.hostname)
        self.lab = homelab.prepare(directory, port=homelab.free_port(), nodes=0, specs=tuple(specs))
        self.state_dir = directory / "state"
        self.runtime_dir = directory / "run"
        self.clock = Clock(simulation)
        self.nas = Nas(directory, patch)
        self.target = Target(self.clock)
        self.nodes = [Node(self.lab, spec, nursery) for spec in specs]
        self.host_ids = {}
        self.recovery_key = self._daemon = None
        self._simulation = simulation
        self._nursery = nursery
        simulation.execute = partial(self._execute, simulation.execute)

    @property
    def parts(self):
        return self._daemon.parts

    async def _execute(self, execute, server, command, stdin):
        [node] = (node for node in self.nodes if node.root == server.root)
        trouble = next((how for part, how in node.troubles.items() if part in command), None)
        if trouble == "hangs":
            await trio.sleep_forever()
        if trouble == "fails":
            return CompletedProcess(command, 1, b"", b"Input/output error")
        return await execute(server, command, stdin)

    async def set_up(self):
        for node in self.nodes:
            await node.switch(on=True)
        url = await self.target.start(self._nursery)
        targets = {"owner": {"webhook": f"{url}/alarms", "secret": b64encode(bytes(32)).decode()}}
        settings = yaml.safe_load(self.lab.configuration.read_text())
        del settings["credentials"]["cluster_password_file"]
        settings |= {"notify": targets, "heartbeat": {"url": f"{url}/heartbeat"}}
        self.lab.configuration.write_text(yaml.safe_dump(settings))
        await self.start()
        for spec in self.lab.specs:
            host = {"mac": spec.mac, "server_type": spec.server_type, "hostname": spec.hostname}
            self.host_ids[spec.hostname] = (await self.call("POST", "/api/hosts", host))["id"]
        self.recovery_key = (await self.call("POST", "/api/recovery/key"))["recovery_key"]
        await self.call("PUT", "/api/recovery/directory", {"directory": str(self.nas.mount_point)})
        await self.call("PUT", "/api/recovery", {"recovery_key": self.recovery_key})
        await self.call("PUT", SCHEDULE_PATH, SCHEDULE)
        await self.call("POST", "/api/recovery/check")
        await self.linger()
        self.target.notifications.clear()  # They say that copies are off, and what the first forecast lacks.
        await self.linger()

    async def start(self):
        environ = {"PROVD_API_TOKEN": TOKEN, "RUNTIME_DIRECTORY": str(self.runtime_dir)}
        log = self.lab.directory / "provd.log"
        self._daemon = SimulatedDaemon(self._simulation, self.lab.configuration, log=log, environ=environ)
        await self._daemon.wait_started()
        assert self.parts, log.read_text()
        await self.linger()

    async def stop(self):
        self._daemon.send_signal(signal.SIGTERM)
        assert await self._daemon.wait() == 0
        while self.nas.hanging:  # Threads end with their process.
            self.nas.release()
            await self.clock.skip(0)

    async def stride(self, length):
        """Strides end at fixed times of the day, so that one of them is in the schedule's window."""
        await self.clock.skip((length - (self.clock.now - START) % length).total_seconds())
        await self.linger()

    async def linger(self):
        """An operation runs to its end."""
        for seconds in STEPS:
            await self.clock.until(lambda: not self._is_changing())
            await self.clock.skip(seconds)
        await self.clock.until(lambda: not (self._is_changing() or self._is_copying()))

    def _is_copying(self):
        """A stride would end the minute of a hanging node and the hour of the whole attempt at once."""
        return self.parts is not None and self.parts.admin.self_backup.copies.lock.locked()

    def _is_changing(self):
        if self.parts is None:
            return False
        active = self.parts.store.read_cached(operations.active)
        return (
            any(not operation.paused for operation in active) or self.parts.admin.self_backup.handover.is_due
        )

    async def request(self, method, path, body=None):
        headers = {"authorization": f"Bearer {TOKEN}"}
        async with httpx.AsyncClient(headers=headers, trust_env=False, verify=False, timeout=3600) as client:
            return await client.request(method, self.lab.public_url + path, json=body)

    async def call(self, method, path, body=None):
        response = await self.request(method, path, body)
        assert response.status_code < 300, response.content
        return response.json() if response.content else None

    async def saved(self, node, path):
        """The content of a file that the owner can download, or None."""
        url = f"/api/hosts/{self.host_ids[node.name]}/files/download?path={path}"
        response = await self.request("GET", url)
        return response.content if response.status_code == 200 else None

    async def archive(self, node, path, content):
        """Leave an archive of logs, as a rebuild does."""
        host = self.parts.app_state.host(self.host_ids[node.name])
        rebuild = SimpleNamespace(id=0, started_at=now())
        files = [(path[1:], Entry(content), [content])]
        with archives.open_archives(self.parts.config.paths.archives) as store:
            tree = await trio.to_thread.run_sync(trees.write, Writer(store, self.parts.seal), files)
            await store.write(
                lambda db: archives.add(db, host, rebuild, tree, 1, len(content), now(), expires=True)
            )


@asynccontextmanager
async def open_home(directory, simulation, patch):
    async with trio.open_nursery() as nursery:
        home = Home(directory, simulation, patch, nursery)
        try:
            await home.set_up()
            yield home
        finally:
            simulation.note_waits()
            home.nas.hangs = False
            home.nas.release()
            nursery.cancel_scope.cancel()
