"""Replaces HTTP and SSH connections by calls of the lab, which take no simulated time.

A node runs provd's real scripts. While nothing changes, it repeats its last answer to the same question.
"""

import io
import json
import os
import re
import subprocess
from email.utils import format_datetime
from types import SimpleNamespace

import httpx
import trio

from deploy.lab.cluster import network, routes, services
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.https_server import Server, parameters_in
from deploy.lab.cluster.machine import Machine
from deploy.lab.cluster.tickets import ApiError
from deploy.lab.machine.installed_system import InstalledSystem
from deploy.lab.machine.kernel_view import write_kernel_view, write_root_view
from deploy.lab.machine.packages import boot_kernel
from provd.domain.errors import SshFailed
from provd.recovery.nodes import DIRECTORY
from provd.system import ssh
from timeouts import TIMEOUT

TARGET, HEARTBEAT = "http://127.0.0.1:1/alarms", "http://127.0.0.1:1/heartbeat"
COPYING = f" provd {DIRECTORY} "
"""A part of each command for copies."""
TRANSFER = re.compile(r"' provd [0-9a-f]{16}\b")
"""The random name in each command that reads settings."""


class Node:
    def __init__(self, lab, spec):
        machine = lab.machine(spec, pace=0, say=None)
        self.name, self.root, self.is_on = spec.hostname, machine.root, True
        self.api = Server(Cluster.open(lab.cluster_dir), self.name, self.root, None)
        self.troubles = {}
        """By a part of a command: whether it `fails` or `hangs`."""
        self.answers, self.settings = {}, {}
        self._environment = InstalledSystem(root=self.root, ip=spec.ip, ssh_port=0, say=print).environment
        write_kernel_view(self.root, machine.hardware, pins={}, bridged=spec.mac)
        write_root_view(self.root, "ext4", None, [machine.hardware.disks[0].device])
        boot_kernel(self.root)
        network.create_interfaces(Machine(self.root))
        self.switch(on=True)

    def switch(self, *, on):
        self.is_on = on
        (services.boot if on else services.halt)(Machine(self.root))

    def execute(self, command, stdin=b""):
        """It also waits for background processes, which inherit a pipe."""
        ended, running = os.pipe()
        with open(ended, "rb") as pipe:
            with open(running, "wb"):
                done = subprocess.run(
                    ["/bin/sh", "-c", command],
                    input=stdin,
                    capture_output=True,
                    cwd=self.root,
                    env=self._environment,
                    pass_fds=[running],
                    timeout=TIMEOUT,
                )
            pipe.read()
        return done


class Network:
    def __init__(self, lab, clock, patch, is_changing):
        """`is_changing` says whether provd's commands may change the nodes now."""
        self.nodes = {spec.ip: Node(lab, spec) for spec in lab.specs}
        self.is_changing = is_changing
        self.target_works = True
        self.notifications, self.heartbeats = [], []
        self._clock = clock
        patch.setattr(httpx.AsyncHTTPTransport, "handle_async_request", self._respond)
        patch.setattr(ssh, "open_session", self._open_session)
        patch.setenv("SSL_CERT_FILE", os.devnull)  # Each new client would load all authorities.

    def changed(self):
        for node in self.nodes.values():
            node.answers.clear()

    async def _respond(self, request):
        await trio.lowlevel.checkpoint()
        node, url = self.nodes.get(request.url.host), str(request.url)
        if url == HEARTBEAT:
            self.heartbeats.append(self._clock.now)
            return httpx.Response(200, stream=httpx.ByteStream(b"OK"))
        if url == TARGET and self.target_works:
            sent = json.loads(request.content)
            self.notifications.append(sent["data"] | {"event": sent["type"], "at": self._clock.now})
            return httpx.Response(200)
        if node is None or not node.is_on:
            raise httpx.ConnectError("No route to host")
        question = (request.method, url, *request.headers.raw)
        if request.method == "POST" or question not in node.answers:
            node.answers[question] = await _ask_api(node, request)
        status, reason, content = node.answers[question]
        return httpx.Response(
            status,
            headers={"date": format_datetime(self._clock.now, usegmt=True)},
            stream=httpx.ByteStream(content.encode()),
            extensions={"reason_phrase": reason.encode()},
        )

    async def _open_session(self, address, port, peer):
        await trio.lowlevel.checkpoint()
        if not self.nodes[address].is_on:
            raise SshFailed(f"SSH to {peer}: No route to host")
        return Session(self, self.nodes[address], peer)


async def _ask_api(node, request):
    url, headers = request.url, request.headers
    parameters = parameters_in(url.query.decode(), headers.get("content-type", ""), request.content)
    try:
        data = await routes.answer(
            node.api.view(), method=request.method, path=url.path, headers=headers, parameters=parameters
        )
    except ApiError as error:
        return error.status, str(error), ""
    return 200, "OK", json.dumps({"data": data})


class Session:
    """Stands in for `ssh.Session`."""

    def __init__(self, network, node, peer):
        self.network, self.node, self.peer = network, node, peer
        self.transport = SimpleNamespace(open_session=lambda window_size: Channel(node))

    async def run(self, command, stdin=b""):
        await trio.lowlevel.checkpoint()
        node = self.node
        trouble = next((how for part, how in node.troubles.items() if part in command), None)
        if trouble == "hangs":
            await trio.sleep_forever()
        if trouble == "fails":
            return ssh.Completed(1, "", "Input/output error")
        if COPYING in command:
            known = {}
        elif TRANSFER.search(command):
            known = node.settings
        elif self.network.is_changing():
            self.network.changed()
            known = {}
        else:
            known = node.answers
        if (question := (TRANSFER.sub("", command), stdin)) not in known:
            done = node.execute(command, stdin)
            known[question] = ssh.Completed(done.returncode, done.stdout.decode(), done.stderr.decode())
        return known[question]

    def shown_host_key(self):
        return ssh.HostKey.parse((self.node.root / "etc/ssh/ssh_host_ed25519_key.pub").read_text())

    def check_host_key(self, pinned):
        assert self.shown_host_key() in pinned

    def log_in(self, user, key):
        if key.body not in (self.node.root / "root/.ssh/authorized_keys").read_text():
            raise ssh.AuthRefused(f"SSH to {self.peer}: the host does not accept the key")

    async def in_thread(self, work):
        return work()

    async def close(self):
        await trio.lowlevel.checkpoint()


class Channel:
    """Stands in for paramiko's, for `ssh_stream` and a command without input."""

    in_buffer = b""
    status_event = SimpleNamespace(wait=lambda seconds: True)
    settimeout = shutdown_write = recv_stderr_ready = close = staticmethod(lambda *_: None)

    def __init__(self, node):
        self._node = node

    def exec_command(self, command):
        done = self._node.execute(command)
        self.recv, self.recv_exit_status = io.BytesIO(done.stdout).read, lambda: done.returncode
