"""Reads the settings of a node without an SSH key, from the system report of its API (pve-manager 9.2)."""

import re
from urllib.parse import quote

from attrs import evolve

from provd.domain.provisioning.layout import Layout
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore import interfaces
from provd.host_os.restore.accounts import SHADOW
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import unexpected
from provd.proxmox.api.root_shell import read_as_root
from provd.proxmox.read.node.nics import parse_ip_address
from provd.proxmox.ssh.shell import shell

# Files have comments that look like the heading of a command, so only known commands end a file.
_HEADING = re.compile(
    r"\n(?:==== .* ====|# (cat /(?:etc|proc)/\S+(?: 2>/dev/null)?|pveversion --verbose|pvesubscription get"
    r"|apt-cache policy .*|pvesm status|findmnt --ascii|ip -details .*|pct list))\n"
)
_DIRECTORY = re.compile(r"^# output '/.*' file\(s\)\n", re.MULTILINE)
_FILE = re.compile(
    r"cat /(etc/(hosts|fstab|network/interfaces(\.d/\w[\w.-]*)?|apt/sources\.list(\.d/\w[\w.-]*)?))"
)


async def read_report(api: ApiClient, node: str) -> SystemFiles:
    """Read a node's settings through the API, from its system report, DNS and time.

    Raises `ClusterFailed`.
    """
    path = f"/nodes/{quote(node, safe='')}"
    report, dns, time = [await api.get(f"{path}/{part}") for part in ("report", "dns", "time")]
    return parse(report, dns, time, f"{api.name}{path}")


async def with_root_hash(api: ApiClient, node: str, system: SystemFiles) -> SystemFiles:
    """Return `system` with root's line of /etc/shadow, which only the node's shell shows.

    Raises `ClusterFailed`.
    """
    done = await read_as_root(api, shell('grep ^root: "${PROVD_ROOT:-}/etc/shadow"'), node=node)
    return SystemFiles({**system.entries, SHADOW: Entry.of(done.stdout)}) if done.stdout else system


def layout(system: SystemFiles, hostname: str, known: Layout) -> Layout:
    """Return `known` with the domain from the system's /etc/hosts and its time zone, where it has them."""
    full = re.search(rf"(?mi)^[^#\n]*\s{re.escape(hostname)}\.([a-z0-9.-]+)", system.read("etc/hosts"))
    timezone = system.read("provd/timezone") or known.timezone
    return evolve(known, domain=full[1].lower() if full else known.domain, timezone=timezone)


def parse(report: object, dns: object, time: object, asked: str) -> SystemFiles:
    """Build `SystemFiles` from the API's replies with a node's system report, DNS settings and time zone.

    Raises `ClusterFailed`, which names the request `asked`, if the report is invalid or has no network file.
    """
    if not isinstance(report, str) or not isinstance(dns, dict) or not isinstance(time, dict):
        raise unexpected(asked, "no system report")
    report = _DIRECTORY.sub("", report.encode(errors="replace").decode())
    parts = _HEADING.split(f"\n{report}")
    output = {
        command: text
        for command, text in zip(parts[1::2], parts[2::2], strict=True)
        if command and not text.lstrip().startswith(("cat: ", "ERROR: "))
    }
    files = {
        file[1]: text.rstrip("\n") + "\n"
        for command, text in output.items()
        if (file := _FILE.fullmatch(command))
    }
    if interfaces.MAIN not in files:
        raise unexpected(asked, "no network settings in the system report")
    keywords = {"search": "search", "dns1": "nameserver", "dns2": "nameserver", "dns3": "nameserver"}
    if "dns1" in dns:
        files["etc/resolv.conf"] = "".join(
            f"{word} {dns[key]}\n" for key, word in keywords.items() if key in dns
        )
    addresses = output.get("ip -details -statistics address", "")
    blocks = re.split(r"(?m)^(?=\d+: )", addresses)
    physical = "".join(block for block in blocks if " parentbus " in block)
    release = re.search(r"o=(?:Debian|Proxmox),.*\bn=([a-z]+),", report)
    facts = {
        "source": ["api"],
        "timezone": [str(time.get("timezone") or "").replace("Etc/UTC", "UTC")],
        "release": [release[1]] if release else [],
        "cmdline": [output.get("cat /proc/cmdline", "")],
        "installed": re.findall(r"(?m)^(\S+): \d", output.get("pveversion --verbose", "")),
        "cards": [f"{nic.name} {nic.mac}" for nic in parse_ip_address(physical)],
        "interfaces": re.findall(r"(?m)^\d+: ([^:@\s]+)", addresses),
        "addresses": [addresses],
        "storages": [output.get("pvesm status", "")],
        "guests": [text for command, text in output.items() if re.search(r"/(qemu-server|lxc)/", command)],
    }
    files |= {f"provd/{name}": "\n".join(lines) for name, lines in facts.items()}
    return SystemFiles({path: Entry.of(text) for path, text in files.items()})
