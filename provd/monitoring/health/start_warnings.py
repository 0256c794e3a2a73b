"""Says what replication would discard if an offline node were started, and how the owner can keep it."""

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import define, evolve, field, frozen

from provd.cluster.old_volumes.nodes import host_of
from provd.cluster.old_volumes.risky_jobs import FENCED, find_reversed_jobs, will_reverse
from provd.domain.cluster.cluster import ReplicationJob, Survey
from provd.domain.errors import ClusterFailed
from provd.domain.health import Contact, Reading
from provd.domain.recovery.paused_replication import WITHOUT_PROVD
from provd.domain.text.wording import listed
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.probe import ClusterObservation
from provd.store.database import Store
from provd.store.recovery import discarded_old_data

READ_SECONDS = 10.0
_MAY_BE_OFF = (Contact.OFFLINE, Contact.SILENT, Contact.UNKNOWN)


@frozen
class _Warning:
    text: str = ""
    vmids: Collection[int] = ()
    """The guests whose data a start of the node would discard."""


@define(eq=False)
class StartWarnings:
    """Keeps the warning of each offline node. The names of nodes are in lower case."""

    admin: ClusterAdmin
    store: Store
    _by_node: Mapping[str, _Warning] = field(init=False, factory=dict)
    """The warning by node.

    It is empty if the node's jobs are harmless, and missing if provd could not check them.
    """

    def of(self, node: str, contact: Contact, survey: Survey | None) -> str:
        """Return the warning against starting a node, or an empty text if it may be started."""
        if node in self._by_node or contact is not Contact.OFFLINE:
            return self._by_node.get(node, _Warning()).text
        if _has_no_job(node, survey):
            return ""
        return f"provd has not checked the replication to {node}. Do so before you start it. {WITHOUT_PROVD}"

    def is_accepted(self, node: str) -> bool:
        """Whether the owner has chosen to discard all the data that the node's warning is about."""
        vmids = self._by_node.get(node, _Warning()).vmids
        discarded = self.store.read_cached(discarded_old_data.everyone)
        return bool(vmids) and all((node, vmid) in discarded for vmid in vmids)

    async def update(self, readings: Mapping[str, Reading], survey: Survey | None) -> bool:
        """Check the replication jobs of the offline nodes, and return whether a warning has changed.

        A failure ends no warning.
        """
        before = self._by_node
        away = [node for node, reading in readings.items() if reading.contact in _MAY_BE_OFF]
        warnings = {node: warning for node, warning in before.items() if node in away and warning.text}
        offline = [node for node in away if readings[node].contact is Contact.OFFLINE]
        if all(_has_no_job(node, survey) for node in offline):
            warnings |= dict.fromkeys(offline, _Warning())
        else:
            with trio.move_on_after(READ_SECONDS), suppress(ClusterFailed):
                warnings |= await self._read(offline)
        self._by_node = warnings
        return warnings != before

    async def _read(self, offline: Collection[str]) -> dict[str, _Warning]:
        """Return the warning of each offline node that provd can judge. Raises `ClusterFailed`."""
        view = await ClusterObservation.read(self.admin, avoid=offline)
        if not view.is_quorate:  # HA then begins no recovery, and the node may bring the quorum back.
            view = evolve(view, services=[service for service in view.services if service.state in FENCED])
        warnings = {}
        for node in view.cluster.offline if view.cluster else ():
            with suppress(ClusterFailed):
                warnings[node.lower()] = await self._warning(view, node)
        return warnings

    async def _warning(self, view: ClusterObservation, node: str) -> _Warning:
        """Return what a start of the node would discard, with the way to keep it. Raises `ClusterFailed`."""
        turned = await find_reversed_jobs(self.admin, view, node)
        jobs = [*turned, *(job for job in view.jobs or () if job.source == node and will_reverse(view, job))]
        if not jobs:
            return _Warning()
        vmids = sorted({job.guest for job in jobs})
        labels = {guest.vmid: guest.label for guest in view.guests}
        guests = [labels.get(vmid, f"guest {vmid}") for vmid in vmids]
        if not view.is_quorate:
            return _Warning(_without_quorum(node, " or ".join(guests)), vmids)
        names = listed(guests)
        start = f"Starting {node}" if turned else f"Once HA has recovered its guests, starting {node}"
        advice = self._advice(node, turned)
        text = f"{start} discards what {names} wrote there after the last replication. {advice}"
        return _Warning(text, vmids)

    def _advice(self, node: str, jobs: Sequence[ReplicationJob]) -> str:
        if self.store.read(partial(host_of, node=node)) is None:
            return f"provd cannot keep that, because {node} is none of its hosts. {WITHOUT_PROVD}"
        connect = "" if self.admin.key is not None else "`provd cluster connect` and "
        discarded = self.store.read(discarded_old_data.everyone)
        option = " --keep-old-data" if any((node.lower(), job.guest) in discarded for job in jobs) else ""
        commands = f"{connect}`provd host rescue {node.lower()}{option}`"
        return f"To keep that, first run {commands}. Otherwise you can start it."


def _has_no_job(node: str, survey: Survey | None) -> bool:
    """Whether a survey has found no replication job from or to a node since that node went offline."""
    if survey is None or survey.cluster is None or survey.replication is None:
        return False
    saw_it_offline = node in map(str.lower, survey.cluster.offline)
    return saw_it_offline and not any(job.involves(node) for job in survey.replication)


def _without_quorum(node: str, guests: str) -> str:
    """Return the warning against starting a node while the cluster has no quorum.

    It lets the owner decide, because the quorum may need this very node.
    """
    return (
        f"Leave {node} off if {guests} ran there when {node} failed. Replication can overwrite its "
        f"newer data, and a rescue can only keep that with quorum. Otherwise you can start {node}."
    )
