"""A question before an erasure says what is erased. For a whole cluster, a person types its name."""

import os
import pty
import sys

import trio

from scenarios.cluster.clusters import cluster_with
from support.daemon.command import provd
from support.timeouts import TIMEOUT

ROLLOUT = "/api/cluster/renewal"


async def answered(world, answer, *words, terminal=True):
    """The exit code and the messages of a command that gets this answer."""
    environ = {**os.environ, "RUNTIME_DIRECTORY": str(world.lab.directory / "run")}
    command = [sys.executable, "-m", "provd", *words, "--config", world.lab.configuration]
    ours, theirs = pty.openpty() if terminal else reversed(os.pipe())
    with (
        os.fdopen(ours, "wb", buffering=0) as keys,
        os.fdopen(theirs, "rb") as stdin,
        trio.fail_after(TIMEOUT),
    ):
        keys.write(f"{answer}\n".encode())
        ended = await trio.run_process(command, stdin=stdin, env=environ, capture_stderr=True, check=False)
    return ended.returncode, ended.stderr.decode()


async def test_a_rollout_of_all_nodes_needs_the_name_of_the_cluster(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, _, _):
        name = world.cluster.read().name
        status, said = await answered(world, "y\ny", "cluster", "rebuild")
        question = said[said.index("This erases /dev/nvme0n1") :]
        assert status == 130
        assert all(words in question for words in ("of pve2", "of pve3", f"To erase, type {name}"))

        status, said = await answered(world, "y\nn", "cluster", "rebuild", "pve2")
        assert status == 130
        assert "of pve2. Rebuild them in this order? [y/N]" in said
        status, said = await answered(world, name, "cluster", "rebuild", terminal=False)
        assert status == 2
        assert "Confirm it with --yes" in said
        assert (await world.call("GET", ROLLOUT))["renewal"] is None

        assert (await answered(world, f"y\n{name}", "cluster", "rebuild"))[0] == 0
        await world.call("POST", f"{ROLLOUT}/pause")
        assert "If you resume, provd erases the system disks of" in (await world.client.get("/cluster")).text


async def test_a_new_cluster_needs_its_name_or_yes(world):
    def without_cluster(document):
        del document["proxmox"]["existing_node"], document["proxmox"]["join_fingerprint"]

    world.configure(without_cluster)
    await world.start()
    await world.register(world.machine(1))
    command = ("cluster", "create", "home", "nuc1")
    status, said = await answered(world, "n\ny", *command)
    assert "Do you have a Proxmox subscription?" in said
    assert status == 130
    assert "of nuc1. Create the cluster home? To erase, type home" in said
    assert world.rows("SELECT * FROM operations") == []
    assert (await provd(*command, "--subscription", "--yes", config=world.lab.configuration)).status == 0
    assert world.rows("SELECT no_subscription FROM created_cluster") == [(0,)]
