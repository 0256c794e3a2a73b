"""/cluster/config: corosync's configuration, and adding and removing nodes.

Messages and order follow PVE::API2::ClusterConfig of pve-cluster 8.1 to 9.1.
"""

import hashlib
import os
from typing import Any

import trio

from deploy.lab.cluster.api.request import Request, fail_parameters
from deploy.lab.cluster.commands.options import LINKS, SHARED, integer, ip, link_address, node_name, text
from deploy.lab.cluster.corosync.membership import (
    JOIN_API_VERSION,
    AddRequest,
    Refused,
    add_node,
    check_ready,
    corosync_conf,
    find_node,
    link_numbers,
    lock_failure,
)
from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.cluster.node import served_certificate
from deploy.lab.cluster.node.network import management_address
from deploy.lab.cluster.node.tasks import Upid, process_start
from deploy.lab.cluster.node.tickets import ApiError
from deploy.lab.cluster.services import kill_node, remove_node
from deploy.lab.cluster.state import ClusterNode, ClusterState
from deploy.lab.runtime import true_time


def index(request: Request) -> Any:
    return [{"name": name} for name in ("nodes", "totem", "join", "qdevice", "apiversion")]


def apiversion(request: Request) -> Any:
    return JOIN_API_VERSION


def nodes(request: Request) -> Any:
    """All values are strings, like in corosync.conf."""
    if request.state.name is None and not (request.view.cluster.pve / "corosync.conf").exists():
        return []
    return [{"node": name, **_entry(name, node)} for name, node in sorted(request.state.nodes.items())]


def totem(request: Request) -> Any:
    return _totem(request.state) if request.state.name is not None else None


def qdevice(request: Request) -> Any:
    node = request.state.nodes.get(request.view.node)
    failed = {"State": "Connect failed"} if request.state.is_silent(request.state.qdevice_host) else {}
    return request.state.qdevice | failed if node is None or node.qdevice else {}


def join_info(request: Request) -> Any:
    state = request.state
    preferred = request.parameters.get("node", request.view.node)
    if state.name is None:
        raise ApiError(424, "node is not in a cluster, no join info available!")
    if preferred not in state.nodes:
        raise ApiError(500, f"unknown node '{preferred}'")
    entries = []
    for name, node in sorted(state.nodes.items()):
        try:
            served = served_certificate.served_fingerprint(request.view.pve, name)
        except FileNotFoundError:
            raise ApiError(500, f"'/etc/pve/nodes/{name}/pve-ssl.pem' does not exist!") from None
        entries.append({**_entry(name, node), "pve_addr": management_address(node), "pve_fp": served})
    digest = hashlib.sha1(corosync_conf(state).encode(), usedforsecurity=False).hexdigest()
    return {
        "config_digest": digest,
        "preferred_node": preferred,
        "nodelist": entries,
        "totem": _totem(state),
    }


async def add(request: Request) -> Any:
    """The response makes a machine a node, so this needs root's ticket."""
    values = request.checked({}, {"apiversion": integer, "new_node_ip": ip, **SHARED})
    name = request.arguments["node"]
    try:
        node_name(name)
    except ValueError as problem:
        fail_parameters({"node": str(problem)})
    numbers = {name: int(values[name]) for name in ("nodeid", "votes") if name in values}
    wanted = AddRequest(
        name=name,
        apiversion=int(values.get("apiversion", 0)),
        links={
            key.removeprefix("link"): link_address(str(value))
            for key, value in values.items()
            if key in LINKS
        },
        new_node_ip=str(values["new_node_ip"]) if "new_node_ip" in values else None,
        nodeid=numbers.get("nodeid"),
        votes=numbers.get("votes"),
        force=bool(values.get("force", False)),
    )
    cluster = request.view.cluster
    try:
        check_ready(request.state, true_time(), wanted.apiversion)
        await _wait_for_lock(request)
        with cluster.edit() as state:
            add_node(state, wanted)
    except Refused as refusal:
        raise ApiError(500, str(refusal), refusal.errors or None) from refusal
    return {
        "corosync_authkey": (cluster.directory / "authkey").read_bytes().decode("latin-1"),
        "corosync_conf": corosync_conf(state),
        "warnings": [],
    }


async def delete(request: Request) -> None:
    cluster = request.view.cluster
    try:
        check_ready(request.state, true_time())
        await _wait_for_lock(request)
        state = cluster.read()
        name = find_node(state, request.view.node, request.arguments["node"])
        if kill_node(cluster, name):
            await trio.sleep(state.timings.ring_stall)
        remove_node(cluster, name)
    except Refused as refusal:
        raise ApiError(500, str(refusal)) from refusal


def create(request: Request) -> str:
    """Create a cluster with one node. Only supported after `Cluster.create(name=None)`."""
    values = request.checked(
        {"clustername": text}, {name: SHARED[name] for name in ("nodeid", "votes", *LINKS)}
    )
    view = request.view
    if view.state.name is not None:
        raise ApiError(500, "cluster config '/etc/pve/corosync.conf' already exists")
    if view.pve != view.cluster.pve:
        raise ApiError(500, "this simulated machine has no directory of its own for a new cluster")
    with view.cluster.edit() as state:
        state.name = str(values["clustername"])
        state.config_version = 1
        state.nodes[view.node].nodeid = int(values.get("nodeid", 1))
    with view.machine.edit() as machine:
        machine.corosync = True
    pid = os.getpid()
    upid = Upid(
        node=view.node, pid=pid, pstart=process_start(pid), starttime=int(true_time()), type="clustercreate"
    )
    log = upid.file(view.machine.root)
    log.parent.mkdir(parents=True, exist_ok=True)
    replace_file(log, b"Corosync Cluster Engine Authentication key generator.\nTASK OK\n")
    return str(upid)


async def _wait_for_lock(request: Request) -> None:
    state = request.state
    with trio.move_on_after(state.timings.lock_wait):
        while state.cfs_lock_busy(true_time()):
            await trio.sleep(0.02)  # another process may hold it, which cannot wake this task
            state = request.view.cluster.read()
        return
    raise Refused(lock_failure(state))


def _entry(name: str, node: ClusterNode) -> dict[str, str]:
    addresses = {f"ring{number}_addr": address for number, address in sorted(node.links.items())}
    return {"name": name, "nodeid": str(node.nodeid), "quorum_votes": str(node.votes), **addresses}


def _totem(state: ClusterState) -> dict[str, Any]:
    return {
        "cluster_name": state.name,
        "config_version": str(state.config_version),
        "interface": {number: {"linknumber": number} for number in link_numbers(state)},
        "ip_version": "ipv4-6",
        "link_mode": "passive",
        "secauth": "on",
        "version": "2",
    }
