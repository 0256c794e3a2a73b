"""Reads and changes the cluster, through another node than the one that a change affects.

Removing a node works through the API with root's password, or over SSH with provd's own key. For maintenance
mode, expected votes and the clean-up, Proxmox VE 9 only has command line tools, which need the SSH key.
"""

from base64 import b64decode
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from datetime import timedelta
from functools import partial
from math import inf

import trio
from attrs import define, frozen

from provd.config.provisioning import SshSection
from provd.domain.cluster.baseline import Baseline
from provd.domain.cluster.cluster import (
    NOT_IN_CLUSTER,
    Cluster,
    Guest,
    HaService,
    Node,
    ReplicationJob,
    Storage,
)
from provd.domain.errors import ClusterFailed, HostKeyMismatch, SshFailed
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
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
from provd.proxmox.read.cache import SharedAnswers
from provd.proxmox.read.cluster.fencing import Fencing, read_fencing
from provd.proxmox.read.cluster.survey import (
    read_cluster,
    read_guests,
    read_ha_maintenance,
    read_ha_rules,
    read_ha_services,
    read_jobs_without_run,
    read_replication,
    read_storages,
)
from provd.proxmox.read.node.machine import Machine, describe_command, parse_machine
from provd.proxmox.read.node.versions import read_versions
from provd.proxmox.read.paths import API_SECONDS, ApiReader
from provd.proxmox.read.placement.affinity import read_affinities, read_guests_to_move_back
from provd.proxmox.read.placement.migrations import read_migrations
from provd.proxmox.read.placement.preconditions import is_reusing_preconditions
from provd.proxmox.read_limit import ReadTimedOut, note_response, reading
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.proxmox.ssh.shell import shell
from provd.store.cluster.nodes import KnownNode
from provd.store.guests.future_dates import FutureDates
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import Completed, Session, connect, learn_host_key

LOGIN_SECONDS = 10.0
"""Time limit for the SSH login on one node, before the next one is tried."""
ONLY_LOGIN_SECONDS = 45.0
"""Time limit for the SSH login if no other node can answer instead. A node that needs longer is silent."""

NO_KEY = "provd has no SSH key to the cluster: run `provd cluster connect`"

PIECE = 512 << 10
"""How many bytes of a file one command reads. The output of a command is limited."""
READ_PIECE = """\
file="${PROVD_ROOT:-}$1"
[ -r "$file" ] || { echo "there is no such file" >&2; exit 1; }
tail -c "+$2" "$file" | head -c "$3" | base64 -w 0
"""


@frozen(kw_only=True)
class CleanedUp:
    """The result of removing a former node's files from /etc/pve."""

    copy: str = ""
    """The path of the backup of the removed files. Empty if there were none."""
    cluster_node: str = ""
    """The node that did the clean-up and has the backup."""
    guests: tuple[str, ...] = ()
    """The guests whose configurations were kept."""


@define(eq=False, repr=False)
class ClusterAdmin:
    """Runs queries and administrative commands on the cluster, through the API or over SSH as root."""

    _connection: ClusterConnection
    _keys: NodeKeys
    _ssh: SshSection
    _access: ClusterAccess

    @property
    def key(self) -> KeyPair | None:
        """provd's SSH key for root on the nodes, or None if it has none."""
        return self._access.credentials.key

    @property
    def infrastructure_guests(self) -> InfrastructureGuests:
        """What provd has stored about the infrastructure guests."""
        return self._connection.infrastructure_guests

    @property
    def paused_replication(self) -> Mapping[int, PausedReplication]:
        return self._connection.paused_replication

    @property
    def future_dates(self) -> FutureDates:
        return self._connection.future_dates

    @property
    def has_cluster(self) -> bool:
        return self._access.exists

    def forget_logins(self) -> None:
        """Make the next command on each node prove that provd can still log in there."""
        self._connection.ssh_logins.forget()

    async def cluster(
        self, password: Secret | None, *, avoid: str = "", certificates: bool = False
    ) -> Cluster:
        """Read the cluster's nodes and votes through a node other than `avoid`. Raises `ClusterFailed`.

        With `certificates`, it stores those of the nodes again even if it has just done so.
        """
        reach = self._connection.reach if certificates else self._connection.reach_again
        return await _cluster_of(await reach(password, avoid={avoid}))

    async def clock_difference(self) -> timedelta | None:
        """Return how far the cluster's clock is ahead of provd's, or None if no node has responded."""
        return await self._connection.clock_difference()

    async def overview(
        self, avoid: Collection[str] = ()
    ) -> tuple[Cluster, Sequence[Guest], Sequence[HaService], Sequence[ReplicationJob]]:
        """Read the cluster, its guests, HA services and replication jobs through one node not in `avoid`.

        One node serves all, because without quorum each search for a node also waits for the dead ones.
        """
        reached = await self._connection.reach_again(avoid=avoid)
        cluster = await _cluster_of(reached)
        api = reached.api
        services = await read_ha_services(api, reached.status.ha_reply)
        permissions = SharedAnswers()
        guests = await read_guests(api, permissions)
        return cluster, guests, services, await read_replication(api, guests, permissions)

    async def add_node(self, name: str, options: Mapping[str, str], password: Secret | None) -> CorosyncFiles:
        """Add a node to the cluster as `pvecm addnode` does, and return the corosync files that it needs.

        It uses the API if `password` logs in as root, or else SSH. Raises `ClusterFailed`.
        """
        options = {"apiversion": "1", **options}
        if password is not None:
            api = await self._connection.api_client(password, avoid={name})
            if api.is_root:
                return await api.add_node(name, options)
        done = await self.run(join_commands.addnode_command(name, options), avoid=name)
        with suppress(ValueError):
            conf, authkey = map(b64decode, done.stdout.split("\n")[-2:])
            if conf and authkey:
                return CorosyncFiles(conf=conf, authkey=authkey)
        raise ClusterFailed(f"the cluster has added {name}, but did not send corosync.conf and its key")

    async def compare_certificate(self, name: str, address: IPAddress, password: Secret | None) -> None:
        """Check the certificate of the new node `name`.

        Raises `CertificateChanged` if it serves another one than the other nodes know, and `ClusterFailed`
        if they cannot be compared.
        """
        reached = await self._connection.reach(password, avoid={name})
        known = (reached.fingerprints or await reached.api.fingerprints()).get(name)
        if known is None:
            raise ClusterFailed(f"the cluster does not know the certificate of {name} yet")
        await check_certificate(str(address), self._connection.section.api_port, known)
        self._connection.certificates.has_joined(str(address))

    def node_to_avoid(self, name: str) -> str:
        """Return the node that must not be asked about `name`: itself, or none if it is the only one."""
        return name if len(self._connection.known.listed_last()) > 1 else ""

    async def fencing(self, name: str, password: Secret | None = None) -> Fencing:
        """Return the state of the HA watchdogs for a reboot of the node `name`."""
        api, ha_reply = await self._connection.reader(password, avoid={self.node_to_avoid(name)})
        return await read_fencing(api, name, ha_reply)

    async def services_on(self, name: str, password: Secret | None) -> list[HaService]:
        """Return the HA services of a node. Another node answers, if there is one."""
        services = await self.services(password, avoid=self.node_to_avoid(name))
        return [service for service in services if service.node.lower() == name.lower()]

    async def services(self, password: Secret | None, *, avoid: str = "") -> Sequence[HaService]:
        """Return the HA services of the whole cluster, as seen by a node other than `avoid`."""
        return await read_ha_services(*await self._connection.reader(password, avoid={avoid}))

    async def guests(self, password: Secret | None, *, avoid: str) -> Sequence[Guest]:
        """Return the guests of the whole cluster, as seen by a node other than `avoid`."""
        return await read_guests(await self._reader(password, avoid))

    async def storages(self, password: Secret | None) -> Sequence[Storage]:
        return await read_storages(await self._reader(password))

    async def versions(self, name: str, password: Secret | None, *, avoid: str) -> Versions:
        """Return the Proxmox VE package versions on node `name`, read through a node other than `avoid`."""
        return await read_versions(await self._reader(password, avoid), name)

    async def replication_jobs(self, password: Secret | None, *, avoid: str) -> Sequence[ReplicationJob]:
        api = await self._reader(password, avoid)
        permissions = SharedAnswers()
        return await read_replication(api, await read_guests(api, permissions), permissions)

    async def jobs_without_run(self, node: str, avoid: Collection[str] = ()) -> Mapping[str, bool]:
        """Return the replication jobs of which `node` knows no successful run, and whether each runs now."""
        return await read_jobs_without_run(await self._reader(None, *avoid), node)

    async def affinities(self, password: Secret | None) -> Mapping[int, Affinity]:
        """Return the placement rules of each guest that HA manages, by its ID."""
        return await read_affinities(await self._reader(password))

    async def displaced_from(self, name: str, password: Secret | None) -> frozenset[int]:
        """Return the IDs of the guests that HA moves back when the maintenance of the node `name` ends."""
        return await read_guests_to_move_back(await self._reader(password, name), name)

    async def remove_node(self, name: str, password: Secret | None) -> None:
        """Run `pvecm delnode`. It fails if the node was removed before."""
        if password is not None:
            api = await self._connection.api_client(password, avoid={name})
            if api.is_root:
                await api.delete_node(name)
                return
        await self.run(leave_commands.delnode_command(name), avoid=name)

    async def clean_up(self, name: str, stamp: str, *, keep_settings: bool = False) -> CleanedUp:
        """Remove the files of a removed node in /etc/pve, after a backup. Its directory stays if it has
        guests.

        `stamp` is part of the backup's name. `keep_settings` keeps its firewall rules, options and own
        certificate.
        """
        async with self._shell(avoid=name) as (node, session):
            done = await session.run(
                leave_commands.clean_up_command(name, stamp, keep_settings=keep_settings)
            )
            if done.exit_status not in (0, leave_commands.GUESTS_THERE):
                raise _refused(node, "the clean-up", done)
        facts = dict(line.partition(" ")[::2] for line in done.stdout.splitlines())
        return CleanedUp(
            copy=facts.get("copy", ""), cluster_node=node, guests=tuple(facts.get("guests", "").split())
        )

    async def forget_in_ha_rules(self, name: str, password: Secret | None) -> list[str]:
        """Remove a node from all HA rules and groups, and return messages with their old values.

        Needs root's password or the SSH key.
        """
        api = await self._connection.api_client(password, avoid={name})
        rules = [rule for rule in await read_ha_rules(api) if name in rule.nodes]
        run = None if api.is_root or self.key is None else partial(self.run, avoid=name)
        return [await forget_node(api, rule, name, run) for rule in rules]

    async def is_in_maintenance(self, name: str, password: Secret | None) -> bool:
        return name in await read_ha_maintenance(await self._reader(password, name))

    async def set_maintenance(self, name: str, *, on: bool) -> None:
        """Turn the HA maintenance mode of the node `name` on or off, through another node."""
        await self.run(leave_commands.maintenance_command(name, on=on), avoid=name)

    async def expect_votes(self, votes: int, *, avoid: str, password: Secret | None = None) -> None:
        """Lower the expected votes. Only safe while no other partition of the cluster can be running."""
        await self.run_in_any_shell(leave_commands.expected_command(votes), avoid=avoid, password=password)

    async def uses_ha(self, password: Secret | None, *, avoid: str) -> bool:
        """Whether the cluster has any HA service."""
        return bool(await self.services(password, avoid=avoid))

    async def run_in_any_shell(self, command: str, *, avoid: str, password: Secret | None) -> Completed:
        """Run a command as root on a node other than `avoid`. Raises `ClusterFailed`, also if the command
        fails.

        Without an SSH key it uses the web shell, with the limits of `run_as_root`.
        """
        if self.key is not None:
            return await self.run(command, avoid=avoid)
        api = await self._connection.api_client(password, avoid={avoid})
        if not api.is_root:
            raise ClusterFailed(NO_KEY)
        done = await run_as_root(api, command)
        if done.exit_status != 0:
            raise _refused(api.name, "the command", done)
        return done

    async def run(self, command: str, *, avoid: str = "") -> Completed:
        """Run a command over SSH on any node except `avoid`.

        Raises `ClusterFailed`, also if the command fails.
        """
        async with self._shell(avoid=avoid) as (node, session):
            done = await session.run(command)
        if done.exit_status != 0:
            raise _refused(node, "the command", done)
        return done

    @asynccontextmanager
    async def open_node(self, name: str, login_seconds: float = ONLY_LOGIN_SECONDS) -> AsyncIterator[Session]:
        """Open an SSH session as root on the node with that name, or reuse a kept one. Raises `SshFailed`."""
        node = next(
            (known for known in self._connection.remembered() if known.name.lower() == name.lower()), None
        )
        if self.key is None or node is None:
            raise SshFailed(
                f"provd has no SSH key for {name}, or does not know its address. See `provd cluster check`"
            )
        async with self._connect(node, self.key, login_seconds) as session:
            yield session

    async def ask(
        self, name: str, command: str, stdin: bytes = b"", *, seconds: float | None = None
    ) -> Completed:
        """Run a command once on the node with that name, within `seconds` or else `deadlines.read`.

        The caller checks the exit status. Raises `ClusterFailed` and `HostKeyMismatch`.
        """
        try:
            with reading(name, "the result of a command") if seconds is None else trio.fail_after(seconds):
                async with self.open_node(name) as session:
                    return await session.run(command, stdin)
        except HostKeyMismatch:
            raise
        except (SshFailed, trio.TooSlowError) as exc:
            raise ClusterFailed(str(exc) or f"{name} does not answer over SSH") from exc

    async def migrations(self, node: str, guests: Sequence[Guest]) -> Migrations:
        """Read how these guests of one node can migrate. Raises `ClusterFailed` and `SshFailed`."""
        api = await self.api_reader() if is_reusing_preconditions() else None
        return await read_migrations(self.open_node, node, guests, api)

    async def api_reader(self, password: Secret | None = None) -> ApiReader | None:
        """Return a reader for one observation through a node with quorum, or None if none answers."""
        with trio.move_on_after(API_SECONDS), suppress(ClusterFailed):
            api, ha_reply = await self._connection.reader(password)
            return ApiReader(api) if ha_reply is not None else None
        return None

    def api_reader_among(self, nodes: Collection[str]) -> ApiReader | None:
        """Return a reader for one observation, if provd is logged in to one of these nodes.

        It searches for none, because without quorum a search also waits for the dead nodes.
        """
        api = self._connection.open_login(nodes)
        return ApiReader(api) if api is not None else None

    async def machine_of(self, name: str, seconds: float = inf) -> Machine | None:
        """Read a running node's hardware and disk contents over SSH, within `seconds` after the login.

        Returns None if SSH fails or takes too long.
        """
        login_seconds = ONLY_LOGIN_SECONDS if name in self._connection.listed_online else LOGIN_SECONDS
        with suppress(SshFailed, ReadTimedOut), reading(name, "its hardware and disks"):
            async with self.open_node(name, login_seconds) as session:
                with trio.move_on_after(seconds):
                    return parse_machine(await session.run(describe_command()))
        return None

    async def is_reinstalled(self, node: Node, baseline: Baseline) -> bool:
        """Whether a node that the cluster has just listed has another system than `baseline`.

        `node` is from a full survey, or from `cluster` with `certificates`.
        """
        known = next((other for other in self._connection.remembered() if other.name == node.name), None)
        if known is None:
            return False
        host_key = ""
        if node.online and baseline.host_keys:
            with suppress(SshFailed), trio.move_on_after(LOGIN_SECONDS):
                host_key = (await learn_host_key(known.address, self._ssh.port)).line
        return baseline.is_reinstalled(known.fingerprint, host_key)

    async def read_file(self, path: str) -> bytes:
        """Return the content of a file that all nodes have, read over SSH from any of them.

        Raises `ClusterFailed`.
        """
        content = b""
        async with self._shell() as (node, session):
            while True:
                done = await session.run(shell(READ_PIECE, path, str(len(content) + 1), str(PIECE)))
                if done.exit_status != 0:
                    raise _refused(node, f"reading {path}", done)
                if not done.stdout:
                    return content
                content += b64decode(done.stdout)

    @asynccontextmanager
    async def _shell(self, *, avoid: str = "") -> AsyncIterator[tuple[str, Session]]:
        """Open a root session on any node except `avoid`, and yield the node's name with it.

        Raises `ClusterFailed`.
        """
        if self.key is None:
            raise ClusterFailed(NO_KEY)
        async with AsyncExitStack() as stack:
            entered = await self._enter(stack, self.key, avoid)
            try:
                yield entered
            except SshFailed as exc:  # callers retry after a `ClusterFailed`
                raise ClusterFailed(str(exc)) from exc

    async def _enter(self, stack: AsyncExitStack, key: KeyPair, avoid: str) -> tuple[str, Session]:
        """Log in to the first known node that accepts the key, and return its name and the session.

        A node with quorum is tried first, and `avoid` never. `stack` closes the session. Raises
        `ClusterFailed`.
        """
        failures: list[str] = []
        quorate = await self._quorate_node(avoid)
        nodes = [node for node in self._connection.remembered() if node.name.lower() != avoid.lower()]
        nodes.sort(key=lambda node: node.name != quorate)
        online = [node for node in nodes if node.name in self._connection.listed_online]
        for node in nodes:
            seconds = ONLY_LOGIN_SECONDS if node in online[-1:] else LOGIN_SECONDS
            try:
                return node.name, await stack.enter_async_context(self._connect(node, key, seconds))
            except SshFailed as exc:
                failures.append(str(exc))
        raise ClusterFailed("; ".join(failures) or "no other node of the cluster is known")

    @asynccontextmanager
    async def _connect(self, node: KnownNode, key: KeyPair, login_seconds: float) -> AsyncIterator[Session]:
        """Open or reuse an SSH session on this node within `login_seconds`. Raises `SshFailed`."""
        async with AsyncExitStack() as stack:
            try:
                with trio.fail_after(login_seconds):
                    session = await self._log_in(stack, node, key)
            except trio.TooSlowError as exc:
                raise SshFailed(f"SSH to {node.name} at {node.address}: no response") from exc
            note_response()
            yield session

    async def _log_in(self, stack: AsyncExitStack, node: KnownNode, key: KeyPair) -> Session:
        """Return a session with a verified host key, which `stack` closes. Raises `SshFailed`."""
        host_keys = await self._keys.of(node)
        parameters = (node.address, self._ssh.port, self._ssh.user, key, host_keys)
        login = self._connection.ssh_logins.lend(node.name, key, parameters, partial(connect, *parameters))
        try:
            return await stack.enter_async_context(login)
        except HostKeyMismatch as exc:
            if host_keys != node.ssh_host_keys:
                raise
            raise HostKeyMismatch(
                f"{exc}; if {node.name} was reinstalled, run `provd cluster forget {node.name}` to"
                " accept its new key"
            ) from exc

    async def _quorate_node(self, avoid: str) -> str:
        """Return the name of a node other than `avoid`, if possible one with quorum. Empty if none answers.

        Nodes without quorum can have an outdated /etc/pve.
        """
        with suppress(ClusterFailed):
            return (await self._reader(None, avoid)).node_name
        return ""

    async def _reader(self, password: Secret | None, *avoid: str) -> ApiClient:
        """Return a logged-in API client for a node that is not in `avoid`, if possible one with quorum."""
        api, _ = await self._connection.reader(password, avoid=avoid)
        return api


async def _cluster_of(reached: Reached) -> Cluster:
    """Read the nodes and votes through a reached node. Raises `ClusterFailed` if it is in no cluster."""
    cluster = await read_cluster(reached.api, reached.status)
    if cluster is None:
        raise ClusterFailed(f"{reached.api.node_name} is not in the cluster", advice=[NOT_IN_CLUSTER])
    return cluster


def _refused(node: str, what: str, done: Completed) -> ClusterFailed:
    output = one_line(done.stderr.strip() or done.stdout.strip() or "no output")
    return ClusterFailed(f"{what} failed on {node}: {output} (exit status {done.exit_status})")
