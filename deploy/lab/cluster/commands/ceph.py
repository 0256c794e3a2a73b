"""`ceph`, `pveceph` and `ceph-volume` (Ceph 19, pve-manager 9.1). Everything happens at once.

The OSDs of a machine are on its data disks, see `deploy.lab.machine.data_disks`.
"""

import json
import sys
from pathlib import Path

from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState

NOT_FOUND = 2
BUSY = 16


def ceph(machine: Machine, words: list[str]) -> int:
    """Returns the exit status."""
    match words:
        case ["--version"]:
            print("ceph version 19.2.3 (c92aebb2) squid (stable)")
        case ["status", "--format", "json"]:
            print(json.dumps(_status(machine)))
        case ["osd", "ls-tree", node]:
            return _list_osds(machine, node)
        case ["mgr", "stat", "--format", "json"]:
            active, *standby = _services(cluster_of(machine).read())["mgr"]
            print(json.dumps({"available": True, "active_name": active, "num_standby": len(standby)}))
        case ["osd", "tree-from", _, "down"]:
            running = machine.path("/var/lib/ceph/osd")
            print(
                "\n".join(
                    f" hdd osd.{name[5:]} down" for name in _osds(machine) if not (running / name).exists()
                )
            )
        case ["node", "ls", "--format", "json"]:
            print(json.dumps(_services(cluster_of(machine).read())))
        case [("osd" | "mds" | "mon") as kind, ("ok-to-stop" | "ok-to-rm") as question, *names]:
            if objection := _objection(cluster_of(machine).read(), kind, question, set(names)):
                sys.stderr.write(f"Error EBUSY: {objection}\n")
                return BUSY
        case ["mon", "dump"]:
            state = cluster_of(machine).read()
            for rank, name in enumerate(node for node in state.ceph_nodes if node in state.nodes):
                address = state.nodes[name].ring0_addr
                print(f"{rank}: [v2:{address}:3300/0,v1:{address}:6789/0] mon.{name}")
        case ["mon", "remove", _] | ["auth", "rm", _]:
            pass
        case ["osd", ("set-group" | "unset-group") as verb, "noout", node]:
            with cluster_of(machine).edit() as state:
                others = [name for name in state.ceph_noout if name != node]
                state.ceph_noout = [*others, node] if verb == "set-group" else others
        case _:
            raise AssertionError(f"not simulated: {words}")
    return 0


def pveceph(machine: Machine, words: list[str]) -> int:
    match words:
        case [("mon" | "mgr" | "mds") as kind, "create"]:
            machine.path(f"/var/lib/ceph/{kind}/ceph-{machine.read().hostname}").mkdir(parents=True)
        case ["mds", "create", "--name", name]:
            machine.path(f"/var/lib/ceph/mds/ceph-{name}").mkdir(parents=True)
        case [("mon" | "mgr" | "mds") as kind, "destroy", name]:
            machine.path(f"/var/lib/ceph/{kind}/ceph-{name}").rmdir()
        case _:
            raise AssertionError(f"not simulated: {words}")
    return 0


def ceph_volume(machine: Machine, words: list[str]) -> int:
    assert words == ["lvm", "activate", "--all"], f"not simulated: {words}"
    for name in _osds(machine):
        machine.path(f"/var/lib/ceph/osd/{name}").mkdir(parents=True, exist_ok=True)
    return 0


def _services(state: ClusterState) -> dict[str, dict[str, list[str]]]:
    """By kind and node. The numbers of OSDs are those of the node's data disks, if it has some."""
    found: dict[str, dict[str, list[str]]] = {"mon": {}, "mgr": {}, "osd": {}}
    for number, name in enumerate(state.ceph_nodes):
        root = state.nodes[name].root if name in state.nodes else None
        on_disks = [osd.removeprefix("ceph-") for osd in _osds(Machine(Path(root)))] if root else []
        found["mon"][name] = [name]
        found["osd"][name] = on_disks or [str(number)]
        if name in state.nodes and state.nodes[name].online:  # Ceph forgets a manager after 30 s.
            found["mgr"][name] = [name]
    return found


def _objection(state: ClusterState, kind: str, question: str, names: set[str]) -> str:
    """Ceph looks only at the services that run, and not at `noout`.

    The data has three copies, of which two must stay. With fewer than three nodes, all agree.
    """
    by_node = _services(state).get(kind, {})
    if state.ceph_objection or len(by_node) < 3:
        return state.ceph_objection
    up = {node for node in by_node if node in state.nodes and state.nodes[node].online}
    left = {node for node in up if names.isdisjoint(by_node[node])}
    if kind == "osd":
        return "unsafe to stop osd(s) at this time" if len(by_node) - len(left) > 1 else ""
    if not names <= by_node.keys():
        return ""  # Ceph only remarks that a monitor is invalid.
    monitors = len(by_node) - (question == "ok-to-rm")
    return "not enough monitors would be available" if len(left) <= monitors // 2 else ""


def _status(machine: Machine) -> dict[str, object]:
    with cluster_of(machine).edit() as state:
        is_degraded = bool(state.ceph_recovery or state.ceph_noout)
        state.ceph_recovery = max(state.ceph_recovery - 1, 0)
    found = [(code, "HEALTH_ERR", code) for code in state.ceph_errors]
    found += [("PG_DEGRADED", "HEALTH_WARN", "Degraded data redundancy")] if is_degraded else []
    groups = {"state_name": "active+undersized+degraded" if is_degraded else "active+clean", "count": 33}
    return {
        "health": {
            # A muted check is still listed (HealthMonitor.cc).
            "status": next((level for code, level, _ in found if code not in state.ceph_mutes), "HEALTH_OK"),
            "checks": {
                code: {"severity": level, "summary": {"message": text}, "muted": code in state.ceph_mutes}
                for code, level, text in found
            },
        },
        "pgmap": {"num_pgs": 33, "pgs_by_state": [groups]},
    }


def _list_osds(machine: Machine, node: str) -> int:
    """Ceph also knows the OSDs of a node that is away."""
    if node == machine.read().hostname:
        found = [name.removeprefix("ceph-") for name in _osds(machine)]
    else:
        found = [
            str(number) for number, name in enumerate(cluster_of(machine).read().ceph_nodes) if name == node
        ]
    if not found:
        sys.stderr.write(f'Error ENOENT: "{node}" does not exist\n')
        return NOT_FOUND
    print("\n".join(found))
    return 0


def _osds(machine: Machine) -> list[str]:
    disks = (machine.root.parent / "disks").glob("*/kind")
    return [(kind.parent / "name").read_text() for kind in disks if kind.read_text() == "osd"]
