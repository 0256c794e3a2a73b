"""Checks the removal of a host from the cluster, before an operator confirms it."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, Response

from provd.cluster.undo_advice import commands_by_hand
from provd.domain.checks import impossible
from provd.domain.cluster.config_backup import RETENTION
from provd.domain.disks.description import erasure
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Guests, Kind, UnfinishedStep
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.provisioning.preflight.choices import password_choice
from provd.provisioning.preflight.plan import OperationPlanView, check_views, plan_view
from provd.provisioning.remove.start import guests_of, losses_of
from provd.provisioning.wipe.disks import check_idle_and_unprotected, known_disks
from provd.status.waits import needs_password
from provd.store import operations, unfinished_steps
from provd.store.cluster import created_cluster, maintenance
from provd.store.guests import guest_orders
from provd.store.recovery import failback
from provd.web.host_os.config_backup import config_backups_view
from provd.web.hosts.host_views import check_password
from provd.web.http.endpoints import endpoint
from provd.web.plans import show_plan
from provd.web.provisioning.wipe import disk_view


@frozen(kw_only=True)
class RemovalCheckRequest:
    cluster_password: Secret | None = None
    wipe: bool = False
    """Its disks are to be erased too."""
    keep: bool = False
    """Check a removal from provd only, as with `cluster=keep`."""


class _Removal(TypedDict):
    hostname: str
    problem: str | None
    """Why it cannot be removed now."""
    member: bool
    """The cluster lists it."""
    moved_guests: Sequence[str]
    """They move to other nodes first."""
    lost_guests: Sequence[str]
    """They stay on a node that is offline."""
    labels: Mapping[str, str]
    """Each guest of these two lists as Proxmox VE names it."""
    remaining: Sequence[str]
    """The other nodes."""
    spare_votes: int | None
    """How many votes these can lose afterwards."""
    forgets: Sequence[str]
    """What provd deletes or no longer looks after, as sentences."""


class RemovalView(OperationPlanView, _Removal):
    pass


def blueprint(parts: Parts) -> Blueprint:
    """Return the API route that checks what removing a host would do."""
    routes = Blueprint("removal", __name__)

    @routes.post("/api/hosts/<id:host_id>/removal-check")
    @endpoint
    async def check_removal(host_id: HostId, body: RemovalCheckRequest) -> RemovalView | Response:
        """Check what removing a host would do. Changes nothing."""
        await check_password(parts, host_id, body.cluster_password)
        host = parts.app_state.host(host_id)
        name = host.hostname
        plan = await _check(parts, host, body)
        query = "cluster=keep" if body.keep else "cluster=remove" + (f"&wipe={name}" if body.wipe else "")
        return await show_plan(
            plan,
            f"Remove {name}?",
            "Remove from provd"
            if body.keep
            else "Remove and erase"
            if body.wipe
            else "Remove from the cluster",
            "removal",
            start=f"DELETE /api/hosts/{host_id}?{query}",
            typed=name if body.wipe else "",
            host_id=host_id,
            clustered=parts.proxmox.access.exists,
        )

    return routes


def removal_warnings(parts: Parts, host: Host, *, stays: bool = True) -> list[str]:
    """Return a sentence for each thing that provd deletes or stops tracking when the host is removed.

    They include the commands that undo provd's changes. `stays`: the node is not removed from its cluster.
    """
    saved = config_backups_view(parts, host)
    read = parts.store.read
    name = host.hostname
    sentences = []
    if host.protected:
        sentences.append(
            f"provd forgets that {name} is protected ({host.protected}). If you register or import it again, "
            f"run `provd host protect {name} REASON`."
        )
    if saved["snapshots"]:
        sentences.append(
            f"provd deletes its configuration backups after {RETENTION.days} days. A replacement needs them: "
            f"to get them back until then, register {name} again with the MAC address {host.mac}."
        )
    if saved["archives"]:
        sentences.append(
            f"Archives with your files stay until you delete them, and others for {RETENTION.days} days: see "
            f"`provd host files {name}`."
        )
    if read(lambda db: maintenance.is_on(db, host.id)):
        sentences.append(f"{name} is in maintenance. provd does not end that, and brings no guest back.")
    if steps := read(lambda db: unfinished_steps.of(db, host.id)):
        sentences.append(f"provd forgets its unfinished steps: {' '.join(map(_as_left, steps))}")
        commands = read(lambda db: list(commands_by_hand(db, host, stays=stays)))
        sentences += [f"{sentence}." for sentence in commands]
    if waiting := ", ".join(str(task.vmid) for task in read(lambda db: guest_orders.of(db, host.id))):
        sentences.append(f"provd forgets that these guests need attention: {waiting}.")
    if host.id in read(failback.hosts):
        sentences.append(
            "provd forgets its rescued guests, and no longer protects their old volumes on its disks."
        )
    return sentences


def _as_left(unfinished: UnfinishedStep) -> str:
    """Return the message of an unfinished step, without the promises that end with the removal."""
    if unfinished.step in (unfinished_steps.RETURN_OLD_SYSTEM, unfinished_steps.RELEASE_GUESTS):
        return "Its old system starts no guest, and provd no longer brings it back."
    if unfinished.step.startswith("options_"):
        return f"{unfinished.message} It lists this one on another host, if it has any."
    return unfinished.message


def _plan(
    parts: Parts,
    host: Host,
    request: RemovalCheckRequest,
    removal: _Removal,
    steps: Sequence[str] = (),
    losses: Sequence[str] = (),
) -> RemovalView:
    name = host.hostname
    problem = removal["problem"]
    disks = parts.store.read(lambda db: known_disks(db, host.id))
    plan = plan_view(
        check_views([impossible("host", problem)] if problem else []),
        f"Blocked: {name} cannot be removed now." if problem else f"{name} can be removed.",
        choices=password_choice(not request.keep and needs_password(parts, host)),
        changes={"Remove": [] if problem else list(_what_happens(removal, request))},
        losses={
            "Migrated": [removal["labels"][guest] for guest in removal["moved_guests"]],
            "Cannot migrate": [removal["labels"][guest] for guest in removal["lost_guests"]],
            "Forgotten": removal["forgets"],
        },
        steps=steps,
        effect=erasure(name, map(disk_view, disks)) if request.wipe else "",
        question=f"Remove {name} from {'provd' if request.keep else 'provd, the cluster and the inventory'}?",
        as_shown={"shown_losses": losses},
    )
    return {**plan, **removal}


def _what_happens(removal: _Removal, request: RemovalCheckRequest) -> Iterator[str]:
    name = removal["hostname"]
    if request.keep:
        yield f"provd forgets {name}, and keeps its log. Nothing changes on the machine or in the cluster."
    elif not removal["member"]:
        yield f"{name} is not in the cluster. provd removes it from the inventory, and forgets it."
    else:
        yield f"{name} leaves the cluster, and is switched off. Only a new installation brings it back."
    if removal["remaining"]:
        spare = removal["spare_votes"] or 0
        votes = "" if spare > 0 else ", and has no quorum" if spare else ", and has no vote to spare"
        yield f"The cluster keeps {', '.join(removal['remaining'])}{votes}."


async def _check(parts: Parts, host: Host, request: RemovalCheckRequest) -> RemovalView:
    """Return what removing a host would do to its guests, the quorum and provd's records.

    If it cannot be removed, `problem` says why.
    """
    view = _Removal(
        hostname=host.hostname,
        problem=None,
        member=False,
        moved_guests=[],
        lost_guests=[],
        labels={},
        remaining=[],
        spare_votes=None,
        forgets=removal_warnings(parts, host, stays=request.keep),
    )
    if request.keep:
        busy = parts.store.read(lambda db: operations.busy(db, host) or created_cluster.why_needed(db, host))
        is_member = await parts.provisioning.decommission_starter.is_node(host)
        return _plan(parts, host, request, {**view, "problem": busy, "member": is_member})
    try:
        check_idle_and_unprotected(host, parts.baremetal.protection)
        options, survey = await parts.provisioning.decommission_starter.check(
            host, request.cluster_password, wipe=request.wipe
        )
    except (Conflict, ClusterFailed) as exc:
        return _plan(parts, host, request, {**view, "problem": f"{str(exc).removesuffix('.')}."})
    steps = [row.title for row in parts.sequencer.plan(Kind.DECOMMISSION, host, options)]
    losses = losses_of(host, options, survey)
    departing = options.cluster_node
    if departing is None or survey is None or survey.cluster is None:
        return _plan(parts, host, request, view, steps, losses)
    labels = guests_of(options, survey)
    guests = list(labels)
    rest = survey.cluster.without_node(departing.name)
    moves = options.guests is not Guests.STAY
    view |= {
        "member": True,
        "moved_guests": guests if moves else [],
        "lost_guests": [] if moves else guests,
        "labels": labels,
        "remaining": sorted(node.name for node in rest.nodes),
        "spare_votes": rest.spare_votes(),
    }
    return _plan(parts, host, request, view, steps, losses)
