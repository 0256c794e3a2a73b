"""`pvesh get` for the paths that the daemon reads over HTTPS, and in a few cases on a node."""

import json
import re

from deploy.lab.cluster.api.request import Request, view_of_node
from deploy.lab.cluster.api.routes import find_route
from deploy.lab.cluster.commands.guest_command import Refused
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.node.tickets import EVERYTHING, ROOT, ApiError, Caller
from deploy.lab.cluster.services import cluster_of

_PATHS = re.compile(
    r"/version|/nodes|/access/\w+|/cluster/(status|options|tasks|config.*|ceph/.*|ha/resources|.*manager_status)"
    r"|/nodes/[^/]+/(status|version|certificates/info|ceph/.*|replication|disks/list|.*interfaces|.*/config)"
    r"|/nodes/[^/]+/(apt/repositories|dns|time|network)"
)


def is_asked(words: list[str]) -> bool:
    return words[0] == "get" and (_PATHS.fullmatch(words[1]) is not None or "--type" in words)


def get(machine: Machine, words: list[str]) -> int:
    _, path, *rest = words
    if (found := find_route("GET", path)) is None:
        raise Refused(f"No 'get' handler defined for '{path}'")
    entry, arguments = found
    options = {name.removeprefix("--"): value for name, value in zip(rest[::2], rest[1::2], strict=True)}
    del options["output-format"]
    cluster = cluster_of(machine)
    try:
        view = view_of_node(cluster, cluster.read(), machine.read().hostname, machine.root)
        caller = Caller(ROOT, {"/": list(EVERYTHING)})
        request = Request(view=view, caller=caller, parameters=options, arguments=arguments.groupdict())
        print(json.dumps(entry.answer(request)))
    except ApiError as error:
        raise Refused(str(error)) from error
    return 0
