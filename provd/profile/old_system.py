"""Saves the settings of a system before a rebuild erases it, and reports which of them the new one lacks."""

import io
import json
import re
import tarfile
import zlib
from base64 import b64decode
from collections.abc import Mapping, Sequence
from functools import partial

import attrs
import trio
from attrs import frozen

from provd.cluster.changes import ClusterAdmin
from provd.cluster.operation_context import OperationContext
from provd.cluster.ssh.host import HostSsh
from provd.cluster.ssh.shell import shell
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed
from provd.domain.hosts import Host, OperationId
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.profile import ceph
from provd.profile.present import Present, read_present
from provd.profile.scripts import Run, run_script
from provd.store import operations, profile_steps, saved_settings
from provd.store.cluster import safeguards
from provd.store.host_changes import Change
from provd.store.profile_steps import ProfileStep
from provd.system.keys import Seal
from provd.system.ssh import AuthRefused

STOP_CEPH, START_CEPH = "stop Ceph", "Ceph"
"""Steps of a rebuild."""
SAVE_SECONDS = 120.0
RESTART_SECONDS = 15.0
"""Time limit for the Ceph services of a member that stays: a clean-up has little time."""
LARGEST_ARCHIVE = 16 << 20
LARGEST_FILE = 1 << 22
MOST_FILES = 20_000
PIECE = 1 << 19
"""Bytes in the output of one command."""

CEPH_NEEDS_SETTINGS = "Without them, provd cannot bring its Ceph services back."
FORCE_WITHOUT_SETTINGS = "To rebuild it without its settings and mounts, force the rebuild."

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

    async def save(self, context: OperationContext) -> None:
        """Save the settings of a cluster member while it still runs.

        Raises `ProfileFailed` if that fails, unless the operator knew that they may be lost.
        """
        read = context.fleet.store.read
        if read(lambda db: saved_settings.of(db, context.operation.id)) is not None:
            return
        try:
            with trio.fail_after(SAVE_SECONDS):
                async with self.admin.open_node(context.node) as session:
                    settings = await read_settings(session.run)
        except (SshFailed, ProfileFailed, trio.TooSlowError) as exc:
            cause = (
                f"the settings of the old system were not saved: {str(exc) or 'it did not answer in time'}"
            )
            if context.safeguards.saved_settings:
                advice = CEPH_NEEDS_SETTINGS if context.safeguards.ceph else FORCE_WITHOUT_SETTINGS
                raise ProfileFailed(cause, advice=["Repair that, and rebuild it again.", advice]) from exc
            await context.report(Event.SETTINGS_NOT_SAVED, cause, Level.WARNING)
            return
        sealed = self.seal.seal(settings.archive, saved_settings.seal_context(context.operation.id))

        def write(change: Change) -> None:
            saved_settings.put(change.db, context.operation.id, sealed, change.at)
            change.note(
                context.activity(
                    Event.SETTINGS_SAVED,
                    f"saved {len(settings.files)} files with settings of the old system",
                )
            )

        await context.fleet.change(write)

    async def present(self, host: Host) -> Present:
        """The settings of a running member. Raises `OutsideFailed`."""
        await self.admin.cluster(None)  # finds the member's address
        async with self.admin.open_node(host.hostname) as session:
            return await read_present(session.run, host.options)

    async def settings(self, context: OperationContext) -> Settings | None:
        """None: they were not saved."""
        operation_id = context.fleet.store.read(lambda db: operations.rebuild_of(db, context.operation))
        saved = context.fleet.store.read(lambda db: saved_settings.of(db, operation_id))
        if saved is None:
            return None
        return await trio.to_thread.run_sync(Settings.parse, self.open(operation_id, saved))

    async def stop_ceph(self, context: OperationContext) -> None:
        """Let Ceph do without a member that is about to leave. Raises `ProfileFailed` and `SshFailed`."""
        old = await self.settings(context)
        has_services = old is not None and bool(old.read("provd/ceph"))
        if not has_services and not context.safeguards.ceph:
            return
        if any(step.title == STOP_CEPH and step.outcome is not None for step in context.profile_steps):
            return

        def begin(change: Change) -> None:
            profile_steps.plan(change.db, context.operation.id, [(STOP_CEPH, State.PXE_READY)])

        await _after_other_ceph_nodes(context)
        async with self.admin.open_node(context.node) as session:
            osds = await ceph.until_safe(session.run, partial(context.report, Event.OPERATION_WAITS))
            if osds and not has_services:
                raise ProfileFailed(f"{context.node} has OSDs, but did not report its Ceph services")
            await context.fleet.change(begin)  # from now on there is something to undo
            await ceph.stop_ceph(session.run, osds)

        def finish(change: Change) -> None:
            profile_steps.finish(
                change.db, context.operation.id, STOP_CEPH, Outcome.DONE, "its OSDs stay on their disks"
            )
            message = f"Ceph runs without {context.node} and does not move its data"
            change.note(context.activity(Event.PROFILE_APPLIED, message))

        await context.fleet.change(finish)

    async def ceph_obstacle(self, context: OperationContext) -> str | None:
        """Why Ceph no longer agrees. The member may have waited for quorum since `stop_ceph`."""
        if not has_stopped_ceph(context.profile_steps):
            return None
        try:
            with trio.fail_after(SAVE_SECONDS):
                async with self.admin.open_node(context.node) as session:
                    await ceph.check_safe(session.run)
        except (SshFailed, ProfileFailed, trio.TooSlowError) as exc:
            return f"Ceph has not confirmed that it can do without {context.node}: {str(exc) or 'no answer'}"
        return None

    async def end_noout(self, context: OperationContext) -> None:
        """Let Ceph copy the data of the host to others if its OSDs stay away. Raises `ClusterFailed`."""
        if not has_stopped_ceph(context.profile_steps):
            return
        try:
            await self.admin.run(ceph.end_noout_command(context.node))
        except ClusterFailed as exc:
            raise ClusterFailed(
                f"run `ceph osd unset-group noout {context.node}` on a member: {exc}"
            ) from exc
        await context.report(
            Event.CLUSTER_UNDO, f"Ceph replaces the data of {context.node} if its OSDs stay away"
        )

    async def restart_ceph(self, context: OperationContext) -> None:
        """Undo `stop_ceph` on a member that stays. Raises `ProfileFailed` and `SshFailed`."""
        if not context.must_leave or not has_stopped_ceph(context.profile_steps):
            return
        old = await self.settings(context)
        daemons = old.read("provd/ceph").split()[1:] if old is not None else ()
        if not daemons:
            return
        with trio.move_on_after(RESTART_SECONDS) as waiting:
            async with self.admin.open_node(context.node) as session:
                await ceph.create_daemons(session.run, daemons)
        if waiting.cancelled_caught:
            raise ProfileFailed(f"check the Ceph services of {context.node}: it did not answer in time")
        await context.report(
            Event.CLUSTER_UNDO, f"{context.node} has its Ceph services again: {', '.join(daemons)}"
        )

    async def compare(self, context: OperationContext, ssh: HostSsh, old: Settings | None) -> None:
        """Report what the new system lacks after its profile was applied."""
        saved = context.fleet.store.read(lambda db: saved_settings.of(db, context.operation.id))
        if old is None or saved is None or saved.missing is not None:
            return

        try:
            new = await read_settings(partial(ssh.run_command, context))
            missing = Missing.between(old, new)
        except AuthRefused:
            return  # provd was restarted after it had removed its key
        except ProfileFailed as exc:
            await context.report(
                Event.SETTINGS_MISSING, f"the new system could not be compared with the old one: {exc}"
            )
            return

        def write(change: Change) -> None:
            saved_settings.set_missing(change.db, context.operation.id, json.dumps(attrs.asdict(missing)))
            counts = ", ".join(f"{len(found)} {kind}" for kind, found in missing.by_kind.items())
            said = (
                f"not on the new system: {counts}"
                if counts
                else "the new system has all settings of the old one"
            )
            change.note(context.activity(Event.SETTINGS_MISSING, said))

        await context.fleet.change(write)

    def open(self, operation_id: OperationId, saved: saved_settings.SavedSettings) -> bytes:
        """The archive."""
        return self.seal.open(saved.sealed_archive, saved_settings.seal_context(operation_id))


async def _after_other_ceph_nodes(context: OperationContext) -> None:
    """One node at a time: while their OSDs still run, Ceph would agree to stop each of two."""
    reported: list[str] = []
    while True:
        changed = context.fleet.change_signal.next()
        others = context.fleet.store.read(lambda db: safeguards.earlier_ceph_nodes(db, context.operation.id))
        if not others:
            return
        if others != reported:
            reported = others
            await context.report(Event.OPERATION_WAITS, f"waiting until Ceph has {', '.join(others)} back")
        await changed.wait()


def has_stopped_ceph(steps: Sequence[ProfileStep]) -> bool:
    """Whether the operation told Ceph to do without the node, and Ceph was not started on the new system."""
    by_title = {step.title: step.outcome for step in steps}
    return STOP_CEPH in by_title and by_title.get(START_CEPH) is not Outcome.DONE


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
