"""Turns a saved /etc/pve into that of a cluster which has only one node. Nothing in it starts by itself."""

import re
from collections.abc import Callable, Collection, Iterator, Mapping

from attrs import field, frozen

from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.storage.tar import Entry, Files
from provd.proxmox.read.guest_config import GuestConfig, is_true
from provd.proxmox.read.guests import StorageDefinition, StoredGuest

HA = "ha/resources.cfg"
REPLICATION = "replication.cfg"
STORAGE = "storage.cfg"
KEYS = "priv/authorized_keys"
CLUSTER_ID = "cluster-id"
"""A file that pmxcfs creates since Proxmox VE 9.3, and lets nobody write."""

_GUEST = re.compile(r"nodes/([^/]+)/(qemu-server|lxc)/([0-9]{1,9})\.conf")
_OF_OLD_SYSTEMS = re.compile(r"corosync\.conf.*|priv/known_hosts|nodes/[^/]+/(pve-ssl\..*|ssh_known_hosts)")
"""The files that are not restored, because the old disks have these keys.

The node gets new ones, and a corosync.conf with only itself.
"""
_PASSING_LOCK = re.compile(r"(?m)^lock: *(backup|migrate)\n")
_LOCAL_TYPES = ("dir", "btrfs", "lvm", "lvmthin", "zfspool")
_SECTION = re.compile(r"(?m)^(\w+): *(\S+).*\n?((?:[ \t]+\S.*\n?)*)")


@frozen
class ConfigSection:
    """A section of a file like storage.cfg."""

    type: str
    id: str
    options: Mapping[str, str]


@frozen
class ClusterFiles:
    """The saved files of /etc/pve. All names and contents are untrusted."""

    files: Files = field(repr=False)
    saved_by: str = ""
    """The name of the host that has saved them."""

    def read(self, path: str) -> str:
        """Return the text of a file, like storage.cfg, or an empty text if it is not there."""
        return self.files[path].text if path in self.files else ""

    @property
    def name(self) -> str:
        """The cluster's name in corosync.conf, or an empty text."""
        return "".join(re.findall(r"(?m)^\s*cluster_name: *(\S+)", self.read("corosync.conf"))[:1])

    @property
    def nodes(self) -> list[str]:
        """The names of the nodes in corosync.conf, or that of the standalone node that has saved the files.

        /etc/pve/nodes also keeps the directories of former names.
        """
        if "corosync.conf" not in self.files:
            names = {path.split("/")[1] for path in self.files if path.startswith("nodes/")}
            return [name for name in sorted(names) if name.lower() == self.saved_by][:1]
        return re.findall(r"(?m)^\s*name: *(\S+)", self.read("corosync.conf"))

    @property
    def has_qdevice(self) -> bool:
        return re.search(r"(?m)^\s*device\s*\{", self.read("corosync.conf")) is not None

    @property
    def guests(self) -> list[StoredGuest]:
        """The VMs and containers of all nodes with their configurations, sorted by ID."""
        guests = [
            StoredGuest(
                vmid=int(parts[3]),
                kind="lxc" if parts[2] == "lxc" else "qemu",
                node=parts[1],
                config=GuestConfig.parse(re.sub(r"(?m)^#.*\n", "", entry.text).replace("\n", "\t")),
                checksum="",
            )
            for path, entry in self.files.items()
            if (parts := _GUEST.fullmatch(path))
        ]
        return sorted(guests, key=lambda guest: guest.vmid)

    @property
    def storages(self) -> Mapping[str, StorageDefinition]:
        """The storages in storage.cfg by ID, including `local`, which Proxmox VE has without an entry."""
        storages = {
            "local": StorageDefinition(storage="local", type="dir", path="/var/lib/vz", content="backup")
        }
        for _, section in _sections(self.read(STORAGE)):
            storages[section.id] = StorageDefinition(
                storage=section.id,
                type=section.type,
                content=section.options.get("content", "backup" if section.type == "pbs" else ""),
                shared=section.type not in _LOCAL_TYPES or is_true(section.options.get("shared")),
                vgname=section.options.get("vgname", ""),
                pool=section.options.get("pool", ""),
                path=section.options.get("path", ""),
                server=section.options.get("server", ""),
                portal=section.options.get("portal", ""),
            )
        return storages

    def held(self, path: str) -> list[str]:
        """Return the IDs of the sections in `HA`, `REPLICATION` or `STORAGE` that `for_last_node` disables.

        That of an HA resource is followed by its former state.
        """
        _, _, applies = _HOLDS[path]
        return [_label(section, path) for _, section in _sections(self.read(path)) if applies(section)]

    def for_last_node(self, revoked: Collection[str]) -> Files:
        """Return the files for a new cluster of one node, with HA, replication and its own Ceph storages off.

        corosync.conf, the keys of the old nodes, and the backup and migration locks of guests are removed.
        `revoked` are more public SSH keys that must not open the new cluster, without type and comment.
        """
        files = {path: entry for path, entry in self.files.items() if not _OF_OLD_SYSTEMS.fullmatch(path)}
        files.pop(CLUSTER_ID, None)
        for path in [path for path in files if _GUEST.fullmatch(path)]:
            files[path] = Entry.of(_PASSING_LOCK.sub("", self.read(path)))
        for path in _HOLDS.keys() & files.keys():
            files[path] = Entry.of(_set_option(self.read(path), *_HOLDS[path]))
        old = {*revoked, *(f"root@{name}" for name in self.nodes)}
        kept = (line for line in self.read(KEYS).splitlines() if old.isdisjoint(line.split()))
        return files | {KEYS: Entry.of("".join(f"{line}\n" for line in kept))}


def _label(section: ConfigSection, path: str) -> str:
    """Return the ID of a section for display, followed by its former state if it is an HA resource."""
    return one_line(section.id + (f" (was {section.options.get('state', 'started')})" if path == HA else ""))


def _is_enabled(section: ConfigSection) -> bool:
    return section.options.get("disable", "0") == "0"


def _is_own_ceph(section: ConfigSection) -> bool:
    """Whether a section is an enabled RBD or CephFS storage on the cluster's own Ceph, not another one."""
    return section.type in ("rbd", "cephfs") and "monhost" not in section.options and _is_enabled(section)


_HOLDS: Mapping[str, tuple[str, str, Callable[[ConfigSection], bool]]] = {
    # HA would fence the missing nodes, and start their guests here.
    HA: ("state", "ignored", lambda section: section.options.get("state") != "ignored"),
    # A guest that comes from a backup would overwrite its newer replica.
    REPLICATION: ("disable", "1", _is_enabled),
    # Without its monitors, each access to Ceph hangs.
    STORAGE: ("disable", "1", _is_own_ceph),
}
"""For each file: the option and value that disable a section, and which sections get them."""


def _sections(text: str) -> Iterator[tuple[re.Match[str], ConfigSection]]:
    """Yield each section of a file like storage.cfg, with the regex match that locates it in the text."""
    for found in _SECTION.finditer(text):
        pairs = (line.split(None, 1) for line in found[3].splitlines())
        options = {words[0]: words[1].strip() if len(words) > 1 else "1" for words in pairs if words}
        name = f"{found[1]}:{found[2]}" if found[1] in ("vm", "ct") else found[2]
        yield found, ConfigSection(found[1], name, options)


def _set_option(text: str, key: str, value: str, applies: Callable[[ConfigSection], bool]) -> str:
    for found, section in reversed(list(_sections(text))):
        if applies(section):
            head, *lines = found[0].rstrip("\n").split("\n")
            lines = [head, *(line for line in lines if line.split()[:1] != [key]), f"\t{key} {value}"]
            text = text[: found.start()] + "".join(f"{line}\n" for line in lines) + text[found.end() :]
    return text
