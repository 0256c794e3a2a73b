"""What the API of a node says about its own machine (pve-manager 9.2)."""

import re
from pathlib import Path
from typing import Any

from deploy.lab.cluster.api.request import Request
from deploy.lab.cluster.commands import volumes
from deploy.lab.cluster.node.tickets import ROOT, ApiError
from deploy.lab.cluster.storage import contents, volume_files
from deploy.lab.cluster.versions import installed


def network(request: Request) -> Any:
    """List the node's network interfaces. Proxmox VE 8 has no alternative names."""
    is_new = request.state.release.has_ha_rules
    return [
        {"iface": name, "type": "eth", "exists": 1}
        | ({"altnames": [f"enx{mac.replace(':', '')}"]} if is_new else {})
        for name, mac in _cards(request).items()
    ] + [row for row in _configured(request) if row["iface"] not in _cards(request)]


def _configured(request: Request) -> list[dict[str, str]]:
    """Bridges, bonds and VLANs, with the keys that say what they are built on."""
    keys = {"bridge-ports": "bridge_ports", "bond-slaves": "slaves", "gateway": "gateway", "address": "cidr"}
    keys["vlan-raw-device"] = "vlan-raw-device"
    text = "".join(file.read_text() for file in _files(request, "etc/network/interfaces"))
    found = []
    for name, options in re.findall(r"^iface (\S+).*\n((?:[ \t]+.*\n)*)", text, re.MULTILINE):
        pairs = re.findall(r"^\s+(\S+)\s+(.*)", options, re.MULTILINE)
        row = {keys[key]: value for key, value in pairs if key in keys}
        kind = "bridge" if "bridge_ports" in row else "bond" if "slaves" in row else "vlan"
        if row:
            found.append({"iface": name, "type": kind, **row})
    return found


def report(request: Request) -> Any:
    root = request.state.nodes[request.arguments["node"]].root or "/"
    patterns = (
        "proc/cmdline",
        "etc/hosts",
        "etc/apt/sources.list.d/*",
        "etc/fstab",
        "etc/network/interfaces",
        "etc/network/interfaces.d/*",
    )
    files = (file for pattern in patterns for file in _files(request, pattern))
    cards = "".join(
        f"{number}: {name}: <BROADCAST,MULTICAST,UP> mtu 1500\n"
        f"    link/ether {mac} brd ff:ff:ff:ff:ff:ff parentbus pci parentdev 0000:0{number}:00.0\n"
        for number, (name, mac) in enumerate(_cards(request).items(), 2)
    )
    texts = "".join(f"\n# cat /{file.relative_to(root)}\n{file.read_text()}" for file in files)
    if not _files(request, "etc/network/interfaces"):  # It has no simulated machine.
        texts += "\n# cat /etc/network/interfaces\niface lo inet loopback\n"
    texts += "# output '/etc/pve/sdn/.+\\.cfg' file(s)\n"
    return f"{texts}\n# ip -details -statistics address\n{cards}"


def packages(request: Request) -> Any:
    found = installed(request.state.nodes[request.arguments["node"]].root)
    return [
        {"Package": name, "CurrentState": "Installed", "OldVersion": version, "Version": version}
        for name, version in found.items()
    ]


def repositories(request: Request) -> Any:
    """List the entries of apt's sources. A comment in a `.list` file is an entry that is off."""
    files = []
    for file in _files(request, "etc/apt/sources.list") + _files(request, "etc/apt/sources.list.d/*"):
        text = file.read_text()
        entries = []
        if file.suffix == ".list":
            for off, components in re.findall(r"(?m)^(#?)\s*deb\s+(?:\[.*\]\s+)?\S+\s+\S+(.*)", text):
                entries.append({"Types": ["deb"], "Components": components.split(), "Enabled": int(not off)})
        for stanza in filter(str.strip, text.split("\n\n")) if file.suffix == ".sources" else ():
            fields = {key: value.split() for key, value in re.findall(r"(?m)^([\w-]+):(.*)", stanza)}
            entries.append(fields | {"Enabled": int(fields.get("Enabled") not in (["no"], ["false"]))})
        files.append({"file-type": file.suffix[1:], "repositories": entries})
    return {"files": files, "errors": [], "infos": []}


def dns(request: Request) -> Any:
    text = "".join(file.read_text() for file in _files(request, "etc/resolv.conf"))
    servers = {
        f"dns{number}": listed_text
        for number, listed_text in enumerate(re.findall(r"nameserver (\S+)", text), 1)
    }
    return dict(re.findall(r"(search) (\S+)", text)) | servers


def time(request: Request) -> Any:
    return {
        "timezone": "".join(file.read_text().strip() for file in _files(request, "etc/timezone")) or "UTC"
    }


def content(request: Request) -> Any:
    """List the volumes on a storage.

    An auditor gets an empty list. The storage `local` also has the files that a test has put there.
    """
    if request.caller.user != ROOT and not request.caller.may("VM.Backup"):
        return []
    node = request.arguments["node"]
    name = request.arguments["storage"]
    files = _files(request, "var/lib/vz/dump/vzdump-*.zst") if name == "local" else []
    rows = [{"volid": f"local:backup/{file.name}", "content": "backup"} for file in files]
    for storage in (storage for storage in request.state.storages if storage.storage == name):
        if not request.state.serves(storage):
            raise ApiError(500, f"storage '{name}' is not online")
        rows += volumes.content(request.state, node, storage)
    return [row for row in rows if request.parameters.get("content", row["content"]) == row["content"]]


def volume(request: Request) -> Any:
    key = contents.key_of(request.state, request.arguments["node"], request.arguments["volid"])
    return {"path": str(volume_files.expose(request.view.cluster.volumes, request.state, key))}


def default_mac(nodeid: int) -> str:
    """The only card of a node without a simulated machine."""
    return f"02:00:00:00:ee:{nodeid:02x}"


def _cards(request: Request) -> dict[str, str]:
    cards = (device.parent for device in _files(request, "sys/class/net/*/device"))
    found = {card.name: (card / "address").read_text().strip() for card in cards}
    return found or {"eno1": default_mac(request.state.nodes[request.arguments["node"]].nodeid)}


def _files(request: Request, pattern: str) -> list[Path]:
    root = request.state.nodes[request.arguments["node"]].root
    return sorted(Path(root).glob(pattern)) if root else []
