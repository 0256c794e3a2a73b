"""Explains and reports that a node serves another certificate than the known one."""

from collections.abc import Iterable
from datetime import datetime, timedelta

from attrs import field, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import ClusterFailed
from provd.domain.lifecycle import ANSWERED
from provd.proxmox.access import ClusterAccess
from provd.proxmox.api.client import ApiClient, CertificateChanged
from provd.proxmox.known_nodes import ApiEndpoint, KnownNodes
from provd.store import hosts
from provd.store.database import Db, Store, now
from provd.store.host_changes import AppState

AFTER_JOIN = (
    "That has replaced its certificate, and provd's token and key. Run `provd cluster disconnect --force`, "
    "and connect that cluster"
)
"""The advice for a standalone node that its owner has joined to a cluster."""

WARN_AGAIN = timedelta(days=1)

RELOADS_FOR = timedelta(minutes=1)
"""How long after a join some workers of pveproxy may still serve the certificate from before it. 5 s were
measured."""


@frozen(eq=False)
class CertificateChanges:
    """Explains an unexpected API certificate of a node, and reports it in the activity log."""

    _access: ClusterAccess
    _known: KnownNodes
    _store: Store
    _app_state: AppState
    _warned: dict[tuple[str, str], datetime] = field(init=False, factory=dict)
    """When provd last warned about a certificate at an address."""
    _joined: dict[str, datetime] = field(init=False, factory=dict)
    """When the node at an address joined."""

    def has_joined(self, address: str) -> None:
        """Do not warn if the new node at `address` still serves its former certificate."""
        self._joined[address] = now()

    def explain(self, candidate: ApiEndpoint, exc: CertificateChanged) -> ClusterFailed:
        """Return the error for a node's unexpected certificate, with advice for the configured node."""
        if not candidate.configured:
            return exc
        if self._access.created is None:
            return _outdated(str(candidate), exc)
        joined = "" if self._access.cluster_name else f"Has it joined a cluster instead? {AFTER_JOIN}. "
        return ClusterFailed(
            f"{exc}. If Proxmox VE was installed there again, stay connected and replace that node. {joined}"
            "If only the certificate is new and no other node confirms it, disconnect and connect the "
            "cluster again"
        )

    async def warn(
        self, changed: Iterable[tuple[ApiEndpoint, CertificateChanged]], served_by: ApiClient
    ) -> None:
        """Write changed certificates to the activity log, each once per day.

        `served_by` is the node that answered.
        """
        confirmed = {(node.address, node.fingerprint) for node in self._known.remembered()}
        for candidate, exc in changed:
            key = (candidate.address, exc.actual)
            if candidate.configured and key in confirmed and self._access.created is not None:
                continue  # `KnownNodes` has stored it
            joined = self._joined.get(candidate.address)
            is_new = joined is not None and now() - joined < RELOADS_FOR
            if key not in confirmed and (is_new or candidate.address in self._store.read(being_installed)):
                continue
            if now() - self._warned.get(key, datetime.min.replace(tzinfo=now().tzinfo)) < WARN_AGAIN:
                continue
            self._warned[key] = now()
            if candidate.configured and key in confirmed:
                message = (
                    f"{candidate} has a new certificate, which the cluster confirms. provd now "
                    f"accepts {exc.actual}"
                )
            else:
                reason = self.explain(candidate, exc)
                message = f"{reason}; using {served_by.node_name} instead"
            await self._app_state.note(
                NewActivity(
                    event=Event.CLUSTER_CERTIFICATE_CHANGED,
                    message=message,
                    level=Level.INFO if candidate.configured and key in confirmed else Level.WARNING,
                )
            )


def _outdated(node: str, exc: CertificateChanged) -> ClusterFailed:
    """Return the error that tells the operator to update `proxmox.join_fingerprint`."""
    return ClusterFailed(
        f"the certificate of {node} does not match proxmox.join_fingerprint: expected {exc.expected}, but "
        f"it has {exc.actual}. If it was renewed, compare it with the output of `pvenode cert info` on that "
        "node, then update proxmox.join_fingerprint"
    )


def being_installed(db: Db) -> set[str]:
    """Return the addresses of the hosts that are being installed.

    Such a system has a certificate of its own until it has joined.
    """
    installed = [host for host in hosts.everyone(db) if host.state in ANSWERED]
    static = (host.options.address.cidr.ip for host in installed if host.options.address is not None)
    return {str(address) for address in (*static, *(host.ip for host in installed)) if address is not None}
