"""For each cause of a missing copy: what is wrong, and the step in Proxmox VE that corrects it."""

import shlex
from collections.abc import Iterator, Sequence

from attrs import frozen

from provd.domain.cluster.cluster import program_of
from provd.domain.recovery.forecast.result import Cause, GapReason, GuestForecast, VolumeForecast
from provd.domain.text.wording import listed

MOST_NAMED = 8
_JOBS = "Under Datacenter > Backup in Proxmox VE"


@frozen
class Command:
    node: str
    """The node on which to run it, as root."""
    line: str


@frozen
class Remedy:
    message: str
    advice: str
    commands: tuple[Command, ...] = ()


@frozen
class Exposed:
    """A guest's volume that would lack a recent copy if a node died."""

    node: str
    """The node whose failure is assumed."""
    guest: GuestForecast
    volume: VolumeForecast


def step_for(cause: Cause, exposed: Sequence[Exposed]) -> Remedy:
    """Return the message, advice and shell commands that fix this cause for the exposed volumes."""
    guests = sorted({item.guest.vmid: item.guest for item in exposed}.values(), key=lambda guest: guest.vmid)
    names = listed([guest.label for guest in guests], MOST_NAMED)
    nodes = sorted({item.node for item in exposed})
    given_volumes = (f"{item.volume.key} of {item.guest.label} ({item.volume.name})" for item in exposed)
    volumes = listed(list(dict.fromkeys(given_volumes)), MOST_NAMED)
    subject = cause.subject
    lack = f"There is no recent and complete backup of {names}"
    job = f"/cluster/backup/{subject}"
    run = tuple(_back_up(guests, cause.storage))

    def pvesh(*arguments: str) -> tuple[Command, ...]:
        """Return a `pvesh` command for the first guest's node, then the commands that back the guests up."""
        return (Command(guests[0].node, shlex.join(["pvesh", *arguments])), *run)

    match cause.reason:
        case GapReason.NO_JOB | GapReason.STORAGE_DIES:
            vmids = ",".join(str(guest.vmid) for guest in guests)
            new_job = (
                f"add a job that saves {names} to {cause.storage}, and press “Run now”. "
                "Without a retention in the job or the storage, its backups pile up."
            )
            existing = (
                f"add {names} to the job {cause.job}, which saves to {cause.storage}, and press “Run now”. "
                "If you run the commands below instead, they add another job. Give that one a retention."
            )
            return Remedy(
                _storage_dies_message(subject, names, nodes)
                if subject
                else f"{lack}, and provd found no job for that.",
                f"{_JOBS}, {existing if cause.job else new_job}",
                pvesh(
                    "create",
                    "/cluster/backup",
                    "--vmid",
                    vmids,
                    "--storage",
                    cause.storage,
                    "--schedule",
                    "02:00",
                    "--compress",
                    "zstd",
                ),
            )
        case GapReason.NO_STORAGE if cause.job:
            return Remedy(
                f"{lack}.",
                f"{_JOBS}, add {names} to the job {cause.job}, and press “Run now”. That covers the death of "
                "the system disk. For the loss of the machine, you need a backup storage on another machine.",
            )
        case GapReason.NO_STORAGE:
            return Remedy(
                _storage_dies_message(subject, names, nodes) if subject else f"{lack} on another machine.",
                "Under Datacenter > Storage in Proxmox VE, add a NAS or a Proxmox Backup Server on another "
                "machine. Then add a backup job for it, and press “Run now”.",
            )
        case GapReason.STORAGE_DISABLED:
            return Remedy(
                f"provd cannot look for backups of {names} on {subject}, because that storage is disabled.",
                "Start its server, enable it under Datacenter > Storage in Proxmox VE, and check again. "
                "If it is off most of the time or gone, add a job for a storage that is always on.",
            )
        case GapReason.HOLDS_BACKUPS:
            return Remedy(
                f"Backups leave out {volumes}, which seems to hold {subject}.",
                "If it only has backups, also save those guests to another machine, and mark it as "
                f"expendable. Otherwise take {names} out of each job for {subject} before you add that data "
                "to a backup, or that job saves it into itself until it is full.",
            )
        case GapReason.JOB_DISABLED:
            return Remedy(
                f"{lack}, because the backup job {subject} is disabled.",
                f"{_JOBS}, enable that job, and press “Run now”.",
                pvesh("set", job, "--enabled", "1"),
            )
        case GapReason.JOB_ELSEWHERE:
            return Remedy(
                f"{lack}, because the backup job {subject} only runs on another node.",
                f"{_JOBS}, let that job run on all nodes, and press “Run now”.",
                pvesh("set", job, "--delete", "node"),
            )
        case GapReason.JOB_WITHOUT_RESULT:
            return Remedy(
                f"{lack}, although the backup job {subject} should make one.",
                f"{_JOBS}, press “Run now” for that job. If it fails, its log says why. "
                "It has to run at least weekly.",
                run,
            )
        case GapReason.SHARED_ID:
            return Remedy(
                f"{lack}. The newest backups with such an ID on {subject} are of another guest.",
                f"{shared_id_advice(subject)} Then back the guests up.",
                run,
            )
        case GapReason.TOO_LARGE:
            return Remedy(
                f"There is no recent backup of {volumes}, and one may not fit on the storage {subject}.",
                "A full storage fails the backups of all its guests. Compare the used space with the free "
                "space in `pvesm status`, and only back such a volume up to a storage that has the room. "
                "If you save it in another way, leave “Backup” unticked, and mark it as expendable.",
            )
        case GapReason.EXCLUDED:
            locked = listed([guest.label for guest in guests if _refuses_edits(guest)], MOST_NAMED)
            first = f"Turn “Protection” off meanwhile, under Options of {locked}. " if locked else ""
            return Remedy(
                f"Backups leave out {volumes}.",
                "In Proxmox VE, edit each such volume under Hardware or Resources, and tick “Backup”. "
                f"A running container needs a restart for that. {first}Then back the guest up.",
                (*(command for guest in guests for command in _include(guest, exposed)), *run),
            )
        case GapReason.MISSING if cause.is_final:
            return Remedy(
                f"Lost already, without a backup: {volumes}.",
                "If you have no backup elsewhere, remove the guest or the volume in Proxmox VE. "
                "To keep its configuration, mark it as expendable.",
            )
        case GapReason.MISSING:
            return Remedy(
                f"No backup can be made of a volume that is missing already: {volumes}.",
                f"`provd host guests {guests[0].node.lower()}` shows what provd can bring back. Otherwise "
                "restore a backup under a new ID in Proxmox VE, or mark the volume as expendable.",
            )
        case GapReason.UNUSED:
            return Remedy(
                f"No backup has a disk that is not attached: {volumes}.",
                "If you need its data, attach it under Hardware or Resources in Proxmox VE, tick “Backup”, "
                "and back the guest up. Otherwise mark it as expendable.",
            )
        case GapReason.OUTSIDE:
            return Remedy(
                f"The backups of Proxmox VE do not have {volumes}.",
                "Move that data into a volume with “Backup” ticked, as in `provd manual forecast`. "
                "If you save it in another way, mark it as expendable.",
            )
        case GapReason.PATHS:
            paths = listed(sorted({item.volume.name for item in exposed}), MOST_NAMED)
            homes = sorted({guest.node for guest in guests})
            where = f"the backup job {subject}" if subject else f"/etc/vzdump.conf of {listed(homes)}"
            edits = (
                Command(home, "sed -i '/^[[:space:]]*exclude-path:/s/^/#/' /etc/vzdump.conf")
                for home in homes
            )
            return Remedy(
                f"The backups of {names} leave out {paths}, because {where} says so.",
                "Remove `exclude-path` there, and back the guests up. If you can do without those files, "
                "mark them as expendable.",
                pvesh("set", job, "--delete", "exclude-path") if subject else (*edits, *run),
            )
        case GapReason.UNSEEN:
            return Remedy(
                f"provd could not read {subject}, so {names} may have data that is in no backup.",
                "Make sure that provd can log in to the nodes: `provd cluster check`. Then check again.",
            )
        case GapReason.REPLICATION if cause.is_disabled:
            return Remedy(
                f"The replication job {subject} of {names} is disabled.",
                "Its replica can have data that the guest lacks, and the next run overwrites it. Save what "
                "you need from it. Then enable the job under Replication of that guest in Proxmox VE.",
            )
        case GapReason.REPLICATION:
            return Remedy(
                f"The replication job {subject} has not copied {names} lately.",
                "Under Replication of that guest in Proxmox VE, press “Schedule now”. "
                "If it fails, its log says why.",
                (Command(guests[0].node, shlex.join(["pvesr", "schedule-now", subject])),),
            )
        case GapReason.CLOCK:
            return Remedy(
                f"The backup or replica of {names} has a date in the future, so it may be old.",
                "Compare `date` on the nodes and on provd's machine, and correct the wrong clock. If a "
                "backup keeps such a date, make a new one, and then move the other one off the storage.",
            )
        case GapReason.UNREAD:
            return Remedy(
                f"provd could not read {subject}, so it cannot tell what would be left of {names}.",
                "Make its server answer, and mount that share on the node. Then check again."
                if subject.startswith("/")
                else "Make it answer: `pvesm status` on a node shows each storage. Then check again.",
            )


def shared_id_advice(storages: str) -> str:
    """Return the advice for backup storages on which another cluster may use the same guest IDs."""
    return (
        f"If another cluster saves a guest with the same ID to {storages}, give each cluster its own "
        "namespace or directory there. Otherwise the retention of one deletes the backups of the other."
    )


def _storage_dies_message(storage: str, names: str, nodes: Sequence[str]) -> str:
    node = "their node" if nodes[1:] else nodes[0]
    return f"The backups of {names} are on the storage {storage}, which cannot be read without {node}."


def _back_up(guests: Sequence[GuestForecast], storage: str) -> Iterator[Command]:
    """Yield one `vzdump` command per node that backs up its guests to `storage`, if one is given.

    The commands keep all older backups, which vzdump would delete by default.
    """
    for node in sorted({guest.node for guest in guests if storage}):
        vmids = [str(guest.vmid) for guest in guests if guest.node == node]
        options = ["--storage", storage, "--compress", "zstd", "--prune-backups", "keep-all=1"]
        yield Command(node, shlex.join(["vzdump", *vmids, *options]))


def _refuses_edits(guest: GuestForecast) -> bool:
    """Whether the guest is a protected container, whose volumes cannot be edited.

    The protection of a virtual machine only refuses to remove a disk.
    """
    return guest.kind == "lxc" and guest.is_protected


def _include(guest: GuestForecast, exposed: Sequence[Exposed]) -> Iterator[Command]:
    """Yield the commands that set `backup=1` on the guest's exposed volumes.

    They lift a container's protection meanwhile, and reboot it if it runs. Each command reads the volume
    itself, because that may have moved since the forecast.
    """
    program = program_of(guest.kind)
    vmid = guest.vmid
    if is_locked := _refuses_edits(guest):
        yield Command(guest.node, f"pct set {vmid} --protection 0")
    for key in sorted({item.volume.key for item in exposed if item.guest.vmid == vmid}):
        present = f"{program} config {vmid} | sed -n 's/,backup=[^,]*//; s/^{key}: //p'"
        yield Command(guest.node, f'{program} set {vmid} --{key} "$({present}),backup=1"')
    if is_locked:
        yield Command(guest.node, f"pct set {vmid} --protection 1")
    if guest.kind == "lxc" and guest.runs:
        yield Command(guest.node, f"pct reboot {vmid}")
