"""A simulated cluster in a directory that its nodes and tests share.

`cluster.json` has the state, `pve/` is /etc/pve of all quorate nodes, `authkey` is corosync's key,
`members/` has the machines of initial nodes, and `cluster.log` the history. There are no corosync messages:
nodes change the state instead.
"""

import json
import os
import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from pathlib import Path

from deploy.lab.cluster.corosync import history
from deploy.lab.cluster.corosync.history import Moment
from deploy.lab.cluster.corosync.membership import corosync_conf
from deploy.lab.cluster.guests import guest_files, ha, infrastructure_guests
from deploy.lab.cluster.locked_file import exclusive, read_document, read_file, replace_file
from deploy.lab.cluster.node import served_certificate
from deploy.lab.cluster.node.machine import Machine, install_pve_tools
from deploy.lab.cluster.node.network import management_address
from deploy.lab.cluster.node.tasks import log_migrations
from deploy.lab.cluster.releases import DEFAULT_PROFILE
from deploy.lab.cluster.state import ClusterNode, ClusterState
from deploy.lab.cluster.storage import contents, served_data, space, volume_files
from deploy.lab.runtime import CAUSE, observer_of, true_time


class Cluster:
    """A handle. Any number of them, in any number of processes, use the same cluster."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.document = directory / "cluster.json"
        self.pve = directory / "pve"
        self.volumes = directory / "volumes"

    @classmethod
    def create(
        cls,
        directory: Path,
        *,
        name: str | None = "lab",
        first_node: str | None = "pve1",
        ip: str = "",
        api_port: int = 0,
        root_password: str = "secret",
        profile: str = DEFAULT_PROFILE,
    ) -> Cluster:
        """Create a cluster with one online node, or a standalone machine with `name=None`. Without
        `first_node`, add nodes that are machines.

        With `api_port` 0 the first API server selects a free port for all nodes.
        """
        from deploy.lab.cluster.node import certificates

        cluster = cls.create_empty(directory, name=name, api_port=api_port, profile=profile)
        certificates.create_authority(cluster.pve)
        replace_file(cluster.pve / "priv" / "authkey.key", secrets.token_bytes(32), 0o600)
        replace_file(cluster.pve / "priv" / "authorized_keys", b"", 0o600)
        if first_node is not None:
            cluster.add_cluster_node(first_node, ip, root_password=root_password)
        return cluster

    @classmethod
    def create_empty(
        cls, directory: Path, *, name: str | None = None, api_port: int = 0, profile: str = DEFAULT_PROFILE
    ) -> Cluster:
        """Create the lab's cluster directory without nodes.

        The first `pvecm create` of a machine makes it a cluster.
        """
        cluster = cls(directory.resolve())
        (cluster.pve / "priv").mkdir(mode=0o700, parents=True)
        (cluster.pve / "nodes").mkdir()
        replace_file(cluster.directory / "authkey", secrets.token_bytes(256), 0o600)
        replace_file(
            cluster.document, ClusterState(name=name, api_port=api_port, profile=profile).dump(), 0o600
        )
        return cluster

    @classmethod
    def open(cls, directory: Path) -> Cluster:
        """Raises FileNotFoundError if there is no cluster."""
        cluster = cls(directory.resolve())
        cluster.read()
        return cluster

    def read(self) -> ClusterState:
        """A copy of the current state."""
        state = self._written()
        ha.settle(state, true_time())
        return state

    def glance(self) -> ClusterState:
        """A quick look at nodes, faults and timings. Guests may be outdated. Do not change the result."""
        return _load_shared(read_file(self.document))

    def _written(self) -> ClusterState:
        state = ClusterState.load(read_document(self.document))
        volume_files.follow(self.volumes, state)
        guest_files.follow(state, self.pve / "nodes")
        return state

    def history(self) -> list[Moment]:
        """All changes of nodes, votes and quorum, oldest first."""
        return history.read(self._log)

    @property
    def _log(self) -> Path:
        return self.directory / "cluster.log"

    @contextmanager
    def edit(self) -> Iterator[ClusterState]:
        """Change the state. Others see all changes at the end of the block, or none if it raises.

        Locks out other processes, so the block must not await.
        """
        with exclusive(self.document):
            written = self._written()
            state = ClusterState.load(json.loads(written.dump()))
            ha.settle(state, true_time())
            if observer := observer_of(self.directory):
                observer.before_edit(state)
            yield state
            state.ring += 4 if _voters(state) != _voters(written) else 0
            stopped = {guest.vmid for guest in state.guests if guest.status == "stopped"}
            state.halted = [vmid for vmid in state.halted if vmid in stopped]
            contents.realize(state)
            space.note_declared(written, state)
            served_data.follow(state)
            volume_files.update(self.volumes, state)
            self._write_files(state)
            infrastructure_guests.write_files(self.directory, state)
            _move_guests(self.pve / "nodes", written, state)
            log_migrations(written, state)
            now = true_time()
            history.record(self._log, history.moment_of(written, now), history.moment_of(state, now))
            replace_file(self.document, state.dump(), 0o600)
            if observer:
                observer.after_edit(state, CAUSE.get())

    def add_cluster_node(
        self,
        name: str,
        ip: str,
        *,
        root_password: str = "secret",
        online: bool = True,
        root: Path | None = None,
    ) -> Path:
        """Add an existing node. Returns its root directory, in which `pvecm` is installed.

        `root` is an existing root directory; by default one is created in the cluster's directory. This does
        not start its API and SSH, see `machine.member`.
        """
        from deploy.lab.cluster.node import certificates, ssh_keys

        root = (root or self.directory / "members" / name).resolve()
        certificates.issue_leaf(self.pve, name, ip)
        with self.edit() as state:
            taken = {node.nodeid for node in state.nodes.values()}
            state.nodes[name] = ClusterNode(
                nodeid=0 if state.name is None else max(taken, default=0) + 1,
                links={"0": ip},
                online=online,
                seen=True,
                root=str(root),
                root_password=root_password,
            )
            state.config_version += bool(taken)
            state.expected_votes = state.configured_votes
        install_pve_tools(
            root,
            cluster_dir=self.directory,
            hostname=name,
            ip=ip,
            root_password=root_password,
            joined=True,
        )
        host_keys = ssh_keys.make_host_keys(root / "etc/ssh", f"root@{name}")
        self.authorize(ssh_keys.make_root_key(root / "root/.ssh", f"root@{name}"))
        home = root / "root/.ssh/authorized_keys"
        home.unlink(missing_ok=True)
        home.symlink_to(root / "etc/pve/priv/authorized_keys")
        own = self.pve / "nodes" / name
        replace_file(own / "ssh_known_hosts", f"{name} {host_keys['rsa']}\n".encode())
        replace_file(own / "lrm_status", b'{"mode":"active","results":{},"state":"wait_for_agent_lock"}')
        replace_file(own / "host.fw", b"[OPTIONS]\n\nenable: 1\n")
        with self.edit():
            pass  # its addresses depend on its position in the cluster
        return root

    def renew_certificate(self, name: str, *, days: float) -> None:
        """Renew the certificate of `name` for this number of days. Its fingerprint changes."""
        from deploy.lab.cluster.node import certificates

        with self.edit() as state:
            certificates.issue_leaf(self.pve, name, management_address(state.nodes[name]), days=days)
            state.nodes[name].cert_changed_at = true_time()

    def authorize(self, line: str) -> None:
        """Authorize a public key for root on every node."""
        file = self.pve / "priv" / "authorized_keys"
        with exclusive(self.document):
            replace_file(file, f"{file.read_text()}{line}\n".encode(), 0o600)

    def repair_configuration(self, name: str) -> None:
        """Copy corosync.conf to a node that missed a change of nodes, like an operator."""
        root = self.machine_root(name)
        assert root is not None
        replace_file(root / "etc/corosync/corosync.conf", (self.pve / "corosync.conf").read_bytes())

    def fingerprint(self, node: str) -> str:
        """The fingerprint of the node's current certificate. Raises FileNotFoundError if it has none."""
        return served_certificate.served_fingerprint(self.pve, node)

    def authorized_keys(self) -> list[str]:
        """The authorized keys for root on all nodes."""
        return (self.pve / "priv" / "authorized_keys").read_text().splitlines()

    def machine_root(self, node: str) -> Path | None:
        root = self.read().nodes[node].root
        return Path(root) if root else None

    def _write_files(self, state: ClusterState) -> None:
        if state.name is not None:
            content = corosync_conf(state).encode()
            replace_file(self.pve / "corosync.conf", content)
            replace_file(self.pve / ".members", _node_list(state).encode())
            for name, node in state.nodes.items():
                if node.root is not None:
                    machine = Machine(Path(node.root))
                    if node.online:
                        machine.replicate(content)
                        _show_watchdog(machine, active=name in history.watched_nodes(state))
                    _show_quorum(machine, quorate=node.online and state.quorate)
        for name, node in state.nodes.items():
            directory = self.pve / "nodes" / name
            directory.mkdir(exist_ok=True)
            # Marks the certificate as that of this fault. Others are from a test or an earlier installation.
            marker = directory / ".simulated-acme"
            if (name in state.faults.peer_other_cert) == marker.exists():
                continue
            node.cert_changed_at = true_time()
            if marker.exists():
                for file in (marker, directory / "pveproxy-ssl.pem", directory / "pveproxy-ssl.key"):
                    file.unlink(missing_ok=True)
            else:
                from deploy.lab.cluster.node import certificates

                certificates.issue_foreign_leaf(self.pve, name, management_address(node))
                os.close(os.open(marker, os.O_CREAT | os.O_WRONLY))


@lru_cache(maxsize=1)
def _load_shared(document: bytes) -> ClusterState:
    return ClusterState.load(json.loads(document))


def _node_list(state: ClusterState) -> str:
    """Return the `nodelist` of /etc/pve/.members, as a node with quorum sees it."""
    rows = ",\n".join(
        f'  "{name}": {{ "id": {node.nodeid}, "online": {int(node.online)} }}'
        for name, node in state.nodes.items()
    )
    return f'{{\n"nodelist": {{\n{rows}\n  }}\n}}\n'


def _voters(state: ClusterState) -> set[str]:
    return {name for name, node in state.nodes.items() if node.online}


def _show_watchdog(machine: Machine, *, active: bool) -> None:
    marker = machine.path("/run/watchdog-mux.active")
    if active:
        marker.mkdir(parents=True, exist_ok=True)
    elif marker.exists():
        marker.rmdir()


def _show_quorum(machine: Machine, *, quorate: bool) -> None:
    if machine.sees_cluster:
        local = machine.pve / "local"
        if not quorate:
            local.unlink(missing_ok=True)
        elif not local.is_symlink():
            local.symlink_to(Path("nodes") / machine.read().hostname)


def _move_guests(nodes: Path, before: ClusterState, after: ClusterState) -> None:
    """Write and delete configuration files, so that each is in the directory of its guest's node.

    If that directory was deleted, the guest is lost, as in reality.
    """
    was, is_now = ({guest_files.path_of(guest): guest for guest in state.guests} for state in (before, after))
    left = {was[file].vmid: nodes / file for file in was.keys() - is_now.keys()}
    for file in is_now.keys() - was.keys():
        guest = is_now[file]
        if guest.node in after.nodes:
            (nodes / file).parent.mkdir(parents=True, exist_ok=True)
            # A migration renames the file, so a reader never finds the guest on no node.
            if guest.vmid in left and left[guest.vmid].exists():
                left[guest.vmid].rename(nodes / file)
            guest_files.save(nodes, guest)
    for file in is_now.keys() & was.keys():
        if guest_files.text_of(is_now[file]) != guest_files.text_of(was[file]) and (nodes / file).exists():
            guest_files.save(nodes, is_now[file])
    for path in left.values():
        path.unlink(missing_ok=True)
