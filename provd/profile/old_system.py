"""Saves the settings of a system before a rebuild erases it, and reports which of them the new one lacks."""

import io
import json
import re
import tarfile
import zlib
from base64 import b64decode
from collections.abc import Mapping, Sequence

import trio
from attrs import frozen

from provd.cluster.changes import ClusterAdmin
from provd.cluster.operation_context import OperationContext
from provd.cluster.ssh.shell import shell
from provd.domain.activity import Event, Level
from provd.domain.cluster.snapshot import CephServices, Snapshot
from provd.domain.errors import (
    Incomplete,
    ProfileFailed,
    StoreError,
    StoreUnavailable,
)
from provd.domain.hosts import Host
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.profile.present import Present, read_present
from provd.profile.scripts import Run, run_script
from provd.store.cluster import snapshots
from provd.system.keys import Seal

LARGEST_ARCHIVE = 16 << 20
LARGEST_FILE = 1 << 22
MOST_FILES = 20_000
PIECE = 1 << 19
"""Bytes in the output of one command."""

_KERNEL = re.compile(r"(proxmox|pve)-(kernel|headers)-|linux-(image|headers)-")
"""Each release of Proxmox VE has its own."""

# Files that belong to no package, changed configuration files, and the output of some programs. Nothing of
# the cluster: the key in /etc/corosync gives access to all nodes.
_SAVE = """\
r="${PROVD_ROOT:-}" d="${PROVD_ROOT:-}/run/provd-settings"
umask 077
export LC_ALL=C
rm -rf "$d" "$d.tar.gz"
mkdir -p "$d/provd" && cd "${r:-/}" || exit
apt-mark showmanual >"$d/provd/wanted"
dpkg-query -W -f '${Package}\\n' >"$d/provd/installed"
zpool list -H -o name >"$d/provd/zfs-pools"
vgs --noheadings -o vg_name >"$d/provd/volume-groups"
lsblk --output-all --json >"$d/provd/lsblk.json"
cat proc/cmdline >"$d/provd/cmdline"
if ls -d var/lib/ceph/*/ceph-* >/dev/null; then  # every node has the program
    ceph --version | sed 's/.*) \\([a-z]*\\) .*/\\1/'
    ls -d var/lib/ceph/m??/ceph-* | cut -d / -f 4 | sort -u
fi >"$d/provd/ceph"
{
    cat var/lib/dpkg/info/*.list | sort -u >"$d/packaged"
    find etc root/.ssh usr/local/bin usr/local/sbin var/spool/cron -xdev \\
        \\( -path etc/alternatives -o -path etc/ssl/certs -o -path 'etc/rc?.d' -o -path 'etc/lvm/*' \\
            -o -path etc/corosync -o -path etc/pve \\) \\
        -prune -o \\( -type f -size -1024k -o -type l \\) -print \\
        | sed 's|^|/|' | sort | comm -23 - "$d/packaged"
    dpkg-query -W -f '${Conffiles}\\n' | sed -n 's|^ /\\(.*\\) \\([0-9a-f]\\{32\\}\\)$|\\2  \\1|p' \\
        | md5sum --check --quiet | sed -n 's|^\\(.*\\): FAILED$|/\\1|p'
} | sed 's|^/||' >"$d/files"
tar -czf "$d.tar.gz" --no-recursion -T "$d/files" -C "$d" --recursion provd
status=$?
rm -rf "$d"
[ "$status" -lt 2 ] && wc -c <"$d.tar.gz"
"""

_READ = """\
file="${PROVD_ROOT:-}/run/provd-settings.tar.gz"
tail -c "+$1" "$file" | head -c "$2" | base64 -w 0
"""

_FORGET = 'rm -f "${PROVD_ROOT:-}/run/provd-settings.tar.gz"'


@frozen(kw_only=True)
class Settings:
    """The settings of a system. All names in them are untrusted."""

    archive: bytes
    wanted: frozenset[str]
    """The packages that somebody installed, without their dependencies."""
    installed: frozenset[str]
    files: frozenset[str]
    zfs_pools: frozenset[str]
    volume_groups: frozenset[str]

    @classmethod
    def parse(cls, archive: bytes) -> "Settings":
        """Blocks: call in a worker thread. Raises `ProfileFailed`."""
        files, lists = set(), {}
        try:
            with tarfile.open(fileobj=io.BytesIO(archive), mode="r:gz") as tar:
                for member, _ in zip(tar, range(MOST_FILES), strict=False):
                    if member.size > LARGEST_FILE:
                        raise ProfileFailed(f"{one_line(member.name)} in the saved settings is too large")
                    directory, _, name = member.name.partition("/")
                    if directory != "provd":
                        files.add(f"/{member.name}")
                    elif (content := tar.extractfile(member)) is not None:
                        lists[name] = frozenset(content.read().decode(errors="replace").split())
        except (tarfile.TarError, EOFError, OSError, zlib.error) as exc:
            raise ProfileFailed(f"the saved settings cannot be read: {exc}") from exc
        return cls(
            archive=archive,
            wanted=lists.get("wanted", frozenset()),
            installed=lists.get("installed", frozenset()),
            files=frozenset(files),
            zfs_pools=lists.get("zfs-pools", frozenset()),
            volume_groups=lists.get("volume-groups", frozenset()),
        )

    @property
    def ceph(self) -> CephServices:
        release, *daemons = self.read("provd/ceph").split() or [""]
        return CephServices(release=release, daemons=tuple(daemons))

    def read(self, name: str) -> str:
        """The text of a file, like etc/fstab. Empty: it is not there."""
        with tarfile.open(fileobj=io.BytesIO(self.archive)) as tar:
            try:
                content = tar.extractfile(name)
            except KeyError:
                return ""
            return content.read().decode(errors="replace") if content is not None else ""


@frozen(kw_only=True)
class Missing:
    """What the old system had, and the new one lacks."""

    packages: tuple[str, ...]
    files: tuple[str, ...]
    zfs_pools: tuple[str, ...]
    volume_groups: tuple[str, ...]

    @classmethod
    def between(cls, old: Settings, new: Settings) -> "Missing":
        packages = {name for name in old.wanted - new.installed if not _KERNEL.match(name)}
        return cls(
            packages=tuple(sorted(packages)),
            files=tuple(sorted(old.files - new.files)),
            zfs_pools=tuple(sorted(old.zfs_pools - new.zfs_pools)),
            volume_groups=tuple(sorted(old.volume_groups - new.volume_groups)),
        )

    @classmethod
    def from_json(cls, text: str) -> "Missing":
        return cls(**{name: tuple(found) for name, found in json.loads(text).items()})

    @property
    def by_kind(self) -> Mapping[str, Sequence[str]]:
        """For people; empty if nothing is missing."""
        named = {
            "packages": self.packages,
            "ZFS pools": self.zfs_pools,
            "volume groups": self.volume_groups,
            "files": self.files,
        }
        return {name: found for name, found in named.items() if found}


@frozen
class OldSystem:
    """The system that a rebuild erases."""

    admin: ClusterAdmin
    seal: Seal

    async def present(self, host: Host) -> Present:
        """The settings of a running member. Raises `OutsideFailed`."""
        await self.admin.cluster(None)  # finds the member's address
        async with self.admin.open_node(host.hostname) as session:
            return await read_present(session.run, host.options)

    async def settings(self, context: OperationContext, snapshot: Snapshot | None) -> Settings | None:
        """The files of a snapshot. None: it has none. Raises `Incomplete` if the sealing key was lost."""
        if snapshot is None or not snapshot.has_archive:
            return None
        try:
            archive = context.fleet.store.read(lambda db: snapshots.archive(db, snapshot.id, self.seal))
        except StoreUnavailable:
            raise
        except StoreError as exc:
            message = "the saved settings of the old system are encrypted with another sealing key"
            await context.report(Event.SETTINGS_MISSING, message, Level.WARNING)
            raise Incomplete(message) from exc
        return await trio.to_thread.run_sync(Settings.parse, archive)


async def read_settings(run: Run) -> Settings:
    """Raises `ProfileFailed`."""
    size = int(await run_script(run, _SAVE) or 0)
    if not 0 < size <= LARGEST_ARCHIVE:
        raise ProfileFailed(
            f"the settings are {wording.size(size)}, compressed; provd saves up to "
            f"{wording.size(LARGEST_ARCHIVE)} of /etc, /usr/local/bin and /usr/local/sbin"
        )
    archive = bytearray()
    while len(archive) < size:
        done = await run(shell(_READ, str(len(archive) + 1), str(PIECE)))
        if not done.stdout:
            raise ProfileFailed("the host stopped sending its settings")
        archive += b64decode(done.stdout)
    await run(shell(_FORGET))
    return await trio.to_thread.run_sync(Settings.parse, bytes(archive))
