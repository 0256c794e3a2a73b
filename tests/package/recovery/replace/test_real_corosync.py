"""Debian's corosync as one of two nodes, in a network namespace: it reloads its key, and is guarded."""

import os
import re
import shutil
import signal
import subprocess
from contextlib import asynccontextmanager

import trio

from provd.cluster.quorum_guard import guard_command
from provd.domain.cluster.cluster import Cluster, Node
from provd.recovery.replace.corosync_key import reload_command
from support.namespaces import appears, bridge, namespaces, needs_namespaces, plug
from support.tiers import needs
from support.timeouts import TIMEOUT

pytestmark = [needs_namespaces, needs("corosync")]

NODES = Node(name="pve1", nodeid=1, online=True), Node(name="pve2", nodeid=2, online=False)
RELOAD = reload_command(Cluster(name="lab", version=1, quorate=True, nodes=NODES))

CONFIGURATION = """\
system {
  sched_rr: no
  move_to_root_cgroup: no
  state_dir: DIRECTORY
}
logging {
  to_stderr: yes
  to_syslog: no
}
totem {
  version: 2
  cluster_name: lab
  secauth: on
  keyfile: DIRECTORY/authkey
}
quorum {
  provider: corosync_votequorum
}
nodelist {
  node {
    name: pve1
    nodeid: 1
    quorum_votes: 1
    ring0_addr: 10.77.0.1
  }
  node {
    name: pve2
    nodeid: 2
    quorum_votes: 1
    ring0_addr: 10.77.0.2
  }
}
"""


class Survivor:
    def __init__(self, namespace, directory):
        self.namespace = namespace
        self.directory = directory
        self.add_program("pvecm", 'exec corosync-quorumtool -e "$2"')

    def add_program(self, name, script):
        (self.directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.directory / name).chmod(0o755)

    def command(self, script):
        path = f"PATH={self.directory}:{os.environ['PATH']}"
        return self.namespace.command("env", path, "sh", "-c", f"exec {script}")

    async def run(self, script):
        await trio.run_process(self.command(script))

    async def is_quorate(self):
        status = await trio.run_process(self.command("corosync-quorumtool -s"), check=False)
        return {0: True, 2: False}[status.returncode]

    async def until(self, *, quorate):
        with trio.fail_after(TIMEOUT):
            while await self.is_quorate() is not quorate:
                await trio.sleep(0.1)

    async def until_nodes(self, count):
        command = self.command("corosync-quorumtool -s")
        with trio.fail_after(TIMEOUT):
            while True:
                status = await trio.run_process(command, check=False, capture_stdout=True)
                if re.search(rb"Nodes: +%d\n" % count, status.stdout):
                    return
                await trio.sleep(0.1)

    async def lower_votes_and_change_key(self):
        await self.run("pvecm expected 1")
        await self.until(quorate=True)
        (self.directory / "authkey").write_bytes(os.urandom(256))


@asynccontextmanager
async def running_corosync(namespace, directory, text, key):
    configuration = directory / "etc/corosync/corosync.conf"
    log = directory / "log"
    configuration.parent.mkdir(parents=True)
    configuration.write_text(text.replace("DIRECTORY", str(directory)))
    (directory / "authkey").write_bytes(key)
    # corosync locks a file in /run. `ip netns exec` keeps this mount private.
    start = 'mount -t tmpfs tmpfs /run && exec corosync -f -c "$0"'
    async with namespace.process("sh", "-c", start, str(configuration), log=log) as corosync:
        await appears(corosync, log, "Completed service synchronization")
        yield configuration


@asynccontextmanager
async def running_survivor(directory):
    with namespaces("pve1") as [namespace]:
        bridge(namespace, "vmbr0", "10.77.0.1/24")
        async with running_corosync(namespace, directory, CONFIGURATION, os.urandom(256)):
            yield Survivor(namespace, directory)


async def test_the_reload_keeps_lowered_votes_and_lowers_none_by_itself(tmp_path):
    async with running_survivor(tmp_path) as survivor:
        await survivor.lower_votes_and_change_key()
        await survivor.run(RELOAD)
        assert await survivor.is_quorate()

        await survivor.run("corosync-cfgtool -R")
        await survivor.until(quorate=False)
        await survivor.run(RELOAD)
        assert not await survivor.is_quorate()


async def test_the_quorum_returns_if_the_connection_drops_and_the_reload_hangs(tmp_path):
    async with running_survivor(tmp_path) as survivor:
        await survivor.lower_votes_and_change_key()
        steps = tmp_path / "steps"
        gate = tmp_path / "gate"
        steps.touch()
        os.mkfifo(gate)
        survivor.add_program(
            "corosync-cfgtool",
            f"exec <{gate} >{steps}; echo called; read _; {shutil.which('corosync-cfgtool')} -R; read _",
        )
        with gate.open("r+b", buffering=0) as release:
            session = await trio.lowlevel.open_process(
                survivor.command(RELOAD), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, process_group=0
            )
            await appears(session, steps, "called")
            await session.stdout.aclose()
            os.killpg(session.pid, signal.SIGHUP)
            release.write(b"\n")
            await appears(session, tmp_path / "log", "non-primary component")
            await survivor.until(quorate=True)
            release.write(b"\n")
            assert await session.wait() == 0


async def test_the_guard_lowers_no_votes_once_a_node_with_a_majority_has_connected(tmp_path):
    """That node comes and goes between two looks of the guard."""
    both = CONFIGURATION.replace("nodeid: 2\n    quorum_votes: 1", "nodeid: 2\n    quorum_votes: 2")
    alone = both.rpartition("  node {")[0] + "}\n"
    key = os.urandom(256)
    gate = tmp_path / "gate"
    ended = tmp_path / "ended"
    os.mkfifo(gate)
    os.mkfifo(ended)
    with namespaces("pve1", "pve2") as [first, second], gate.open("r+b", buffering=0) as looks:
        bridge(first, "vmbr0", "10.77.0.1/24")
        plug(second, "eth0", first, "vmbr0", "10.77.0.2/24")
        survivor = Survivor(first, tmp_path)
        survivor.add_program("sleep", f"read _ <{gate}")
        survivor.add_program("setsid", f'exec "$@" 7<>{ended}')
        async with running_corosync(first, tmp_path, alone, key) as configuration:
            await survivor.run(
                f"env PROVD_ROOT={tmp_path} {guard_command('pve2', remaining_votes=1, votes=2)}"
            )
            configuration.write_text(both.replace("DIRECTORY", str(tmp_path)))
            for _ in range(2):
                await survivor.run("corosync-cfgtool -R")
                await survivor.until(quorate=False)
                looks.write(b"\n")
                await survivor.until(quorate=True)

            with os.fdopen(os.open(ended, os.O_RDONLY | os.O_NONBLOCK), "rb") as guard:
                async with running_corosync(second, tmp_path / "pve2", both, key):
                    await survivor.until_nodes(2)
                await survivor.until(quorate=False)
                looks.write(b"\n")
                with trio.fail_after(TIMEOUT):
                    await trio.lowlevel.wait_readable(guard)
            assert not await survivor.is_quorate()
