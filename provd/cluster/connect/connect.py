"""Connects provd to an existing cluster with root's password, and disconnects it.

provd stores such a cluster like one that it has created. The password is only used within one request.
"""

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from datetime import datetime
from typing import Annotated, Protocol

import trio
from attrs import evolve, field, frozen

from provd.cluster.connect.address import read_fingerprint, resolve
from provd.cluster.connect.forget import forget_cluster, not_undone, require_no_operations
from provd.cluster.connect.grant import Grant, Granted
from provd.cluster.connect.login import log_in
from provd.cluster.connect.revoke import Verifier, key_remains, revoke, user_remains
from provd.cluster.connect.single_node import ClusterOfOne, require_standalone
from provd.config import fields
from provd.config.provisioning import Config
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import cluster_label, parse_cluster_name
from provd.domain.cluster.quorum import WITHOUT_QDEVICE
from provd.domain.errors import ClusterFailed, Conflict, Invalid, SshFailed, StoreError
from provd.domain.hosts import IPAddress
from provd.domain.text.secrets import Secret
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.client import ApiClient, ClusterStatus
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.store.baremetal import selftests
from provd.store.cluster import nodes
from provd.store.cluster.nodes import KnownNode
from provd.store.host_changes import AppState, Change
from provd.system.http.http_client import open_client
from provd.system.keys import KeyPair

UNDO_SECONDS = 45.0
DISCONNECTED = "the cluster was disconnected. Destroy it in Proxmox VE"
WRITE_SECONDS = 10.0
REVOKE_SECONDS = 45.0
"""Time limit for the removal of token and key, for each node that is tried."""


class SshPortSetting(Protocol):
    """The part of provd's stored settings that a connection can change."""

    async def use_ssh_port(self, port: int, *, by: str) -> None:
        """Store `port` as the SSH port of the nodes. `by` is the user who causes the change."""
        ...


@frozen(kw_only=True)
class ConnectRequest:
    address: str = ""
    """The IP address or name of any node. Default: `proxmox.existing_node`."""
    fingerprint: Annotated[str, fields.fingerprint] = ""
    """SHA-256 of its certificate. No other machine gets the password. Default: one that provd knows from the
    configured cluster, such as `proxmox.join_fingerprint`."""
    password: Secret
    """Of root@pam. provd does not keep it."""
    second_factor: Secret | None = None
    """A TOTP code, a recovery key of Proxmox VE, or a Yubico OTP."""
    create_cluster: Annotated[str, parse_cluster_name] | None = None
    """If the node is in no cluster, provd makes it a cluster of one with this name. Default: it stays
    standalone."""


@frozen(eq=False)
class RootLogin:
    """A session as root@pam on one node, with the request that opened it and the node's cluster status."""

    request: ConnectRequest
    address: IPAddress
    root: ApiClient
    status: ClusterStatus

    def cluster_node(self, at: datetime) -> KnownNode:
        """Return the node of this login as a `KnownNode` that was seen at `at`."""
        name = self.root.node_name
        fingerprint = self.request.fingerprint
        return KnownNode(name=name, address=str(self.address), fingerprint=fingerprint, seen_at=at)


@frozen(kw_only=True, eq=False)
class ClusterConnector:
    """Connects provd to an existing cluster and disconnects it, one request at a time."""

    config: Config
    access: ClusterAccess
    connection: ClusterConnection
    admin: ClusterAdmin
    node_keys: NodeKeys
    app_state: AppState
    settings: SshPortSetting
    _lock: trio.Lock = field(init=False, factory=trio.Lock)

    @property
    def is_busy(self) -> bool:
        """Whether a request is connecting or disconnecting a cluster."""
        return self._lock.locked()

    @property
    def verifier(self) -> Verifier:
        """A `Verifier` that tries credentials on nodes, with the current SSH and API ports."""
        return Verifier(ssh=self.config.ssh, api_port=self.config.proxmox.api_port, node_keys=self.node_keys)

    async def find(self, address: str) -> tuple[IPAddress, str]:
        """Resolve a node's address, and return its IP address and the fingerprint of its certificate.

        Raises `Invalid` if it cannot be reached. Raises `Conflict` if provd is connected already, or the
        configured node has an unknown certificate.
        """
        self._require_no_cluster()
        ip = await self._resolve(address)
        fingerprint = await read_fingerprint(ip, self.config.proxmox.api_port)
        if ip == self.config.proxmox.existing_node and not self.access.is_configured(fingerprint):
            raise self._other_cluster_error(ip, fingerprint)
        return ip, fingerprint

    async def _resolve(self, address: str) -> IPAddress:
        """Return the IP address for `address`, or `proxmox.existing_node` if it is empty.

        Raises `Invalid`.
        """
        if address:
            return await resolve(address, self.config.proxmox.api_port)
        if self.config.proxmox.existing_node is None:
            raise _missing("address", "name any node, as in `provd cluster connect 192.168.1.11`")
        return self.config.proxmox.existing_node

    async def _known_fingerprint(self, address: str) -> str:
        """Return the node's fingerprint if provd knows it from the configured cluster.

        Otherwise raise `Invalid`, which asks the operator for one.
        """
        if self.access.configured_fingerprint:
            _, fingerprint = await self.find(address)
            if self.access.is_configured(fingerprint):
                return fingerprint
        raise _missing("fingerprint", "`pvenode cert info` shows it on that node")

    def _other_cluster_error(self, address: IPAddress, fingerprint: str) -> Conflict:
        """Return the error for a node whose certificate is not known to belong to the configured cluster."""
        return Conflict(
            f"{address} has the certificate {fingerprint}, and provd cannot confirm that it belongs to the "
            f"cluster that {self.config.source} names. Compare it with the output of `pvenode cert info` on "
            "that node. To use it, set proxmox.existing_node and proxmox.join_fingerprint to these values, "
            "and restart provd"
        )

    @asynccontextmanager
    async def log_in(self, request: ConnectRequest) -> AsyncIterator[RootLogin]:
        """Log in to the requested node as root@pam, and yield the session while holding the connector's lock.

        It changes nothing. Raises `Invalid`, `Conflict` and `ClusterFailed`.
        """
        port = self.config.proxmox.api_port
        if not request.fingerprint:
            request = evolve(request, fingerprint=await self._known_fingerprint(request.address))
        async with self._lock, open_client(fingerprint=request.fingerprint) as client:
            self._require_no_cluster()
            self.app_state.store.read(require_no_operations)
            address = await self._resolve(request.address)
            root = ApiClient.at(str(address), port, client)
            await log_in(root, request.password, request.second_factor)
            if self.access.configured_fingerprint:
                listed = (request.fingerprint, *(await root.fingerprints()).values())
                if not any(map(self.access.is_configured, listed)):
                    raise self._other_cluster_error(address, request.fingerprint)
            yield RootLogin(request, address, root, await root.status())

    async def connect(self, login: RootLogin, by: str) -> None:
        """Create provd's SSH key and API token in the cluster, and store the connection.

        Call it within `log_in`. A single node first becomes a cluster of one if the request names one. After
        a failure, key and token are removed again. Raises `Conflict` before anything has changed, and
        `ClusterFailed`.
        """
        root = login.root
        address = login.address
        name, new = await _cluster_of(root, login.status, login.request.create_cluster)
        user = self.access.own_user
        grant = Grant(
            root=root,
            address=address,
            ssh=self.config.ssh,
            key=KeyPair.generate(user),
            user=user,
            new_cluster=new,
        )
        # If provd is killed, this says what it may have left. The next attempt replaces both.
        await self._note(
            Event.CLUSTER_CONNECTING,
            f"{by} connects {cluster_label(name)}: provd adds a user and an SSH key called {user}"
            + (f", and runs `pvecm create` on {root.node_name}" if new else ""),
        )
        failure: Exception | None = None
        is_saved = False
        try:
            granted = await grant.run()
            await self._use_port(granted.port, by)
            await self.app_state.change(lambda change: self._save(change, name, login, grant, granted))
            is_saved = True
        except (ClusterFailed, Conflict, StoreError) as exc:
            failure = exc
        finally:
            if not is_saved:
                with trio.move_on_after(UNDO_SECONDS, shield=True):
                    await grant.undo()
                cause = str(failure or "the request was interrupted")
                left = grant.remaining_access or ["Nothing of provd is left in the cluster"]
                failure = ClusterFailed(f"the cluster is not connected: {cause}", evidence=left)
                with trio.move_on_after(WRITE_SECONDS, shield=True):
                    await self._note(Event.CLUSTER_NOT_CONNECTED, str(failure), Level.WARNING)
        if failure is not None:
            raise failure

    async def _use_port(self, port: int, by: str) -> None:
        """Save the SSH port that has worked in provd's settings.

        Raises `Conflict` if it cannot be changed.
        """
        try:
            await self.settings.use_ssh_port(port, by=by)
        except Invalid as exc:
            raise Conflict(f"its SSH port is {port}, but {exc}, and restart provd") from exc

    def _save(self, change: Change, name: str, login: RootLogin, grant: Grant, granted: Granted) -> None:
        """Store the cluster with its token and key, and remember the login's node as its only known node."""
        require_no_operations(change.db)
        node = grant.root.node_name
        self.access.plan(change.db, name, None, grant.key)
        self.access.set_created(change.db, grant.address, login.request.fingerprint, granted.token)
        nodes.forget(change.db, [known.name for known in nodes.everyone(change.db)])
        nodes.remember(change.db, [login.cluster_node(change.at)])
        nodes.pin_host_keys(change.db, node, granted.host_keys)
        message = f"connected to {cluster_label(name)} via {node}, with the API token {granted.token.name}"
        change.note(NewActivity(event=Event.CLUSTER_CONNECTED, message=message))

    async def create_cluster(self, name: str, by: str) -> None:
        """Make the standalone node a cluster of one, so that others can join it. Its guests keep running.

        Raises `Conflict` before anything has changed, `ClusterFailed` and `SshFailed`.
        """
        async with self._lock:
            if not self.access.exists:
                raise Conflict("provd is not connected to a node", advice=["Run `provd cluster connect`"])
            await self.app_state.authority.require()
            reached = await self.connection.reach()
            if not reached.status.is_standalone:
                raise Conflict(f"{reached.api.node_name} is not a standalone node")
            self.app_state.store.read(require_no_operations)
            new = ClusterOfOne.plan(reached.status, name)
            node = reached.api.node_name
            async with self.admin.open_node(node) as session:
                await self._note(Event.CLUSTER_PLANNED, f"{by} runs `pvecm create {name}` on {node}")
                await new.create(reached.api, session)
            await self._note(Event.CLUSTER_CREATED, f"created the cluster {name} with {node}")

    async def disconnect(self, by: str, *, force: bool) -> Sequence[str]:
        """Remove token and key from the cluster, and forget it. Returns what may remain there.

        Raises `Conflict`, and without `force` `ClusterFailed` if provd cannot remove both.
        """
        async with self._lock:
            row = self.access.created
            known = self.access.credentials
            if row is None and self.config.proxmox.existing_node is not None:
                raise Conflict(f"{self.config.source} names this cluster: remove proxmox.existing_node there")
            if row is None or known.token is None or known.key is None:
                raise Conflict("provd is not connected to a cluster")
            self.app_state.store.read(require_no_operations)
            if (tests := self.app_state.store.read(selftests.left_over)) and not force:
                raise Conflict(
                    f"a test has left the {tests[0].machine}. Run `provd selftest --destroy` first"
                )
            failures = await self._revoke(known.key, known.token)
            left = [user_remains(known.token.user), key_remains(known.key)] if failures else []
            if failures and not force:
                raise ClusterFailed(
                    f"token and key could not be removed: {'; '.join(failures)}",
                    advice=[
                        "If no node is left, stay connected: provd needs that to bring them back",
                        "Otherwise try again when `provd cluster check` finds SSH and quorum, or disconnect "
                        "anyway",
                    ],
                )

            left += [f"Destroy the {test.machine}, which a test has left" for test in tests]
            left += self.app_state.store.read(not_undone)

            def write(change: Change) -> None:
                """Forget the cluster and the machines that self-tests have left, and log that."""
                forget_cluster(change, self.access.configured_fingerprint)
                for test in tests:
                    selftests.set_cleanup_result(
                        change.db, test.operation_id, is_gone=True, note=DISCONNECTED
                    )
                result = ". ".join(left) or "provd's API token and SSH key were removed and verified"
                change.note(
                    NewActivity(
                        event=Event.CLUSTER_FORGOTTEN,
                        message=f"{by} disconnected {cluster_label(row.name)}. {result}",
                        level=Level.WARNING if left else Level.INFO,
                    )
                )

            with trio.fail_after(WRITE_SECONDS, shield=True):
                await self.app_state.change(write, deletes_secrets=True)
            self.connection.ssh_logins.forget()
            return left

    async def _revoke(self, key: KeyPair, token: ApiToken) -> list[str]:
        """Remove token and key through the first known node that can do it.

        Returns an empty list on success, and otherwise the error of each node.
        """
        failures = []
        for node in self.connection.remembered():
            try:
                with trio.fail_after(REVOKE_SECONDS):
                    await revoke(self.verifier, node, key, token)
            except (ClusterFailed, SshFailed, trio.TooSlowError) as exc:
                failures.append(str(exc) or f"{node.name} did not respond")
            else:
                return []
        return failures or ["provd knows no node"]

    def _require_no_cluster(self) -> None:
        """Raise `Conflict` if provd has a cluster already, by credential files or a stored connection."""
        if self.access.is_set_by_files:
            raise Conflict(
                f"provd already has access to the cluster at {self.config.proxmox.existing_node}, with the "
                "token and key of credentials.cluster_token_file and credentials.cluster_ssh_key_file. "
                "`provd cluster check` tests them"
            )
        if (row := self.access.created) is not None and row.exists and not self.access.is_lost:
            raise Conflict(
                f"provd is connected to {cluster_label(row.name)}. Disconnect it first",
                advice=[
                    "provd manages one cluster or one standalone node. Each other one needs its own provd"
                ],
            )

    async def _note(self, event: Event, message: str, level: Level = Level.INFO) -> None:
        await self.app_state.note(NewActivity(event=event, message=message, level=level))


def _missing(name: str, advice: str) -> Invalid:
    reason = f"is missing; {advice}"
    return Invalid(f"{name}: {reason}", name, [((name,), reason)])


async def _cluster_of(
    root: ApiClient, status: ClusterStatus, new_name: str | None
) -> tuple[str, ClusterOfOne | None]:
    """Return the name of the node's cluster, and the plan to create it if the node is in none.

    The name is empty for a node that stays standalone. Raises `Conflict` if provd cannot use it, for example
    without quorum.
    """
    if status.name is None:
        await require_standalone(root)
        return (new_name, ClusterOfOne.plan(status, new_name)) if new_name else ("", None)
    if not status.quorate:
        raise Conflict(
            f"the node {root.node_name} has no quorum, so {status.name} is read-only. Start the other "
            "nodes, or enter the address of another one. If all others are dead, switch them off and run "
            f"`pvecm expected 1` on this one: HA may then start their guests here. {WITHOUT_QDEVICE}"
        )
    return status.name, None
