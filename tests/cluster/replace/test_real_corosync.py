"""Debian's corosync reloads its key as the survivor of two nodes, in a network namespace."""

import os
import shutil
import signal
import subprocess
from contextlib import asynccontextmanager

import trio

from namespaces import appears, bridge, namespaces, needs_namespaces
from provd.cluster.replace.corosync_key import reload_command
from provd.domain.cluster.cluster import Cluster, Node
from tiers import needs
from timeouts import TIMEOUT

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
        self.namespace, self.directory = namespace, directory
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

    async def lower_votes_and_change_key(self):
        await self.run("pvecm expected 1")
        await self.until(quorate=True)
        (self.directory / "authkey").write_bytes(os.urandom(256))


@asynccontextmanager
async def running_survivor(directory):
    configuration, log = directory / "corosync.conf", directory / "log"
    configuration.write_text(CONFIGURATION.replace("DIRECTORY", str(directory)))
    (directory / "authkey").write_bytes(os.urandom(256))
    # corosync locks a file in /run. `ip netns exec` keeps this mount private.
    start = 'mount -t tmpfs tmpfs /run && exec corosync -f -c "$0"'
    with namespaces("pve1") as [namespace]:
        bridge(namespace, "vmbr0", "10.77.0.1/24")
        async with namespace.process("sh", "-c", start, str(configuration), log=log) as corosync:
            await appears(corosync, log, "Completed service synchronization")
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
        steps, gate = tmp_path / "steps", tmp_path / "gate"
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
