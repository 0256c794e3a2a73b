"""Changes to the cluster, made through another member than the one that they affect.

Removing a node works through the API with root's password, or over SSH with provd's own key. For maintenance
mode, expected votes and the clean-up, Proxmox VE 9 only has command line tools, which need the SSH key.
"""

from base64 import b64decode
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from functools import partial

import trio
from attrs import define, frozen

from provd.config.provisioning import SshSection
from provd.domain.cluster.baseline import Baseline
from provd.domain.cluster.cluster import Cluster, Guest, HaService, Node, ReplicationJob
from provd.domain.errors import ClusterFailed, HostKeyMismatch, SshFailed
from provd.domain.guests.infrastructure_guests import Servers
from provd.domain.guests.migration import Affinity, Migrations
from provd.domain.hosts import IPAddress
from provd.domain.recovery.paused_replication import PausedReplication
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line
from provd.domain.updates.versions import Versions
from provd.proxmox.access import ClusterAccess
from provd.proxmox.api.client import ApiClient, CorosyncFiles, check_certificate
from provd.proxmox.api.root_shell import run_as_root
from provd.proxmox.commands import join as join_commands
from provd.proxmox.commands import leave as leave_commands
from provd.proxmox.commands.ha_rules import forget_node
from provd.proxmox.connection import ClusterConnection, Reached
from provd.proxmox.read.affinity import read_affinities, read_displaced
from provd.proxmox.read.cache import SharedAnswers
from provd.proxmox.read.fencing import Fencing, read_fencing
from provd.proxmox.read.machine import Machine, describe_command, parse_machine
from provd.proxmox.read.migrations import read_migrations
from provd.proxmox.read.survey import (
    read_cluster,
    read_guests,
    read_ha_maintenance,
    read_ha_rules,
    read_ha_services,
    read_jobs_without_run,
    read_replication,
)
from provd.proxmox.read.versions import read_versions
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.proxmox.ssh.shell import shell
from provd.store.cluster.nodes import KnownNode
from provd.system.keys import KeyPair
from provd.system.ssh import Completed, Session, connect, learn_host_key

LOGIN_SECONDS = 10.0
"""Time limit for the SSH login on one member, before the next one is tried."""

NO_KEY = "provd has no SSH key to the cluster: run `provd cluster connect`"

PIECE = 512 << 10
"""Bytes. The output of one command is limited."""
READ_PIECE = """\
file="${PROVD_ROOT:-}$1"
[ -r "$file" ] || { echo "there is no such file" >&2; exit 1; }
tail -c "+$2" "$file" | head -c "$3" | base64 -w 0
"""


@frozen(kw_only=True)
class CleanedUp:
    copy: str = ""
    """The backup of the removed files on `member`; empty if there were none."""
    member: str = ""
    guests: tuple[str, ...] = ()
    """The guests whose configurations were kept."""


@define(eq=False, repr=False)
class ClusterAdmin:
    _connection: ClusterConnection
    _keys: NodeKeys
    _ssh: SshSection
    _access: ClusterAccess

    @property
    def key(self) -> KeyPair | None:
        return self._access.credentials.key

    @property
    def servers(self) -> Servers:
        return self._connection.servers

    @property
    def paused_replication(self) -> Mapping[int, PausedReplication]:
        return self._connection.paused_replication

    @property
    def has_cluster(self) -> bool:
        return self._access.exists

    def forget_logins(self) -> None:
        """Make the next command on each node prove that provd can still log in there."""
        self._connection.ssh_logins.forget()

    async def cluster(
        self, password: Secret | None, *, avoid: str = "", certificates: bool = False
    ) -> Cluster:
        """The cluster as seen by a member other than `avoid`. Raises `ClusterFailed`.

        With `certificates`, it stores those of the nodes again even if it has just done so.
        """
        reach = self._connection.reach if certificates else self._connection.reach_again
        return await _cluster_of(await reach(password, avoid={avoid}))

    async def overview(
        self, avoid: Collection[str] = ()
    ) -> tuple[Cluster, Sequence[Guest], Sequence[HaService], Sequence[ReplicationJob]]:
        """All from one member. Without quorum, each search for a member also waits for the dead ones."""
        reached = await self._connection.reach_again(avoid=avoid)
        cluster, member = await _cluster_of(reached), reached.member
        services, permissions = await read_ha_services(member, reached.status.ha_reply), SharedAnswers()
        guests = await read_guests(member, permissions)
        return cluster, guests, services, await read_replication(member, guests, permissions)

    async def add_node(self, name: str, options: Mapping[str, str], password: Secret | None) -> CorosyncFiles:
        """`pvecm addnode`; returns what `name` needs to take part. Raises `ClusterFailed`."""
        options = {"apiversion": "1", **options}
        if password is not None:
            member = await self._connection.member(password, avoid={name})
            if member.is_root:
                return await member.add_node(name, options)
        done = await self.run(join_commands.addnode_command(name, options), avoid=name)
        with suppress(ValueError):
            conf, authkey = map(b64decode, done.stdout.split("\n")[-2:])
            if conf and authkey:
                return CorosyncFiles(conf=conf, authkey=authkey)
        raise ClusterFailed(f"the cluster has added {name}, but did not send corosync.conf and its key")

    async def compare_certificate(self, name: str, address: IPAddress, password: Secret | None) -> None:
        """Check the certificate of the new member `name`.

        Raises `CertificateChanged` if it serves another one than the other members know, and `ClusterFailed`
        if they cannot be compared.
        """
        reached = await self._connection.reach(password, avoid={name})
        known = (reached.fingerprints or await reached.member.fingerprints()).get(name)
        if known is None:
            raise ClusterFailed(f"the cluster does not know the certificate of {name} yet")
        await check_certificate(str(address), self._connection.section.api_port, known)
        self._connection.certificates.has_joined(str(address))

    def node_to_avoid(self, name: str) -> str:
        """The member that must not speak about `name`. Empty: it is the only one, so it has to."""
        return name if len(self._connection.known.listed_last()) > 1 else ""

    async def fencing(self, name: str) -> Fencing:
        """For a restart of the member `name`."""
        member, ha_reply = await self._connection.reader(avoid={self.node_to_avoid(name)})
        return await read_fencing(member, name, ha_reply)

    async def services_on(self, name: str, password: Secret | None) -> list[HaService]:
        """Return the HA services of a node. Another member answers, if there is one."""
        services = await self.services(password, avoid=self.node_to_avoid(name))
        return [service for service in services if service.node.lower() == name.lower()]

    async def services(self, password: Secret | None, *, avoid: str = "") -> Sequence[HaService]:
        return await read_ha_services(*await self._connection.reader(password, avoid={avoid}))

    async def guests(self, password: Secret | None, *, avoid: str) -> Sequence[Guest]:
        """The guests of the whole cluster, as seen by a member other than `avoid`."""
        return await read_guests(await self._reader(password, avoid))

    async def versions(self, name: str, password: Secret | None, *, avoid: str) -> Versions:
        """Of the packages of Proxmox VE on the member `name`."""
        return await read_versions(await self._reader(password, avoid), name)

    async def replication_jobs(self, password: Secret | None, *, avoid: str) -> Sequence[ReplicationJob]:
        member, permissions = await self._reader(password, avoid), SharedAnswers()
        return await read_replication(member, await read_guests(member, permissions), permissions)

    async def jobs_without_run(self, node: str, avoid: Collection[str] = ()) -> Mapping[str, bool]:
        return await read_jobs_without_run(await self._reader(None, *avoid), node)

    async def affinities(self, password: Secret | None) -> Mapping[int, Affinity]:
        return await read_affinities(await self._reader(password))

    async def displaced_from(self, name: str, password: Secret | None) -> frozenset[int]:
        return await read_displaced(await self._reader(password, name), name)

    async def remove_node(self, name: str, password: Secret | None) -> None:
        """Run `pvecm delnode`. It fails if the node was removed before."""
        if password is not None:
            member = await self._connection.member(password, avoid={name})
            if member.is_root:
                await member.delete_node(name)
                return
        await self.run(leave_commands.delnode_command(name), avoid=name)

    async def clean_up(self, name: str, stamp: str, *, keep_settings: bool = False) -> CleanedUp:
        """Remove the files of a removed node in /etc/pve, after a backup."""
        async with self._shell(avoid=name) as (member, session):
            done = await session.run(leave_commands.tidy_command(name, stamp, keep_settings=keep_settings))
            if done.exit_status not in (0, leave_commands.GUESTS_THERE):
                raise _refused(member, "the clean-up", done)
        said = dict(line.partition(" ")[::2] for line in done.stdout.splitlines())
        return CleanedUp(
            copy=said.get("copy", ""), member=member, guests=tuple(said.get("guests", "").split())
        )

    async def forget_in_ha_rules(self, name: str, password: Secret | None) -> list[str]:
        """Remove a node from all HA rules and groups, and return their old values as messages. Needs
        root's password or the SSH key."""
        member = await self._connection.member(password, avoid={name})
        rules = [rule for rule in await read_ha_rules(member) if name in rule.nodes]
        run = None if member.is_root or self.key is None else partial(self.run, avoid=name)
        return [await forget_node(member, rule, name, run) for rule in rules]

    async def is_in_maintenance(self, name: str, password: Secret | None) -> bool:
        return name in await read_ha_maintenance(await self._reader(password, name))

    async def set_maintenance(self, name: str, *, on: bool) -> None:
        await self.run(leave_commands.maintenance_command(name, on=on), avoid=name)

    async def expect_votes(self, votes: int, *, avoid: str, password: Secret | None = None) -> None:
        """Lower the expected votes. Only safe while no other partition of the cluster can be running."""
        await self.run_in_any_shell(leave_commands.expected_command(votes), avoid=avoid, password=password)

    async def uses_ha(self, password: Secret | None, *, avoid: str) -> bool:
        return bool(await self.services(password, avoid=avoid))

    async def run_in_any_shell(self, command: str, *, avoid: str, password: Secret | None) -> Completed:
        """Like `run`. Without an SSH key it uses the web shell, with the limits of `run_as_root`."""
        if self.key is not None:
            return await self.run(command, avoid=avoid)
        member = await self._connection.member(password, avoid={avoid})
        if not member.is_root:
            raise ClusterFailed(NO_KEY)
        done = await run_as_root(member, command)
        if done.exit_status != 0:
            raise _refused(member.name, "the command", done)
        return done

    async def run(self, command: str, *, avoid: str = "") -> Completed:
        """On any member except `avoid`. Raises `ClusterFailed`, also if the command fails."""
        async with self._shell(avoid=avoid) as (member, session):
            done = await session.run(command)
        if done.exit_status != 0:
            raise _refused(member, "the command", done)
        return done

    @asynccontextmanager
    async def open_node(self, name: str) -> AsyncIterator[Session]:
        """A root session on the member with that name, perhaps of a kept login. Raises `SshFailed`."""
        member = next(
            (one for one in self._connection.remembered() if one.name.lower() == name.lower()), None
        )
        if self.key is None or member is None:
            raise SshFailed(
                f"provd has no SSH key for {name}, or does not know its address. See `provd cluster check`"
            )
        async with self._connect(member, self.key) as session:
            yield session

    async def ask(self, name: str, command: str, stdin: bytes = b"", *, seconds: float) -> Completed:
        """Run a command once on the member with that name. Raises `ClusterFailed`, and `HostKeyMismatch`."""
        try:
            with trio.fail_after(seconds):
                async with self.open_node(name) as session:
                    return await session.run(command, stdin)
        except HostKeyMismatch:
            raise
        except (SshFailed, trio.TooSlowError) as exc:
            raise ClusterFailed(str(exc) or f"{name} does not answer over SSH") from exc

    async def migrations(self, node: str, guests: Sequence[Guest]) -> Migrations:
        """How these guests of one node can move. Raises `ClusterFailed` and `SshFailed`."""
        return await read_migrations(self.open_node, node, guests)

    async def machine_of(self, name: str) -> Machine | None:
        """What the running system of a member reports about its machine. None: provd could not log in."""
        with suppress(SshFailed), trio.move_on_after(LOGIN_SECONDS):
            async with self.open_node(name) as session:
                return parse_machine(await session.run(describe_command()))
        return None

    async def is_reinstalled(self, node: Node, baseline: Baseline) -> bool:
        """Whether a node that the cluster has just listed has another system than `baseline`.

        `node` is from a full survey, or from `cluster` with `certificates`.
        """
        member = next((one for one in self._connection.remembered() if one.name == node.name), None)
        if member is None:
            return False
        host_key = ""
        if node.online and baseline.host_keys:
            with suppress(SshFailed), trio.move_on_after(LOGIN_SECONDS):
                host_key = (await learn_host_key(member.address, self._ssh.port)).line
        return baseline.is_reinstalled(member.fingerprint, host_key)

    async def read_file(self, path: str) -> bytes:
        """A file that all members have. Raises `ClusterFailed`."""
        content = b""
        async with self._shell() as (member, session):
            while True:
                done = await session.run(shell(READ_PIECE, path, str(len(content) + 1), str(PIECE)))
                if done.exit_status != 0:
                    raise _refused(member, f"reading {path}", done)
                if not done.stdout:
                    return content
                content += b64decode(done.stdout)

    @asynccontextmanager
    async def _shell(self, *, avoid: str = "") -> AsyncIterator[tuple[str, Session]]:
        """A root session on any member that accepts the key, and its name. Raises `ClusterFailed`."""
        if self.key is None:
            raise ClusterFailed(NO_KEY)
        async with AsyncExitStack() as stack:
            entered = await self._enter(stack, self.key, avoid)
            try:
                yield entered
            except SshFailed as exc:  # callers retry after a `ClusterFailed`
                raise ClusterFailed(str(exc)) from exc

    async def _enter(self, stack: AsyncExitStack, key: KeyPair, avoid: str) -> tuple[str, Session]:
        failures: list[str] = []
        quorate = await self._quorate_node(avoid)
        for member in sorted(self._connection.remembered(), key=lambda one: one.name != quorate):
            if member.name.lower() == avoid.lower():
                continue
            try:
                with trio.fail_after(LOGIN_SECONDS):
                    return member.name, await stack.enter_async_context(self._connect(member, key))
            except SshFailed as exc:
                failures.append(str(exc))
            except trio.TooSlowError:
                failures.append(f"SSH to {member.name} at {member.address}: no response")
        raise ClusterFailed("; ".join(failures) or "no other node of the cluster is known")

    @asynccontextmanager
    async def _connect(self, member: KnownNode, key: KeyPair) -> AsyncIterator[Session]:
        """Raises `SshFailed`."""
        host_keys = await self._keys.of(member)
        async with AsyncExitStack() as stack:
            parameters = (member.address, self._ssh.port, self._ssh.user, key, host_keys)
            way = self._connection.ssh_logins.lend(
                member.name, key, parameters, partial(connect, *parameters)
            )
            try:
                session = await stack.enter_async_context(way)
            except HostKeyMismatch as exc:
                if host_keys != member.ssh_host_keys:
                    raise
                raise HostKeyMismatch(
                    f"{exc}; if {member.name} was reinstalled, run `provd cluster forget {member.name}` to"
                    " accept its new key"
                ) from exc
            yield session

    async def _quorate_node(self, avoid: str) -> str:
        """The name of a member with quorum. Others can have an outdated /etc/pve."""
        with suppress(ClusterFailed):
            return (await self._reader(None, avoid)).node_name
        return ""

    async def _reader(self, password: Secret | None, *avoid: str) -> ApiClient:
        member, _ = await self._connection.reader(password, avoid=avoid)
        return member


async def _cluster_of(reached: Reached) -> Cluster:
    cluster = await read_cluster(reached.member, reached.status)
    if cluster is None:
        raise ClusterFailed(
            "the node at proxmox.existing_node is not in a cluster: run `pvecm create NAME` there first. "
            "It then has to keep its name and address"
        )
    return cluster


def _refused(member: str, what: str, done: Completed) -> ClusterFailed:
    said = one_line(done.stderr.strip() or done.stdout.strip() or "no output")
    return ClusterFailed(f"{what} failed on {member}: {said} (exit status {done.exit_status})")
