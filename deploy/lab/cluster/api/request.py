"""An API request: the path and parameters, the caller, and the view of the requested node."""

from collections.abc import Mapping
from pathlib import Path
from typing import NoReturn

from attrs import define, evolve, frozen

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands.options import Check, Value
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.node.tickets import ApiError, Authority, Caller
from deploy.lab.cluster.state import ClusterNode, ClusterState

PMXCFS_DOWN = "ipcc_send_rec[1] failed: Connection refused"
MISSING = "property is missing and it is not optional"
UNKNOWN = "property is not defined in schema and the schema does not allow additional properties"


@frozen
class View:
    """What this node sees: its cluster, or only itself."""

    state: ClusterState
    pve: Path
    node: str
    machine: Machine
    cluster: Cluster

    @property
    def authority(self) -> Authority:
        """Raises `ApiError` if /etc/pve disappears at this moment."""
        try:
            return Authority(self.pve, self.state)
        except FileNotFoundError as exc:
            raise ApiError(500, PMXCFS_DOWN) from exc


def view_of_node(cluster: Cluster, state: ClusterState, name: str, root: Path | None) -> View:
    """Only online members see the others. A removed node does not know it (pmxcfs)."""
    node = state.nodes.get(name)
    root = root or (Path(node.root) if node and node.root else None)
    if root is None:
        raise ApiError(500, PMXCFS_DOWN)
    machine = Machine(root)
    own = machine.read()
    if not own.pve_cluster:
        raise ApiError(500, PMXCFS_DOWN)
    if node is not None and node.online and node.root == str(root):
        return View(state, cluster.pve, name, machine, cluster)
    for other in state.nodes.values():
        other.online = False
    if node is None:
        free = max((other.nodeid for other in state.nodes.values()), default=0) + 1
        node = ClusterNode(nodeid=free, links={"0": own.ip}, root_password=own.root_password)
    alone_in_it = evolve(node, online=True, seen=True)
    state.nodes[name] = alone_in_it
    state.expected_votes = state.configured_votes
    return View(state, machine.pve, name, machine, cluster)


@define(kw_only=True)
class Request:
    view: View
    caller: Caller
    parameters: Mapping[str, str]
    arguments: Mapping[str, str]  # the named parts of the path
    method: str = "GET"

    @property
    def state(self) -> ClusterState:
        return self.view.state

    def checked(self, required: Mapping[str, Check], optional: Mapping[str, Check]) -> dict[str, Value]:
        """The parsed parameters. Raises `ApiError` 400 with all invalid ones."""
        checks = {**required, **optional}
        wrong = {name: MISSING for name in required if name not in self.parameters}
        values: dict[str, Value] = {}
        for name, value in self.parameters.items():
            if name not in checks:
                wrong[name] = UNKNOWN
                continue
            try:
                values[name] = checks[name](value)
            except ValueError as problem:
                wrong[name] = str(problem)
        if wrong:
            fail_parameters(wrong)
        return values


def fail_parameters(wrong: dict[str, str]) -> NoReturn:
    raise ApiError(400, "Parameter verification failed.", wrong)
