"""Reads guest configurations, volumes and replicas over SSH, also those of a dead node's guests.

Every function that runs a command raises `ClusterFailed` if it fails.
"""

import re
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from importlib.resources import files

from attrs import field, frozen

from provd.domain.cluster.cluster import program_of
from provd.domain.disks.file_systems import is_shared
from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import guest_label
from provd.proxmox.read.cluster.survey_parse import StorageSettings
from provd.proxmox.read.guest_config import GuestConfig, Volume
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

Run = Callable[[str], Awaitable[Completed]]
"""Runs a shell command on a node."""

MAY_USE = files(__package__).joinpath("active_storage.sh").read_text()
CONTENT = MAY_USE + files(__package__).joinpath("content.sh").read_text()
PLACEHOLDER = files(__package__).joinpath("placeholder.sh").read_text()

_GUESTS = PLACEHOLDER + files(__package__).joinpath("guest_files.sh").read_text()

_VOLUMES = r"""
listed="$(content_of "$1")" || exit
printf '%s\n' "$listed" | grep -oE '"volid":"[^"]+' | grep -v :backup/ || :
"""

_REPLICAS = """\
listed="$(zfs list -H -t snapshot -o name)" || exit
printf '%s\\n' "$listed" | grep -F @__replicate_ || :
"""

_FOREIGN_SNAPSHOTS = """\
listed="$(zfs list -H -t snapshot -o name)" || exit
printf '%s\\n' "$listed" | grep -vE '@__(replicate_|migration__|base__)' | cut -d @ -f 1 | uniq
"""

_LOGICAL_SIZES = "zfs list -Hp -t filesystem -o name,logicalreferenced"

_ABSENT = files(__package__).joinpath("absent.sh").read_text()
_DIRECTORY = files(__package__).joinpath("directory.sh").read_text()


@frozen(kw_only=True)
class StoredGuest:
    """A guest as its configuration file in /etc/pve describes it."""

    vmid: int
    kind: str
    node: str
    config: GuestConfig
    checksum: str
    is_set_aside: bool = False
    """Whether a restore by provd runs or was interrupted.

    `config` is then the one from before, with a lock.
    """

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def name(self) -> str:
        return one_line(self.config.settings.get("name") or self.config.settings.get("hostname", ""))

    @property
    def machine(self) -> str:
        """The configured QEMU machine type, like `q35`. Empty if none is set."""
        return one_line(self.config.settings.get("machine", ""))

    @property
    def directory(self) -> str:
        """The directory of its configuration file below that of its node: `lxc` or `qemu-server`."""
        return "lxc" if self.kind == "lxc" else "qemu-server"

    def file_on(self, node: str) -> str:
        """Return the path that the guest's configuration file has when the guest is on `node`."""
        return f"/etc/pve/nodes/{node}/{self.directory}/{self.vmid}.conf"

    @property
    def program(self) -> str:
        """The command that manages the guest: `pct` or `qm`."""
        return program_of(self.kind)

    @property
    def disks(self) -> Sequence[Volume]:
        """The guest's volumes without CD drives and unused disks.

        A cloud-init disk counts as a CD drive, and Proxmox VE creates it again.
        """
        return [
            volume
            for volume in self.config.volumes()
            if not volume.key.startswith("unused") and not volume.is_cdrom
        ]

    def has_system_in(self, keys: Collection[str]) -> bool:
        """Whether the volumes with these keys are worth restoring: a container's rootfs, or any disk of a VM.
        Firmware settings alone are not.
        """
        if self.kind == "lxc":
            return "rootfs" in keys
        return any(
            disk.key in keys for disk in self.disks if not disk.key.startswith(("efidisk", "tpmstate"))
        )


@frozen(kw_only=True)
class StorageDefinition(StorageSettings):
    """A row of `/storage`, or an entry of a saved storage.cfg."""

    namespace: str = ""
    encryption_key: str = ""
    """The fingerprint of the key."""
    digest: str = field(default="", eq=False)
    """The checksum of all definitions. With it, `pvesm set` refuses to overwrite a newer change."""

    @property
    def is_shared(self) -> bool:
        """Whether the storage has the flag `shared`, which does not count for a ZFS pool.

        Unlike `Storage.shared`, this is never inferred from the type.
        """
        return bool(self.shared) and self.type != "zfspool"

    @property
    def is_directory(self) -> bool:
        return self.type in ("dir", "btrfs")

    @property
    def needs_shared_flag(self) -> bool:
        """Whether it is a directory or a volume group, for which `shared` is only the operator's claim.

        For other storages it follows from the type.
        """
        return self.is_directory or bool(self.vgname)

    def is_on(self, node: str) -> bool:
        """Whether the storage is configured for this node, or for all nodes."""
        return not self.nodes or node.lower() in self.nodes.lower().split(",")

    def dataset_of(self, volume: str) -> str:
        """Return the ZFS dataset of a volume. The name of a linked clone begins with that of its base."""
        return f"{self.pool}/{volume.partition(':')[2].rpartition('/')[2]}"


@frozen
class Directory:
    is_remote: bool
    """Its file system is one that several nodes can mount."""
    is_empty: bool


async def read_guests(run: Run, node: str, others: Collection[int] = ()) -> Sequence[StoredGuest]:
    """Return the guests of `node`, and those with the IDs in `others` on any node, sorted by ID. Raises
    `ClusterFailed`.
    """
    output = await output_of(run, shell(_GUESTS, node, *map(str, others)))
    found = re.findall(r"(?m)^([^/\n]+)/([\w-]+)/([0-9]{1,9})\.conf(\.restoring)? (\d+ \d+) (.*)$", output)
    with_own_file = {vmid for _, _, vmid, aside, _, _ in found if not aside}
    guests = [
        StoredGuest(
            vmid=int(vmid),
            kind="lxc" if directory == "lxc" else "qemu",
            node=owner,
            config=GuestConfig.parse(_with_create_lock(text) if aside else text),
            is_set_aside=bool(aside),
            checksum=checksum,
        )
        for owner, directory, vmid, aside, checksum, text in found
        if not aside or vmid not in with_own_file
    ]
    return sorted(guests, key=lambda guest: guest.vmid)


def _with_create_lock(config: str) -> str:
    """Add `lock: create` to a configuration with tabs for line ends, in front of its first section."""
    return re.sub(r"(?=\t\[)|$", "\tlock: create", config, count=1)


async def read_volumes(run: Run, storage: str) -> frozenset[str]:
    """Return the IDs of the volumes, except backups, that a storage has on the node behind `run`.

    A linked clone also counts under its own name.
    """
    listed = re.findall(r'"volid":"(.*)', await output_of(run, shell(CONTENT + _VOLUMES, storage)))
    return frozenset(listed) | {re.sub(r":.*/(?=(vm|subvol)-)", ":", volume) for volume in listed}


async def read_directory(run: Run, path: str) -> Directory:
    """Check whether a directory on the node is on a shared file system, and whether it is empty."""
    output = await output_of(run, shell(_DIRECTORY, path))
    return Directory(is_shared(output.partition("\n")[0].removeprefix("type ")), output.endswith("\nempty\n"))


async def read_mounts(run: Run) -> Sequence[tuple[str, str]]:
    """Return the source and the target of each mount, with findmnt's escapes. It accesses no mount."""
    output = await output_of(run, shell("findmnt --raw --noheadings --nofsroot --output TARGET,SOURCE"))
    return [(source, target) for target, _, source in (line.partition(" ") for line in output.splitlines())]


def needed_paths(guest: StoredGuest) -> Iterator[tuple[str, str]]:
    """Yield each path that a node must have for the guest, with its name for messages.

    These are its bridges, bind mounts and devices. A container would start on a share that is missing.
    """
    needs = guest.config.needs(0)
    yield from ((f"/sys/class/net/{name}", f"the bridge {name}") for name in sorted(needs.bridges))
    mounts = {disk.name for disk in guest.disks if disk.name.startswith("/")}
    yield from ((path, path) for path in sorted(mounts | needs.paths - needs.optional_paths))


def absent_command(paths: Iterable[str]) -> str:
    """Return a command that prints those of the paths that are missing or not mounted.

    If it fails, none counts as present.
    """
    return shell(_ABSENT, *paths)


async def read_absent(run: Run, paths: Iterable[str]) -> Sequence[str]:
    """Return those of the paths that are missing on the node, or whose file system is not mounted."""
    return (await output_of(run, absent_command(paths))).splitlines()


async def read_unmounted(run: Run, paths: Iterable[str]) -> Sequence[str]:
    """Return the paths that belong on a file system that is not mounted."""
    return await read_absent(run, ["--unmounted", *paths])


async def is_running(run: Run, kind: str, vmid: int) -> bool:
    """Whether the guest is running. `run` must run its commands on the guest's node."""
    return "status: running" in await output_of(run, guest_command(kind, "status", vmid))


def guest_command(kind: str, verb: str, vmid: int) -> str:
    """Return the command `qm VERB VMID`, or `pct VERB VMID` for a container."""
    return shell('"$@"', program_of(kind), verb, str(vmid))


async def read_replicas(run: Run) -> Mapping[str, datetime]:
    """Return the time of the newest replication snapshot of each ZFS dataset on the node."""
    listed = re.findall(r"(.+)@__replicate_[0-9-]+_([0-9]{1,10})__", await output_of(run, shell(_REPLICAS)))
    listed.sort(key=lambda snapshot: int(snapshot[1]))
    return {volume: datetime.fromtimestamp(int(seconds), UTC) for volume, seconds in listed}


async def read_jobs_with_snapshots(run: Run) -> set[str]:
    """Return the IDs of the replication jobs that have a ZFS snapshot on the node."""
    return set(re.findall(r"@__replicate_([0-9-]+)_", await output_of(run, shell(_REPLICAS))))


async def read_datasets_with_snapshots(run: Run) -> set[str]:
    """Return the node's ZFS datasets that have other snapshots than those of Proxmox VE's own transfers."""
    return set((await output_of(run, shell(_FOREIGN_SNAPSHOTS))).splitlines())


async def read_logical_sizes(run: Run) -> Mapping[str, int]:
    """Return the uncompressed bytes in each ZFS file system of the node, without its snapshots."""
    listed = re.findall(r"(?m)^(.+)\t([0-9]{1,20})$", await output_of(run, shell(_LOGICAL_SIZES)))
    return {dataset: int(count) for dataset, count in listed}


async def output_of(run: Run, command: str) -> str:
    """Run a command and return its standard output. Raises `ClusterFailed` unless it exits with 0."""
    done = await run(command)
    if done.exit_status != 0:
        raise ClusterFailed(one_line(done.stderr.strip()) or f"exit status {done.exit_status}")
    return done.stdout
