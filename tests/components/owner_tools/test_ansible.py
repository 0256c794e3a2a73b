"""The owner's real ssh and Ansible before and after a rebuild, on a port other than 22."""

import os
import re
import subprocess
import sys
from getpass import getuser
from pathlib import Path

import trio

from deploy.lab.cluster.node.ssh_keys import make_key
from deploy.lab.machine.root_directory import write_file
from provd.admin.manual.pages import pages
from provd.domain.activity import Event
from support.daemon.world import open_world
from support.tiers import needs
from support.timeouts import TIMEOUT

OTHER_MACHINE = "nas ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ1m8JTv3Cy2h0hBo9PvYlOhKBkRhmkLhC3Nnq6ibwYC"
SET_UP_INVENTORY, PING = re.search(r"```sh\n(printf .*)\n(ansible .*)", pages()["your-tools"].text).groups()


def set_up_home(home, world):
    """Return a function that runs a command line as the owner, with strict checks of host keys."""
    options = f"UserKnownHostsFile {home}/.ssh/known_hosts\nIdentityFile {home}/key\n"
    write_file(home / ".ssh/config", f"{options}StrictHostKeyChecking yes\nBatchMode yes\n")
    write_file(home / ".ssh/known_hosts", OTHER_MACHINE)
    write_file(home / "bin/provd", f'#!/bin/sh\nexec {sys.executable} -m provd "$@"', 0o755)
    write_file(home / "bin/sudo", '#!/bin/sh\nexec "$@"', 0o755)
    environment = {
        "HOME": str(home),
        "LC_ALL": "C.UTF-8",
        "PATH": f"{home}/bin:{os.environ['PATH']}",
        "PYTHONPATH": str(Path(__file__).parents[3]),
        "PROVD_CONFIG": str(world.lab.configuration),
        "RUNTIME_DIRECTORY": str(world.lab.directory / "run"),
        "ANSIBLE_SSH_ARGS": f"-F {home}/.ssh/config",
        "ANSIBLE_PIPELINING": "true",
        "ANSIBLE_PYTHON_INTERPRETER": sys.executable,
    }

    async def run(command):
        with trio.fail_after(TIMEOUT):
            done = await trio.run_process(
                ["sh", "-c", command],
                capture_stdout=True,
                stderr=subprocess.STDOUT,
                check=False,
                cwd=home,
                env=environment,
            )
        return done.stdout.decode()

    return run


async def advised_command(world, operation):
    [line] = (line for line in await world.activity(operation) if line["event"] == Event.HOST_KEYS_NEW)
    return line["message"].split("`")[1]


@needs("ansible", "sshd")
async def test_both_accept_a_rebuilt_node_after_the_advised_command(tmp_path):
    home = tmp_path / "home"
    ping = f"{PING} --limit nuc1 -e ansible_user={getuser()}"
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        run = set_up_home(home, world)
        world.cluster.authorize(make_key(home / "key", "owner"))
        await world.start()
        machine = world.machine()
        host, first = await world.whole_rebuild(machine)
        await run(SET_UP_INVENTORY)
        await run(await advised_command(world, first))

        second = await world.until_over(await world.rebuild(host))
        assert second["outcome"] == "done"
        # With pipelining, Ansible only reports a broken pipe if ssh needs more than 1 ms to exit.
        assert "REMOTE HOST IDENTIFICATION HAS CHANGED" in await run(f"ANSIBLE_PIPELINING=false {ping}")

        await run(await advised_command(world, second))
        assert "nuc1 | SUCCESS" in await run(ping)
        for name in ("nuc1", "nuc1.home.arpa"):
            login = f"ssh -F .ssh/config -p {machine.ssh_port} -o HostKeyAlias={name} {machine.ip}"
            assert await run(f"{login} echo accepted") == "accepted\n"

        refusal = await run("provd export -o known_hosts --yes .ssh/known_hosts")
        assert "provd export -o known_hosts >> .ssh/known_hosts" in refusal
        assert (home / ".ssh/known_hosts").read_text().splitlines()[0] == OTHER_MACHINE
