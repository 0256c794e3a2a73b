"""`pvesh get` for the paths that the daemon reads over HTTPS, and in a few cases on a node."""

import json
import re
from typing import Any

from deploy.lab.cluster.api.request import Request, view_of_node
from deploy.lab.cluster.api.routes import find_route
from deploy.lab.cluster.commands import guests
from deploy.lab.cluster.commands.guest_command import Refused
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.node.tickets import EVERYTHING, ROOT, ApiError, Caller
from deploy.lab.cluster.services import cluster_of

_PATHS = re.compile(
    r"/version|/nodes|/access/\w+|/cluster/(status|options|tasks|config.*|ceph/.*|ha/resources|.*manager_status)"
    r"|/cluster/(resources|mapping/\w+)"
    r"|/nodes/[^/]+/(status|version|certificates/info|ceph/.*|replication|disks/list|.*interfaces|.*/config)"
    r"|/nodes/[^/]+/(apt/repositories|dns|time|network)"
)


def is_asked(words: list[str]) -> bool:
    return words[0] == "get" and (_PATHS.fullmatch(words[1]) is not None or "--type" in words)


def get(machine: Machine, words: list[str]) -> int:
    _, path, *rest = words
    options = {name.removeprefix("--"): value for name, value in zip(rest[::2], rest[1::2], strict=True)}
    del options["output-format"]
    print(json.dumps(_data_at(machine, path, options)))
    return 0


def get_all(machine: Machine, words: list[str]) -> int:
    """provd's Perl program that reads the paths in its arguments."""
    _, script, *paths = words
    assert "PVE::API2->find_handler" in script, f"not simulated: {words}"
    with cluster_of(machine).edit() as state:
        pass  # This moves the files of guests that HA has moved since the last change.
    for path in paths:
        route, _, query = path.partition("?")
        name, _, value = query.partition("=")
        try:
            if _PATHS.fullmatch(route):
                print(path, json.dumps(_data_at(machine, route, {})))
            else:
                options = {f"--{name}": value} if name else {}
                print(path, json.dumps(guests.data_at(machine, state, route, options)))
        except Refused as refusal:
            print(path, refusal)
    return 0


def _data_at(machine: Machine, path: str, options: dict[str, str]) -> Any:
    if (found := find_route("GET", path)) is None:
        raise Refused(f"No 'get' handler defined for '{path}'")
    entry, arguments = found
    cluster = cluster_of(machine)
    try:
        view = view_of_node(cluster, cluster.read(), machine.read().hostname, machine.root)
        caller = Caller(ROOT, {"/": list(EVERYTHING)})
        return entry.answer(
            Request(view=view, caller=caller, parameters=options, arguments=arguments.groupdict())
        )
    except ApiError as error:
        raise Refused(str(error)) from error
