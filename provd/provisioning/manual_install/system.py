"""Reads what a manually installed system reports about itself. All of it is untrusted text."""

import re
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from importlib.resources import files

from attrs import evolve, frozen

from provd.cluster.connect import ssh_ports
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import RUNNING_SYSTEM
from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.domain.updates.versions import Versions
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore.interfaces import MAIN
from provd.host_os.restore.network import RESOLV
from provd.provisioning.manual_install.releases import parse_releases
from provd.proxmox.read.node.machine import Machine, describe_command, parse_description
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

Run = Callable[[str], Awaitable[Completed]]

OWN_STORAGES = frozenset({"local", "local-lvm", "local-zfs", "local-btrfs"})
"""The storages that the installer itself creates."""

_DESCRIBE = shell(files(__package__).joinpath("describe.sh").read_text())
_NEXT = "provd-next-part"
_USES = {
    "cluster": "the files of a cluster",
    "guest": "guests",
    "volume": "disks or backups of guests",
    "storage": "added storages",
    "unlisted": "storages that cannot be listed",
    "user": "users",
    "job": "jobs",
}


@frozen(kw_only=True)
class InstalledSystem:
    """What a manually installed system reports about itself."""

    name: str
    machine_id: str
    release: tuple[int, int]
    versions: Versions
    host_keys: tuple[str, ...]
    ssh_ports: Sequence[int]
    memory_mib: int | None
    machine: Machine
    network: SystemFiles
    """Its network files: only the NICs, interfaces and DNS servers."""
    storages: frozenset[str]
    uses: Sequence[str]
    """The signs of use that a new installation does not have, as phrases."""
    is_revived: bool
    """Whether provd has begun to restore the backed-up configuration of a cluster on it."""

    @property
    def disks(self) -> tuple[Disk, ...]:
        """The machine's disks, with those of the running system marked as system disks."""
        held = self.machine.contents
        return tuple(
            evolve(disk, system=RUNNING_SYSTEM in held.get(disk.device, ()))
            for disk in self.machine.identity.disks
        )

    def why_used(self, *, continues_revival: bool) -> str:
        """Return a phrase that says why the system is not a new installation, or an empty text if it is one.

        With `continues_revival`, a system on which provd has begun to restore a cluster counts as new.
        """
        if not self.uses or (continues_revival and self.is_revived):
            return ""
        return f"it has {'; '.join(self.uses)}"


async def read_system(run: Run) -> InstalledSystem:
    """Run the description scripts on the system, and parse their output.

    Raises `ClusterFailed` if the output is incomplete.
    """
    done = await run(f" && echo {_NEXT} && ".join([_DESCRIBE, ssh_ports.COMMAND, describe_command()]))
    parts = done.stdout.split(f"{_NEXT}\n")
    if done.exit_status != 0 or len(parts) != 3:
        raise ClusterFailed(f"its description is not complete: {done.last_lines}")
    values = _by_key(parts[0])
    machine = parse_description(parts[2])
    versions = dict(package.partition(" ")[::2] for package in values["package"])
    release = parse_releases([versions.get("pve-manager", "")])
    if not (
        release and values["name"] and values["machine-id"] and values["host-key"] and machine.identity.links
    ):
        raise ClusterFailed("it did not report its release, name, machine ID, SSH host keys or network cards")
    if machine.unread:  # A data disk that the installer has erased would seem intact.
        raise ClusterFailed(f"its disks are unknown: {machine.unread}")
    added = {**values, "storage": sorted(set(values["storage"]) - OWN_STORAGES)}
    nics = [f"{link.name} {link.mac}" for link in machine.identity.links]
    texts = {MAIN: values["interfaces"], RESOLV: values["resolver"], "provd/cards": nics}
    return InstalledSystem(
        name=values["name"][0].partition(".")[0],
        machine_id=values["machine-id"][0],
        release=release[0],
        versions=versions,
        host_keys=tuple(values["host-key"]),
        ssh_ports=ssh_ports.parse_ports(parts[1]),
        memory_mib=next((int(mib) for mib in values["memory"] if re.fullmatch("[0-9]{1,9}", mib)), None),
        machine=machine,
        network=SystemFiles({path: Entry.of("\n".join([*lines, ""])) for path, lines in texts.items()}),
        storages=frozenset(values["storage"]),
        uses=[f"{what} ({one_line(listed(added[key]))})" for key, what in _USES.items() if added.get(key)],
        is_revived=bool(values["revived"]),
    )


def _by_key(output: str) -> Mapping[str, list[str]]:
    """Group lines of the form `KEY VALUE` by key. A missing key gives an empty list."""
    values = defaultdict(list)
    for key, _, value in (line.partition(" ") for line in output.splitlines()):
        values[key].append(value.strip())
    return values
