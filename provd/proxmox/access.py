"""Tells which cluster the hosts join, and holds provd's credentials for it.

It is the existing cluster of the configuration, or else the one that provd creates or connects. The latter
can appear at any time, so everything reads these values at each use. The configured cluster can be connected
too, unless files have its token and key.
"""

from contextlib import suppress
from functools import partial
from ipaddress import ip_address

from attrs import define, evolve, field, frozen

from provd.config.provisioning import Config, NewMachines, ProxmoxSection
from provd.config.server_types import ServerTypes
from provd.domain.errors import ConfigError, StoreError
from provd.domain.hosts import Host, HostId, IPAddress
from provd.domain.lifecycle import State
from provd.domain.text.secrets import Secret
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.credentials.files import ClusterCredentials
from provd.store import hosts
from provd.store.admin import accounts
from provd.store.cluster import created_cluster, node_machines, own_access
from provd.store.cluster.created_cluster import CreatedCluster
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Db, Store
from provd.system.keys import RESTORE_KEY, KeyPair, Seal

KEY_IS_LOST = "If the key is lost, connect the cluster again"

# contexts of sealed values
_KEY = "created_cluster/key"
_TOKEN = "created_cluster/token"  # noqa: S105


@frozen
class _Created:
    """The stored record of a created or connected cluster, with its secrets decrypted."""

    row: CreatedCluster
    section: ProxmoxSection
    credentials: ClusterCredentials


@define(eq=False, repr=False)
class ClusterAccess:
    """The current cluster's address and provd's credentials, from the configuration or from the database."""

    _config: Config
    _server_types: ServerTypes
    from_files: ClusterCredentials
    _store: Store
    _seal: Seal
    _opened: _Created | None = field(init=False, default=None)

    def check(self) -> None:
        """Raise `ConfigError` if the cluster's stored credentials are encrypted with another database key."""
        if self.is_lost:
            raise ConfigError(
                "the credentials for the cluster that provd created are encrypted with another database key",
                advice=[RESTORE_KEY, KEY_IS_LOST],
            )

    @property
    def is_lost(self) -> bool:
        """Whether the database key cannot decrypt the stored credentials.

        The cluster stays, so that checks block.
        """
        created = self._created()
        return created is not None and created.credentials.key is None

    @property
    def section(self) -> ProxmoxSection:
        """The `proxmox` settings, with the address and fingerprint of any created or connected cluster."""
        created = self._created()
        return created.section if created is not None else self._config.proxmox

    @property
    def credentials(self) -> ClusterCredentials:
        """The credentials of the created or connected cluster, or else those from the configured files."""
        created = self._created()
        return created.credentials if created is not None else self._configured()

    def _configured(self) -> ClusterCredentials:
        """Return the credentials from the files.

        A renewed token replaces theirs until its file has another one.
        """
        sealed = self._store.read_cached(own_access.sealed_token)
        if sealed is not None:
            with suppress(StoreError):
                return evolve(self.from_files, token=self._open_token(sealed, self._renewed_token_context))
        return self.from_files

    @property
    def _renewed_token_context(self) -> str:
        """The encryption context of a renewed token. It depends on the token in the file that it replaces."""
        token = self.from_files.token
        return f"own_access/{self._seal.token(token.header if token is not None else '').reveal()}"

    def _open_token(self, sealed: bytes, context: str) -> ApiToken:
        """Decrypt and parse a stored API token. Raises `StoreError` if the key or the context is wrong."""
        return ApiToken.parse(Secret(self._seal.open(sealed, context).decode()))

    @property
    def created(self) -> CreatedCluster | None:
        """The cluster that provd has created or connected, or is about to create."""
        row = self._store.read_cached(created_cluster.get)
        if row is None or self._config.proxmox.existing_node is None:
            return row
        return row if not self.is_set_by_files and self.is_configured(row.fingerprint or "") else None

    @property
    def cluster_name(self) -> str:
        """The name of the cluster. Empty for a standalone node, and until provd has reached a cluster."""
        if (created := self.created) is not None:
            return created.name if created.exists else ""
        return next((machine.cluster for machine in self._store.read(node_machines.current)), "")

    @property
    def is_standalone(self) -> bool:
        """Whether provd is connected to a node that is in no cluster."""
        return (created := self.created) is not None and created.exists and not created.name

    @property
    def is_set_by_files(self) -> bool:
        """Whether the configuration has the cluster, its token and its key."""
        return self._config.proxmox.existing_node is not None and self.from_files.has_own_access

    @property
    def configured_fingerprint(self) -> str:
        """The certificate fingerprint in the configuration file. Empty if that names no cluster."""
        return self._config.proxmox.join_fingerprint

    def is_configured(self, fingerprint: str) -> bool:
        """Whether provd knows this certificate as one of the cluster that the configuration names."""
        if not (named := self.configured_fingerprint):
            return False
        return fingerprint == named or {fingerprint, named} <= self._store.read_cached(accounts.certificates)

    @property
    def exists(self) -> bool:
        """Whether provd has a cluster: one that is configured, connected or already created."""
        return self.section.existing_node is not None

    def joins(self, host: Host, db: Db | None = None) -> bool:
        """Whether `host` is or is to be a node of the cluster. A transaction passes its `db`."""
        created = self.created if db is None else created_cluster.get(db)
        is_open_to_host = created is not None and created.single_node in (None, host.id)
        clustered = self._config.proxmox.existing_node is not None or is_open_to_host
        if not clustered or not self._server_types.is_standalone(host):
            return clustered
        # Options describe the next installation. They do not take a node out of its cluster.
        is_node = partial(node_machines.is_node, host=host)
        return self._store.read(is_node) if db is None else is_node(db)

    @property
    def single_node(self) -> HostId | None:
        """The host that provd manages as a standalone node, because it has installed that one first."""
        return created.single_node if (created := self.created) is not None else None

    def first_node(self, db: Db, host: Host) -> Host | None:
        """Return the first Proxmox VE node of a provd without a cluster: `host`, unless there is another.

        None if the owner has named or connected a cluster, or has chosen that `host` joins none.
        """
        is_standalone = self._server_types.is_standalone
        if self._config.proxmox.existing_node is not None or is_standalone(host):
            return None
        if (created := created_cluster.get(db)) is not None:
            return hosts.get(db, created.single_node) if created.single_node is not None else None
        others = (other for other in hosts.everyone(db) if other.id != host.id and not is_standalone(other))
        return next((other for other in others if other.state not in (State.REGISTERED, State.FAILED)), host)

    def can_log_in(self, host: Host) -> bool:
        """Whether the host is a ready node, and provd has an SSH key for the cluster."""
        return host.state is State.READY and self.joins(host) and self.credentials.key is not None

    def creates(self, host: Host) -> bool:
        """Whether `host` is the first node of a new cluster, and has not finished to create it.

        For the `single_node`, that stays true until it becomes a cluster.
        """
        created = self.created
        return created is not None and created.first_host == host.id

    def must_confirm(self, host: Host) -> bool:
        """Whether an operator has to confirm a new machine of `host`: it joins, or gets secrets."""
        gets_secrets = self.joins(host) or self._server_types.profile_of(host).has_secrets
        return self._config.identity is NewMachines.CONFIRM and gets_secrets

    @property
    def own_user(self) -> str:
        """provd's user in a cluster that it connects. Neither a person nor another provd has this name."""
        derived = f"provd-{self._seal.token('cluster/user').reveal()[:8]}@pve"
        return self._store.read_cached(own_access.user) or derived

    @property
    def is_connected(self) -> bool:
        """Whether an administrator has connected provd to an existing cluster."""
        is_recovered = self._store.read_cached(own_access.user) is not None
        return self.created is not None and (is_recovered or self._is_own(self.credentials.token))

    def _is_own(self, token: ApiToken | None) -> bool:
        return token is not None and token.name.startswith(f"{self.own_user}!")

    def plan(self, db: Db, name: str, first_host: HostId | None, key: KeyPair | None = None) -> None:
        """Store a cluster with its SSH key, which is new unless `key` is given.

        `first_host` will create the cluster, and all other hosts join it. With None, the cluster exists
        already. Without a name, it is a standalone node.
        """
        sealed = self._seal.seal((key or KeyPair.generate(name)).seed, _KEY)
        row = CreatedCluster(name=name, first_host=first_host, sealed_key=sealed)
        former = created_cluster.get(db)
        if former is not None and former.exists and former.name == name:  # It only gets new credentials.
            row = evolve(row, no_subscription=former.no_subscription)
        created_cluster.put(db, row)

    def set_created(self, db: Db, address: IPAddress | str, fingerprint: str, token: ApiToken) -> None:
        """Complete the record from `plan` with a node's address, its certificate and provd's API token."""
        row = created_cluster.get(db)
        assert row is not None, "a plan is only deleted while no host creates the cluster"
        sealed = self._seal.seal(token.text.reveal().encode(), _TOKEN)
        row = evolve(row, address=str(address), fingerprint=fingerprint, sealed_token=sealed)
        created_cluster.put(db, row)
        accounts.follow_cluster(db, self.configured_fingerprint or fingerprint)
        accounts.add_certificates(db, [fingerprint])

    def set_token(self, db: Db, token: ApiToken) -> None:
        """Store a new API token, encrypted. It is used from then on, also in place of one from a file."""
        text = token.text.reveal().encode()
        row = self.created
        if row is None:
            own_access.set_sealed_token(db, self._seal.seal(text, self._renewed_token_context))
        elif (row := created_cluster.get(db)) is not None:
            created_cluster.put(db, evolve(row, sealed_token=self._seal.seal(text, _TOKEN)))

    def identify_by(self, db: Db, node: KnownNode) -> None:
        """Make this node's address and certificate those by which provd recognizes the cluster.

        For a cluster from the configuration file, that only applies to the sign-in.
        """
        if (row := created_cluster.get(db)) is not None and row.exists:
            created_cluster.put(db, evolve(row, address=node.address, fingerprint=node.fingerprint))
        accounts.add_certificates(db, [node.fingerprint])

    def _created(self) -> _Created | None:
        """Return the created or connected cluster with its decrypted credentials, or None.

        The result is cached.
        """
        row = self.created
        if row is None:
            return None
        if self._opened is None or self._opened.row != row:
            self._opened = self._open(row)
        return self._opened

    def _open(self, row: CreatedCluster) -> _Created:
        """Decrypt a cluster's record.

        The result has no token and no SSH key if the database key was replaced.
        """
        credentials = ClusterCredentials(password=self.from_files.password)
        with suppress(StoreError):
            token = self._open_token(row.sealed_token, _TOKEN) if row.sealed_token is not None else None
            comment = self.own_user if self._is_own(token) else f"provd for {row.name or 'this node'}"
            key = KeyPair(self._seal.open(row.sealed_key, _KEY), comment=comment)
            credentials = evolve(credentials, token=token, key=key)
        section = evolve(
            self._config.proxmox,
            existing_node=ip_address(row.address) if row.address is not None else None,
            join_fingerprint=row.fingerprint or "",
        )
        return _Created(row, section, credentials)
