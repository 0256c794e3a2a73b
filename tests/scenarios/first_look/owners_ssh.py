"""A stand-in for `ssh` on the owner's computer and on the nodes, and a first look through it."""

import shlex
from pathlib import Path

import trio

from deploy.lab.cluster.node.machine import environment_of
from deploy.lab.cluster.node.network import management_address
from deploy.lab.machine.root_directory import write_file
from provd.domain.errors import ProvdError, flatten_errors
from provd.first_look import login
from provd.first_look.look import take_first_look


def install_ssh(world, monkeypatch, *, refusing=()):
    """`ssh root@NAME` or `root@ADDRESS` runs its command on that node, unless the node is `refusing`."""
    nodes = world.cluster.read().nodes
    cases = []
    for name, node in nodes.items():
        variables = shlex.join(f"{key}={value}" for key, value in environment_of(Path(node.root)).items())
        action = f'echo "Welcome to {name}"; exec env {variables} sh -c "$3"'
        if name in refusing:
            action = 'echo "$2: Permission denied (publickey)." >&2; exit 255'
        cases.append(f"root@{name} | root@{management_address(node)}) {action} ;;")
    cases.append('*) echo "ssh: Could not resolve hostname $2" >&2; exit 255 ;;')
    script = '#!/bin/sh\nwhile [ "$1" != -- ]; do shift; done\ncase "$2" in\n' + "\n".join(cases) + "\nesac\n"
    own = world.lab.directory / "owner"
    for directory in (own, *(Path(node.root, "usr/local/bin") for node in nodes.values())):
        write_file(directory / "ssh", script, 0o755)
    monkeypatch.setattr(login, "SSH", (str(own / "ssh"), *login.SSH[1:]))


async def look(destination="root@pve1", only=None, show=lambda _: None):
    """Return the first look, or the message of its error. It has its own task, whose runtime it replaces."""
    results = []

    async def take():
        try:
            results.append(await take_first_look(destination, only, progress=print, show=show))
        except* ProvdError as group:
            results.extend(map(str, flatten_errors(group)))
            print(*results)

    async with trio.open_nursery() as nursery:
        nursery.start_soon(take)
    [result] = results
    return result
