"""Keeps the slow answers of a rescue plan for the next plan, and for the operation that carries it out."""

from collections.abc import Mapping

import trio
from attrs import Factory, define, field, frozen

from provd.cluster.dead_node.power_check import SignsOfLife
from provd.domain.hosts import Host
from provd.proxmox.read.backups import BackupContent, ListedBackup
from provd.proxmox.read.guests import StorageDefinition

REMEMBERED_SECONDS = 900.0


@define
class CachedAnswers:
    """The cached answers about one dead host that take long to query again.

    Before each move, the operation still lists the backup, and probes for signs of life.
    """

    until: float
    opened: dict[ListedBackup, BackupContent] = Factory(dict)
    life: SignsOfLife | None = None
    storages: Mapping[str, StorageDefinition] = Factory(dict)
    """The storage definitions. Each plan reads them again, so only its operation uses these."""


@frozen(eq=False)
class RescueCache:
    _by_host: dict[str, CachedAnswers] = field(init=False, factory=dict)

    def of(self, host: Host) -> CachedAnswers:
        """Return the cached answers about a dead host. After `REMEMBERED_SECONDS`, they start empty again."""
        memory = self._by_host.get(host.hostname)
        if memory is None or memory.until < trio.current_time():
            memory = self._by_host[host.hostname] = CachedAnswers(trio.current_time() + REMEMBERED_SECONDS)
        return memory
