"""Read-only data: nodes, machines, guests, high availability, certificates, tasks."""

import re
from contextlib import suppress
from pathlib import Path
from typing import Any

from deploy.lab.cluster.api.request import Request, fail_parameters
from deploy.lab.cluster.commands.replication import job_row
from deploy.lab.cluster.guests import ha, migration
from deploy.lab.cluster.node import certificates, served_certificate
from deploy.lab.cluster.node.network import management_address
from deploy.lab.cluster.node.tasks import Upid, exit_status
from deploy.lab.cluster.node.tickets import ApiError
from deploy.lab.cluster.services import NEVER_MET_COROSYNC
from deploy.lab.cluster.state import ClusterNode, Guest
from deploy.lab.runtime import true_time


def version(request: Request) -> Any:
    """The release of this node, or of the one in the path."""
    release = request.state.release_of(request.arguments.get("node", request.view.node))
    return {"version": release.version, "release": release.release, "repoid": release.repoid}


def node_status(request: Request) -> Any:
    """Return the node's status, with only the kernel's name and architecture."""
    machine = request.state.nodes[request.arguments["node"]].machine
    return {} if machine is None else {"current-kernel": {"sysname": "Linux", "machine": machine}}


def cluster_status(request: Request) -> Any:
    """Return a status row for the cluster and for each node.

    Booleans are integers. Newest node first, because clients must not rely on the order.
    """
    state = request.state
    own = state.nodes.get(name := request.view.node)
    if own is not None and own.root and not own.online and Path(f"{own.root}{NEVER_MET_COROSYNC}").exists():
        return [{"type": "node", "id": f"node/{name}", "name": name, "nodeid": 0, "local": 1, "online": 1}]
    frozen = state.faults.frozen_lists.get(request.view.node)
    rows: list[dict[str, Any]] = []
    if state.name is not None:
        rows.append(
            {
                "type": "cluster",
                "id": "cluster",
                "name": state.name,
                "nodes": len(state.nodes),
                "version": state.config_version,
                "quorate": int(state.shows_quorum(true_time(), state.timings.status_lag, request.view.node)),
            }
        )
    for name, node in reversed(state.nodes.items()):
        rows.append(
            {
                "type": "node",
                "id": f"node/{name}",
                "name": name,
                "nodeid": node.nodeid,
                **({"ip": management_address(node)} if node.seen else {}),
                "local": int(name == request.view.node),
                "online": int(node.online if frozen is None else name in frozen),
                "level": "",
            }
        )
    return rows


def nodes(request: Request) -> Any:
    return [_node_row(request, name, node) for name, node in request.state.nodes.items()]


def resources(request: Request) -> Any:
    """List the cluster's guests, nodes and storages. Inaccessible guests are omitted silently."""
    wanted = request.parameters.get("type")
    rows: list[dict[str, Any]] = []
    if wanted in (None, "vm"):
        rows += [_guest_row(request, guest) for guest in _visible_guests(request)]
    if wanted in (None, "node"):
        rows += [_node_row(request, name, node) for name, node in request.state.nodes.items()]
    if wanted in (None, "storage") and request.caller.may("Datastore.Audit", "/storage"):
        rows += migration.storage_rows(request.state)
    return rows


def guests_of_node(request: Request) -> Any:
    kind = request.arguments["kind"]
    return [
        {"vmid": guest.vmid, "name": guest.name, "status": guest.status}
        for guest in _visible_guests(request)
        if guest.node == request.arguments["node"] and guest.type == kind
    ]


def guest_config(request: Request) -> Any:
    """Return a guest's configuration, with only the keys that provd reads.

    The format of the network card depends on the kind.
    """
    kind, node, vmid = (request.arguments[name] for name in ("kind", "node", "vmid"))
    if not request.caller.may("VM.Audit", f"/vms/{vmid}"):
        raise ApiError(403, f"Permission check failed (/vms/{vmid}, VM.Audit)")
    for guest in request.state.guests:
        if (guest.type, guest.node, str(guest.vmid)) == (kind, node, vmid):
            nics = {key: value for key, value in guest.config.items() if key.startswith("net")}
            if kind == "lxc":
                return {"net0": f"name=eth0,bridge=vmbr0,hwaddr={guest.mac},ip=dhcp,type=veth"} | nics
            return {"net0": f"virtio={guest.mac},bridge=vmbr0,firewall=1", "memory": "2048"} | nics
    folder = "lxc" if kind == "lxc" else "qemu-server"
    raise ApiError(500, f"Configuration file 'nodes/{node}/{folder}/{vmid}.conf' does not exist")


def guest_cards(request: Request) -> Any:
    """Return a guest's NICs and addresses, as its running system reports them."""
    guest_config(request)
    guest = next(guest for guest in request.state.guests if str(guest.vmid) == request.arguments["vmid"])
    addresses = [{"ip-address": guest.address}] if guest.address else []
    cards = [{"name": "eth0", "hardware-address": guest.mac.lower(), "ip-addresses": addresses}]
    if guest.type == "lxc":
        return cards if guest.status == "running" else None
    if guest.status != "running":
        raise ApiError(500, f"VM {guest.vmid} is not running")
    return {"result": cards}


def tasks(request: Request) -> Any:
    """Those of other users are omitted silently without Sys.Audit on /."""
    return [
        {"node": task.node, "type": task.type, "id": task.id, "user": "root@pam", "starttime": 1}
        | ({"endtime": 2, "status": "OK"} if task.ended else {})
        for task in request.state.tasks
        if request.caller.may("Sys.Audit")
    ]


def replication(request: Request) -> Any:
    return [
        job_row(job)
        for job in request.state.replication
        if request.caller.may("VM.Audit", f"/vms/{job.guest}")
    ]


def replication_status(request: Request) -> Any:
    """Only a migration hands the time of a job's last run to the guest's next node."""
    return [
        job_row(job) | {"last_sync": int(true_time()) if job.has_state else 0}
        for job in request.state.replication
        if job.source == request.arguments["node"] and request.caller.may("VM.Audit", f"/vms/{job.guest}")
    ]


def ha_current(request: Request) -> Any:
    return ha.status_rows(request.state, request.view.node)


def ha_resources(request: Request) -> Any:
    return [
        {
            "sid": resource.sid,
            "type": "vm" if resource.sid.startswith("vm:") else "ct",
            "state": resource.requested_state,
        }
        | ha.placement_options(request.state, resource)
        | ({"comment": resource.comment} if resource.comment else {})
        for resource in request.state.ha_resources
    ]


def ha_manager(request: Request) -> Any:
    return {
        "manager_status": {
            "node_status": ha.manager_status(request.state),
            "service_status": {
                resource.sid: {"maintenance_node": resource.maintenance_node}
                if resource.maintenance_node
                else {}
                for resource in request.state.ha_resources
            },
            "node_request": {
                name: {"maintenance": 1}
                for name in request.state.ha_maintenance
                if name not in request.state.ha_maintenance_until_boot
            },
        },
        "quorum": {"node": request.view.node, "quorate": int(request.state.quorate)},
    }


def disks(request: Request) -> Any:
    """List the node's disks, with the fields that clients need to recognize one."""
    found = sorted((_root(request, request.arguments["node"]) / "run/udev").glob("*"))
    known = [dict(line.split("=", 1) for line in file.read_text().splitlines()) for file in found]
    return [
        {
            "devpath": udev["DEVNAME"],
            "model": udev["ID_MODEL"],
            "serial": udev.get("ID_SERIAL_SHORT", "unknown"),
            "wwn": udev.get("ID_WWN", "unknown"),
        }
        for udev in known
        if udev.get("SUBSYSTEM") == "block"
    ]


def certificate_info(request: Request) -> Any:
    directory = request.view.pve / "nodes" / request.arguments["node"]
    files = [request.view.pve / "pve-root-ca.pem", directory / "pve-ssl.pem", directory / "pveproxy-ssl.pem"]
    return [certificates.describe(file) for file in files if file.exists()]


def task_status(request: Request) -> Any:
    upid, log = _task(request)
    result = exit_status(log, upid)
    ended = {"status": "running"} if result is None else {"status": "stopped", "exitstatus": result}
    return {
        "upid": str(upid),
        "node": upid.node,
        "pid": upid.pid,
        "pstart": upid.pstart,
        "starttime": upid.starttime,
        "type": upid.type,
        "id": upid.id,
        "user": upid.user,
        **ended,
    }


def task_log(request: Request) -> Any:
    _, log = _task(request)
    start, limit = (_number(request, name, default) for name, default in (("start", 0), ("limit", 50)))
    lines = log.read_text(errors="replace").splitlines()
    return [{"n": n, "t": line} for n, line in enumerate(lines, 1)][start : start + limit if limit else None]


def _task(request: Request) -> tuple[Upid, Path]:
    """Raises `ApiError` for an unknown or inaccessible task."""
    upid = Upid.parse(request.arguments["upid"])
    node = request.arguments["node"]
    if upid is None or upid.node != node:
        fail_parameters({"upid": "unable to parse worker upid"})
    if request.caller.user != upid.user and not request.caller.may("Sys.Audit", f"/nodes/{node}"):
        raise ApiError(403, f"Permission check failed (/nodes/{node}, Sys.Audit)")
    view = request.view
    root = str(view.machine.root) if node == view.node else view.state.nodes[node].root
    if root is None or not upid.file(Path(root)).exists():
        fail_parameters({"upid": "no such task"})
    return upid, upid.file(Path(root))


def _number(request: Request, name: str, default: int) -> int:
    text = request.parameters.get(name, str(default))
    if re.fullmatch(r"[0-9]{1,9}", text) is None:
        fail_parameters({name: f"type check ('integer') failed - got '{text}'"})
    return int(text)


def _node_row(request: Request, name: str, node: ClusterNode) -> dict[str, Any]:
    row: dict[str, Any] = {
        "node": name,
        "id": f"node/{name}",
        "type": "node",
        "status": "online" if node.online else "offline",
        "level": "",
    }
    with suppress(FileNotFoundError):  # a node that is being added has none yet
        row["ssl_fingerprint"] = served_certificate.served_fingerprint(request.view.pve, name)
    if node.online and request.caller.may("Sys.Audit", f"/nodes/{name}"):
        memory, uptime = _memory_and_uptime(request, name)
        row |= {"cpu": 0.01, "maxcpu": 8, "mem": 2 << 30, "maxmem": memory, "disk": 4 << 30}
        row |= {"maxdisk": 90 << 30, "uptime": uptime}
    return row


def _root(request: Request, name: str) -> Path:
    """The root directory of a node."""
    return Path(request.state.nodes[name].root or request.view.machine.root)


def _memory_and_uptime(request: Request, name: str) -> tuple[int, int]:
    """In bytes and seconds. A machine writes its /proc when it boots."""
    with suppress(FileNotFoundError):
        file = _root(request, name) / "proc/meminfo"
        return int(file.read_text().split()[1]) * 1024, int(true_time() - file.stat().st_mtime)
    return 32 << 30, 86400


def _visible_guests(request: Request) -> list[Guest]:
    return [guest for guest in request.state.guests if request.caller.may("VM.Audit", f"/vms/{guest.vmid}")]


def _guest_row(request: Request, guest: Guest) -> dict[str, Any]:
    node = request.state.nodes.get(guest.node)
    managed = next((r.state for r in request.state.ha_resources if r.sid.endswith(f":{guest.vmid}")), None)
    return {
        "id": f"{guest.type}/{guest.vmid}",
        "type": guest.type,
        "vmid": guest.vmid,
        "node": guest.node,
        "name": guest.name or f"guest{guest.vmid}",
        "status": guest.status if node is not None and node.online else "unknown",
        "template": int(guest.template),
        **({"hastate": managed} if managed else {}),
    }
