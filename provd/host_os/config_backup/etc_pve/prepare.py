"""Turns a saved /etc/pve into that of a cluster which has only one node. Nothing in it starts by itself."""

import re
from collections.abc import Callable, Collection, Iterator, Mapping

from attrs import field, frozen

from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.tar import Entry, Files
from provd.proxmox.read.guest_config import GuestConfig, is_true
from provd.proxmox.read.guests import StorageDefinition, StoredGuest

HA, REPLICATION, STORAGE, KEYS = "ha/resources.cfg", "replication.cfg", "storage.cfg", "priv/authorized_keys"
CLUSTER_ID = "cluster-id"
"""Since Proxmox VE 9.3, pmxcfs creates it, and lets nobody write it."""

_GUEST = re.compile(r"nodes/([^/]+)/(qemu-server|lxc)/([0-9]{1,9})\.conf")
_OF_OLD_SYSTEMS = re.compile(r"corosync\.conf.*|priv/known_hosts|nodes/[^/]+/(pve-ssl\..*|ssh_known_hosts)")
"""The old disks have these keys. The node gets new ones, and a corosync.conf with only itself."""
_PASSING_LOCK = re.compile(r"(?m)^lock: *(backup|migrate)\n")
_LOCAL_TYPES = ("dir", "btrfs", "lvm", "lvmthin", "zfspool")
_SECTION = re.compile(r"(?m)^(\w+): *(\S+).*\n?((?:[ \t]+\S.*\n?)*)")


@frozen
class Section:
    """Of a file like storage.cfg."""

    type: str
    id: str
    options: Mapping[str, str]


@frozen
class ClusterFiles:
    """All names and contents are untrusted."""

    files: Files = field(repr=False)

    def read(self, path: str) -> str:
        return self.files[path].text if path in self.files else ""

    @property
    def name(self) -> str:
        return "".join(re.findall(r"(?m)^\s*cluster_name: *(\S+)", self.read("corosync.conf"))[:1])

    @property
    def nodes(self) -> list[str]:
        return re.findall(r"(?m)^\s*name: *(\S+)", self.read("corosync.conf"))

    @property
    def has_qdevice(self) -> bool:
        return re.search(r"(?m)^\s*device\s*\{", self.read("corosync.conf")) is not None

    @property
    def guests(self) -> list[StoredGuest]:
        found = [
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
        return sorted(found, key=lambda one: one.vmid)

    @property
    def storages(self) -> Mapping[str, StorageDefinition]:
        """Proxmox VE has `local` also without an entry."""
        found = {
            "local": StorageDefinition(storage="local", type="dir", path="/var/lib/vz", content="backup")
        }
        for _, one in _sections(self.read(STORAGE)):
            found[one.id] = StorageDefinition(
                storage=one.id,
                type=one.type,
                content=one.options.get("content", "backup" if one.type == "pbs" else ""),
                shared=one.type not in _LOCAL_TYPES or is_true(one.options.get("shared")),
                vgname=one.options.get("vgname", ""),
                pool=one.options.get("pool", ""),
                path=one.options.get("path", ""),
                server=one.options.get("server", ""),
                portal=one.options.get("portal", ""),
            )
        return found

    def held(self, path: str) -> list[str]:
        """The IDs of the sections in `HA`, `REPLICATION` or `STORAGE` that `for_last_node` switches off."""
        _, _, applies = _HOLDS[path]
        return [_label(one, path) for _, one in _sections(self.read(path)) if applies(one)]

    def for_last_node(self, revoked: Collection[str]) -> Files:
        """`revoked` are more public SSH keys that must not open the new cluster, without type and comment."""
        files = {path: one for path, one in self.files.items() if not _OF_OLD_SYSTEMS.fullmatch(path)}
        files.pop(CLUSTER_ID, None)
        for path in [path for path in files if _GUEST.fullmatch(path)]:
            files[path] = Entry.of(_PASSING_LOCK.sub("", self.read(path)))
        for path in _HOLDS.keys() & files.keys():
            files[path] = Entry.of(_hold(self.read(path), *_HOLDS[path]))
        old = {*revoked, *(f"root@{name}" for name in self.nodes)}
        kept = (line for line in self.read(KEYS).splitlines() if old.isdisjoint(line.split()))
        return files | {KEYS: Entry.of("".join(f"{line}\n" for line in kept))}


def _label(section: Section, path: str) -> str:
    return one_line(section.id + (f" (was {section.options.get('state', 'started')})" if path == HA else ""))


def _is_enabled(section: Section) -> bool:
    return section.options.get("disable", "0") == "0"


def _is_own_ceph(section: Section) -> bool:
    return section.type in ("rbd", "cephfs") and "monhost" not in section.options and _is_enabled(section)


_HOLDS: Mapping[str, tuple[str, str, Callable[[Section], bool]]] = {
    # HA would fence the missing nodes, and start their guests here.
    HA: ("state", "ignored", lambda one: one.options.get("state") != "ignored"),
    # A guest that comes from a backup would overwrite its newer replica.
    REPLICATION: ("disable", "1", _is_enabled),
    # Without its monitors, each access to Ceph hangs.
    STORAGE: ("disable", "1", _is_own_ceph),
}


def _sections(text: str) -> Iterator[tuple[re.Match[str], Section]]:
    for found in _SECTION.finditer(text):
        pairs = (line.split(None, 1) for line in found[3].splitlines())
        options = {words[0]: words[1].strip() if len(words) > 1 else "1" for words in pairs if words}
        name = f"{found[1]}:{found[2]}" if found[1] in ("vm", "ct") else found[2]
        yield found, Section(found[1], name, options)


def _hold(text: str, key: str, value: str, applies: Callable[[Section], bool]) -> str:
    for found, section in reversed(list(_sections(text))):
        if applies(section):
            head, *lines = found[0].rstrip("\n").split("\n")
            lines = [head, *(line for line in lines if line.split()[:1] != [key]), f"\t{key} {value}"]
            text = text[: found.start()] + "".join(f"{line}\n" for line in lines) + text[found.end() :]
    return text
