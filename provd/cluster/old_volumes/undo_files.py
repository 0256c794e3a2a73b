"""Keeps the undo of each paused replication job in /etc/pve too.

A removed job leaves no trace in the cluster. With these files, it also comes back if provd loses its
database, or starts from a replica or backup of it.
"""

import json
import logging
import re
from collections.abc import Awaitable, Callable, Iterable
from importlib.resources import files

from attrs import define, evolve, field, frozen
from cattrs import BaseValidationError

from provd.cluster.old_volumes import records
from provd.domain.errors import ClusterFailed, Invalid
from provd.domain.recovery.paused_replication import PausedJob, PausedReplication
from provd.domain.text.input_parser import new_parser
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.ssh.shell import shell
from provd.store.cluster import paused_replication
from provd.store.database import Db, Store
from provd.store.json_columns import to_json
from provd.system.ssh.ssh_client import Completed

log = logging.getLogger("provd.cluster")

_SCRIPT = files(__package__).joinpath("undo_files.sh").read_text()
_PARSER = new_parser(strict=False, stored=True)
LIST_COMMAND = shell(_SCRIPT, "list")


@frozen
class UndoFile:
    """The content of one file."""

    paused: PausedReplication
    """The record of the guest, with only this job."""
    hosts: tuple[str, ...]
    """The names of the hosts that list it as an unfinished step."""

    @property
    def jobs(self) -> tuple[PausedJob, ...]:
        return (*self.paused.jobs, *self.paused.copying)

    @property
    def job_id(self) -> str:
        return self.jobs[0].id


def save_command(undos: Iterable[UndoFile], removed: Iterable[str]) -> tuple[str, bytes]:
    """Return the command and its input that write these files, and remove those of the `removed` jobs."""
    lines = "".join(f"{undo.job_id} {to_json(undo)}\n" for undo in undos)
    return shell(_SCRIPT, "save", *sorted(removed)), lines.encode()


def parse_undos(output: str) -> list[UndoFile]:
    """Parse the output of `LIST_COMMAND`."""
    return [undo for line in output.splitlines() if (undo := _parse_undo(line))]


def _parse_undo(line: str) -> UndoFile | None:
    """Parse the content of a file. If provd has not written it, log that and return None."""
    try:
        undo = _PARSER.structure(json.loads(line), UndoFile)
    except ValueError, Invalid, BaseValidationError:
        undo = None
    if undo and len(undo.jobs) == 1 and re.fullmatch(rf"{undo.paused.vmid}-[0-9]+", undo.job_id):
        return undo
    log.warning("ignoring a damaged file in /etc/pve/priv/provd-paused-replication")
    return None


@define(eq=False)
class UndoFiles:
    """Reads and writes the files. It only removes those that this provd has written or adopted."""

    store: Store
    _known: dict[int, dict[str, UndoFile]] = field(init=False, factory=dict)
    """What the files have, by guest and job."""
    _foreign: set[str] = field(init=False, factory=set)
    """The jobs whose files are about another guest with the same ID. The next start may adopt them."""
    are_adopted: bool = field(init=False, default=False)

    async def read(self, admin: ClusterAdmin) -> list[UndoFile]:
        """Return the content of all files. Raises `ClusterFailed`."""
        return parse_undos((await admin.run(LIST_COMMAND)).stdout)

    def is_known(self, undo: UndoFile) -> bool:
        return undo.job_id in self._known.get(undo.paused.vmid, {})

    def remember(self, undo: UndoFile) -> None:
        """Note that the database has adopted this file, so that it goes with its job's record."""
        self._known.setdefault(undo.paused.vmid, {})[undo.job_id] = undo

    def leave_alone(self, undo: UndoFile) -> None:
        self._foreign.add(undo.job_id)

    def possibly_back(self, found: Iterable[UndoFile]) -> dict[int, set[str]]:
        """Return, by guest, the IDs of the removed jobs that may have been put back since.

        provd deletes the file of a job after it has put the job back. So if the database still has a job as
        removed, but the file is gone, the database can be an old copy. The caller has to ask the cluster.
        """
        with_file = {undo.job_id for undo in found}.union(*self._known.values())
        return {
            vmid: job_ids
            for vmid, paused in self.store.read(paused_replication.by_guest).items()
            if (job_ids := {job.id for job in paused.jobs if job.is_removed} - with_file)
        }

    def outdated_guests(self) -> list[int]:
        """Return the guests whose files differ from the database."""
        guests = {*self._known, *self.store.read(paused_replication.by_guest)}
        return [vmid for vmid in sorted(guests) if self._wanted(vmid) != self._known.get(vmid, {})]

    async def update(self, vmid: int, run: Callable[[str, bytes], Awaitable[Completed]]) -> None:
        """Make the files of a guest agree with the database. Raises `ClusterFailed` and `SshFailed`."""
        wanted = self._wanted(vmid)
        known = self._known.setdefault(vmid, {})
        if wanted == known:
            return
        # A command that fails may have written them, so they have to be removed in the end.
        for job_id, undo in wanted.items():
            known.setdefault(job_id, evolve(undo, paused=undo.paused.without_jobs()))
        done = await run(*save_command(wanted.values(), known.keys() - wanted.keys()))
        if done.exit_status != 0:
            raise ClusterFailed(f"cannot note its paused jobs in /etc/pve: {one_line(done.stderr.strip())}")
        self._known[vmid] = wanted

    def _wanted(self, vmid: int) -> dict[str, UndoFile]:
        """Return what the files of a guest should have, by job."""

        def read(db: Db) -> dict[str, UndoFile]:
            if (paused := paused_replication.by_guest(db).get(vmid)) is None:
                return {}
            listed = (host.hostname for host in records.listed_on(db, vmid))
            hosts = tuple(sorted({*listed, *paused.unlisted_hosts}))
            empty = paused.without_jobs()
            # `is_gone` only matters where there is no file, so it needs no further write.
            undos = [UndoFile(empty.with_job(evolve(job, is_gone=False)), hosts) for job in paused.jobs]
            undos += [UndoFile(empty.with_job_back(job), hosts) for job in paused.copying]
            return {undo.job_id: undo for undo in undos if undo.job_id not in self._foreign}

        return self.store.read(read)
