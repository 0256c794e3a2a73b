"""The answers of a cluster's API to a survey."""

import json
from collections.abc import Mapping
from typing import Any

import httpx

from package.proxmox.served_cluster import TOKEN
from provd.proxmox.api.client import ApiClient

ANSWERS: dict[str, Any] = {
    "/cluster/status": [
        {"type": "cluster", "id": "cluster", "name": "lab", "nodes": 3, "version": 7, "quorate": 1},
        {"type": "node", "id": "node/a", "name": "a", "nodeid": 1, "ip": "10.0.0.1", "local": 1, "online": 1},
        {"type": "node", "id": "node/b", "name": "b", "nodeid": 2, "local": 0, "online": 0},
    ],
    "/cluster/config/nodes": [
        {"node": "a", "name": "a", "nodeid": "1", "quorum_votes": "1", "ring0_addr": "10.0.0.1"},
        {
            "node": "b",
            "name": "b",
            "nodeid": "2",
            "quorum_votes": "1",
            "ring0_addr": "10.0.0.2",
            "ring1_addr": "b.lan",
            "links": "not ours",
        },
        {"node": "c", "name": "c", "nodeid": "3", "ring0_addr": "c.lan"},
    ],
    "/cluster/config/qdevice": {"Model": "Net", "State": "Connected", "Algorithm": "Last Man Standing"},
    "/version": {"version": "9.1.4", "release": "9.1", "repoid": "5ac30304265fbd8e"},
    "/nodes": [{"node": "a", "status": "online", "ssl_fingerprint": "ab:" * 31 + "ab"}],
    "/nodes/a/certificates/info": [
        {"filename": "pve-root-ca.pem", "notafter": 2_000_000_000, "fingerprint": "00"},
        {"filename": "pve-ssl.pem", "notafter": 1_900_000_000, "fingerprint": "01"},
    ],
    "/access/permissions": {"/": {"VM.Audit": 1, "Datastore.Audit": 1}},
    "/cluster/resources": [{"vmid": 100, "type": "qemu", "node": "a"}],
    "/cluster/replication": [{"id": "100-0", "guest": "100", "target": "b", "type": "local"}],
    "/cluster/ha/status/current": [
        {"type": "quorum", "quorate": 1},
        {"type": "fencing", "armed-state": "armed"},
        {"type": "lrm", "node": "a", "status": "a (idle)"},
        {"type": "service", "sid": "ct:101", "node": "a", "state": "error"},
    ],
    "/cluster/ha/status/manager_status": {
        "manager_status": {
            "node_status": {"a": "online", "b": "maintenance"},
            "node_request": {"a": {"maintenance": 1}, "c": {"maintenance": 0}},
        }
    },
    "/cluster/ha/rules": [
        {"rule": "near", "type": "node-affinity", "nodes": "a:2,b", "resources": "vm:100"},
        {"rule": "apart", "type": "resource-affinity", "affinity": "negative", "resources": "vm:100,vm:101"},
    ],
    "/storage": [
        {"storage": "local", "type": "dir", "path": "/var/lib/vz"},
        {"storage": "tank", "type": "zfspool", "nodes": "a,b"},
        {"storage": "san", "type": "lvm", "shared": 1, "vgname": "vg", "base": "lun:0.0.1.scsi-36"},
        {"storage": "nas", "type": "nfs", "server": "nas.lan", "export": "/vms", "content-dirs": "iso=/cds"},
        {"storage": "lun", "type": "iscsi", "portal": "[fd00::5]:3260", "disable": 1},
    ],
    "/cluster/tasks": [
        {"node": "a", "type": "vzdump", "id": "", "starttime": 1},
        {"node": "a", "type": "qmclone", "id": "100", "endtime": 2, "status": "OK"},
        {"node": "a", "type": "vncproxy", "id": "100"},
        {"node": "gone", "type": "qmrestore", "id": "101"},
    ],
    "/cluster/ceph/metadata": {
        "mon": {"a": {"hostname": "a"}},
        "mgr": {},
        "mds": {},
        "osd": [{"id": 0, "hostname": "b"}],
        "node": {"c": {"version": "19.2"}},
    },
}


def answering(answers: Mapping[str, Any], refusals: Mapping[str, tuple[int, str]] = {}) -> ApiClient:
    """A node with these responses and errors. It rejects other paths as not implemented."""

    def answer(request: httpx.Request) -> httpx.Response:
        path = request.url.path.removeprefix("/api2/json")
        if path in answers:
            return httpx.Response(200, content=json.dumps({"data": answers[path]}))
        status, message = refusals.get(path, (501, f"Method 'GET {path}' not implemented"))
        return httpx.Response(status, content=json.dumps({"data": None, "message": message}))

    client = httpx.AsyncClient(transport=httpx.MockTransport(answer))
    return ApiClient("10.0.0.1:8006", client, user=TOKEN.name)
