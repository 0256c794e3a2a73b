"""Whether all guests and HA services of the node can go, or can stay without harm."""

from collections.abc import Callable, Collection, Sequence

from attrs import evolve

from provd.cluster.drain.placement import MigrationMode, Placement
from provd.cluster.drain.plan import GuestPlan, plan_guests
from provd.cluster.ok_to_stop.data_locations import Places
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.domain.checks import Check, blocked, impossible, ok, unknown, waiting, warning
from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.operations import Guests
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.channels import use_option
from provd.domain.text.wording import counted, listed
from provd.proxmox.read.cluster.fencing import Fencing

_MIGRATE = use_option("--migrate-guests", '"drain": true', "Migrate them away and back")
_NO_MIGRATION = use_option("--no-migrate-guests", '"drain": false')
_RESTART = use_option(
    "--restart-guests", '"restart_guests": true', "Guests that cannot migrate live may restart"
)
_SHUT_DOWN = use_option(
    "--shut-down-guests", '"shut_down_guests": true', "Guests that cannot migrate at all may be shut down"
)
USE_BACKUPS = use_option(
    "--back-up-guests", '"back_up_guests": true', "Guests that cannot migrate go through a backup"
)
MOVE_FIRST = f"To keep the guests, {_MIGRATE}."
MOVE_BY_HAND = "Migrate them to other nodes first, or run `provd cluster connect` so that provd can."
ALLOW_RESTART = (
    f"To allow that, {_RESTART}: provd shuts them down cleanly, migrates them and starts them. "
    "Or migrate them yourself first."
)
SHUT_DOWN = f"To turn them off meanwhile, {_SHUT_DOWN}. provd starts them again."
BACK_UP = (
    f"To keep those that cannot migrate, {USE_BACKUPS}: provd shuts them down, backs up what is erased, "
    "and brings them back. A rollout cannot, so rebuild this node by itself."
)
NO_TARGET = "Start another node, or end its HA maintenance. Replace a node that is dead."
UNTIE = (
    "A guest that only needs a PCI or USB device can migrate once it is off. To let the others migrate, "
    "remove the cause as in `provd manual guests`, and check again."
)


def guests(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check whether all guests of the node can migrate, or can stay without harm.

    A check that blocks names the guests that an override discards. The others still move.
    """
    survey = facts.node_survey
    if isinstance(facts.survey, NoAnswer) or (survey is not None and survey.guests is None):
        return _unread(stop_request, facts)
    if survey is None or survey.guests is None:
        return None
    if not facts.guests:
        return ok(
            "guests", f"{facts.name} has no guests.", f"{counted(survey.guests, 'guest')} in the cluster"
        )
    plan = plan_guests(stop_request, facts)
    check = _not_moved(stop_request, facts, plan.left) if plan.left else _moved(stop_request, facts, plan)
    if check is not None and check.blocks and not stop_request.leaves:
        can_choose = stop_request.purpose is Purpose.RESTART and not stop_request.shuts_down and check.guests
        if can_choose and any(move.way is MigrationMode.STAYS for move in plan.moves):
            return evolve(check, advice=f"{SHUT_DOWN} {check.advice}".rstrip())
        more = SHUT_DOWN if can_choose else "A guest that you shut down can stay."
        return evolve(check, advice=f"{check.advice} {more}".lstrip())
    if (
        check
        and check.blocks
        and stop_request.final_backup_plan is None
        and not stop_request.is_due
        and immovable(stop_request, facts)
    ):
        return evolve(check, advice=f"{BACK_UP} {check.advice}".rstrip())
    return check


def immovable(stop_request: StopRequest, facts: StopFacts) -> Sequence[Guest]:
    """Return the guests that cannot migrate, and so only survive a rebuild through a final backup."""
    if stop_request.purpose is not Purpose.REBUILD or (stop_request.guests is Guests.STAY and facts.targets):
        return ()
    moving = Guests.chosen(move=stop_request.guests is not Guests.STAY, restart=True)
    return plan_guests(
        evolve(stop_request, guests=moving, final_backup_plan=FinalBackupPlan()), facts
    ).via_backup


def shut_down_guests(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check which guests are shut down for the reboot. It always passes, and is None without any."""
    if not (down := plan_guests(stop_request, facts).shut_down):
        return None
    names = listed([guest.label for guest in down], 20)
    return ok(
        "shut down", f"These guests cannot migrate, so they are off while {facts.name} reboots: {names}."
    )


def stopped_guests(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check which stopped guests stay on the node. None without any.

    It warns if their CD images, or symbolic links to their data, may be erased.
    """
    if not (staying := plan_guests(stop_request, facts).staying):
        return None
    safe = ", and none of their disks is erased" if stop_request.erases else ""
    message = f"These stopped guests stay{safe}: {listed([str(guest.vmid) for guest in staying], 20)}."
    places = Places(stop_request, facts)
    uses = [use for guest in staying for use in places.uses(guest)] if stop_request.erases else []
    images = [f"{use.name} of {use.guest.vmid}" for use in uses if use.storage and places.is_lost(use.place)]
    links = [f"{use.name} of {use.guest.vmid}" for use in uses if use.is_linked and use.place.is_kept]
    if images:
        message += f" Their CD images are erased: {listed(images, 20)}."
    if links:
        message += f" These are behind symbolic links, which may be erased: {listed(links, 20)}."
    if images or links:
        return warning("stopped guests", message, advice="The guests only start again once those are back.")
    return ok("stopped guests", message)


def _unread(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Return the unknown check for guests that could not be read.

    None if all guests are discarded anyway, or if provd has never seen the host in the unreadable cluster.
    """
    is_unread = isinstance(facts.survey, NoAnswer)
    if stop_request.discarded is None or (is_unread and facts.last_guests is None):
        return None
    message = f"provd could not read the guests of {facts.name}."
    if is_unread:
        check = unknown("guests", message, "no guest is migrated", "Run `provd cluster check`.")
    else:
        check = facts.unreadable("guests", message, "guests")
    check = with_last_guests(check, facts.last_guests or ())
    is_wanted = check.guests and stop_request.guests is not Guests.STAY
    return (
        _unplanned(stop_request, check)
        if facts.moves_guests(stop_request) or (is_unread and is_wanted)
        else check
    )


def _unplanned(stop_request: StopRequest, check: Check) -> Check:
    """Make a check final whose guests may be able to migrate after all. No override may discard those."""
    can_discard = stop_request.purpose is Purpose.REBUILD and not stop_request.is_move
    give_up = (
        f" To discard its guests instead, rebuild it by itself, and {_NO_MIGRATION}." if can_discard else ""
    )
    return evolve(check, final=True, guests=(), advice=f"{check.advice}{give_up}".lstrip())


def with_last_guests(check: Check, last: Sequence[Guest]) -> Check:
    """Add the guests that were last seen on the node to a check that could not read them.

    Whoever overrides the check discards them.
    """
    known = (
        f" These guests were last seen on it: {listed([guest.label for guest in last], 20)}." if last else ""
    )
    return evolve(check, message=check.message + known, guests=tuple(last))


def _not_moved(stop_request: StopRequest, facts: StopFacts, left: Sequence[Guest]) -> Check:
    """Return the blocking check for guests that would be left on the node, with the reason and advice."""
    name = facts.name
    names = listed([guest.described for guest in left])
    evidence = listed([guest.described for guest in left], 20)
    if facts.is_only_node:
        message = f"{name} is the only node, so its guests cannot migrate: {names}."
        check = blocked("guests", message, evidence)
    elif facts.moves_guests(stop_request) and not facts.targets:
        check = blocked("guests", f"No other node can take the guests of {name}.", evidence, NO_TARGET)
    elif facts.moves_guests(stop_request):
        advice = f"Make sure that provd can log in to {name} over SSH, then check again."
        message = f"provd could not ask {name} whether its guests can migrate."
        return _unplanned(stop_request, unknown("guests", message, str(facts.migrations), advice))
    elif stop_request.purpose is Purpose.REBUILD and not facts.is_online:
        advice = f"Start it, so that they can migrate. If it is dead, replace it instead. {MAY_STAY_OFF}."
        message = f"{name} is offline, and a rebuild would erase the local disks of its guests: {names}."
        check = blocked("guests", message, evidence, advice)
    elif stop_request.purpose is Purpose.REBUILD and not stop_request.is_due:
        count = counted(left, "guest")
        running = sum(guest.status == "running" for guest in left)
        advice = MOVE_FIRST if facts.credentials.ssh_key else MOVE_BY_HAND
        check = blocked(
            "guests",
            f"{count} would stop, and lose what is on the erased disks, {running} of them running: {names}.",
            "" if evidence == names else evidence,
            advice if facts.targets else NO_TARGET,
        )
    elif not facts.is_online:
        advice = f"Start it, so that its guests can migrate. {MAY_STAY_OFF}."
        if stop_request.purpose is Purpose.REMOVAL:
            advice += " Or remove it without erasing its disks."
        check = blocked("guests", f"{name} is offline and has guests: {names}.", evidence, advice)
    else:
        state = "is in maintenance, but has" if facts.in_maintenance else "has"
        advice = "Migrate them to other nodes." if facts.credentials.ssh_key else MOVE_BY_HAND
        check = blocked("guests", f"{name} {state} guests: {names}.", evidence, advice)
    return evolve(check, guests=tuple(left))


def _moved(stop_request: StopRequest, facts: StopFacts, plan: GuestPlan) -> Check | None:
    """Return the check for the planned migrations, or None if no guest moves.

    It blocks if a guest cannot migrate, or would have to restart without permission.
    """
    places = [
        f"{move.guest.described} {move.way}{move.target and ' to '}{move.target}" for move in plan.moves
    ]
    evidence = listed(places, 20)
    stuck = [move for move in plan.moves if move.way is MigrationMode.STAYS]
    restarting = [move for move in plan.moves if move.way is MigrationMode.RESTARTS]
    unallowed = [] if stop_request.guests is Guests.RESTART else restarting
    if stuck or unallowed:
        messages = []
        advice = []
        if stuck:
            messages.append(f"These guests cannot migrate to another node: {_reasons(stuck)}.")
            advice.append(
                UNTIE if stop_request.leaves else "To let them migrate, remove the cause, and check again."
            )
        if unallowed:
            messages.append(f"These guests must restart to migrate to another node: {_reasons(unallowed)}.")
            advice.append(
                "Shut them down first." if stop_request.purpose is Purpose.REMOVAL else ALLOW_RESTART
            )
        check = blocked("guests", " ".join(messages), evidence, " ".join(advice))
        if stop_request.purpose is Purpose.REBUILD and not stop_request.is_due:
            if unallowed:  # Consent loses nothing, so no override is offered in its place.
                return evolve(check, final=True)
            if _may_fit_unread_target(facts, stuck):
                return _unplanned(stop_request, check)
        return evolve(check, guests=tuple(move.guest for move in (*stuck, *unallowed)))
    moving = [*(move.guest for move in plan.moves), *plan.busy]
    if not moving:
        return None
    back = "" if stop_request.purpose is Purpose.REMOVAL else ", and back afterwards"
    message = f"provd first migrates {counted(moving, 'guest')} to other nodes{back}."
    if restarting:
        message += f" These restart each time: {_reasons(restarting)}."
    if plan.busy:
        busy = listed([guest.label for guest in plan.busy])
        message += (
            f" These are locked by a task, so provd only checks afterwards that they can migrate: {busy}."
        )
    for move in plan.moves:
        if move.missing:
            message += (
                f" {move.guest.described} cannot start while on {move.target}, which lacks {move.missing}."
            )
    if any(move.missing for move in plan.moves):
        return warning("guests", message, evidence, "To avoid that, migrate them yourself first.")
    if plan.busy:
        return warning("guests", message, evidence)
    return evolve(_ok_or_warning(stop_request)("guests", message, evidence), routine=True)


def _may_fit_unread_target(facts: StopFacts, stuck: Collection[Placement]) -> bool:
    """Whether one of these guests only lacks a target, while provd could not ask a node that is online."""
    found = facts.migrations
    if isinstance(found, NoAnswer):
        return False
    vmids = {move.guest.vmid for move in stuck}
    is_free = any(move.guest.vmid in vmids and not move.obstacle for move in found.each)
    return is_free and any(isinstance(found.capacities.get(target), NoAnswer) for target in facts.targets)


def _ok_or_warning(stop_request: StopRequest) -> Callable[[str, str, str], Check]:
    """Return the constructor for a check which says that guests move: `ok` for a reboot, or else `warning`.

    Whoever asks for a reboot expects that the node's guests move.
    """
    return ok if stop_request.purpose is Purpose.RESTART else warning


def _reasons(placements: Collection[Placement]) -> str:
    """Return one text that names each guest with the reason why it stays or restarts."""
    return "; ".join(f"{move.guest.described}, because {move.reason}" for move in placements)


def ha(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check whether HA can migrate the node's services to other nodes. None if there is nothing to report."""
    name = facts.name
    if (survey := facts.node_survey) is None or stop_request.discarded is None:
        return None
    if survey.ha_services is None:
        return facts.unreadable("ha", f"provd could not read the HA services of {name}.", "ha_services")
    here = [
        service
        for service in survey.ha_services
        if facts.is_this_host(service.node) and not stop_request.discards(service.vmid)
    ]
    shuts_guests_down = stop_request.shuts_down or stop_request.final_backup_plan
    if shuts_guests_down and not stop_request.is_due:  # provd takes these from HA first.
        plan = plan_guests(stop_request, facts)
        down = {guest.vmid for guest in (*plan.shut_down, *plan.via_backup)}
        here = [service for service in here if service.vmid not in down]
    moving = [service for service in here if not service.stays]
    evidence = listed([str(service) for service in here], 20)
    count = counted(moving, "HA service")
    staying = listed([str(service) for service in here if service.stays])
    stay = staying and f"HA maintenance only migrates started services. These stay: {staying}."
    if not moving:
        if stop_request.purpose is not Purpose.REBUILD:
            return None
        if here:
            advice = "" if facts.is_only_node else "To keep their guests, migrate them manually first."
            return warning("ha", stay, evidence, advice)
        everywhere = counted(survey.ha_services, "HA service")
        return ok("ha", f"{name} has no HA services.", f"{everywhere} in the cluster")
    if stop_request.is_due:
        return waiting("ha", f"{name} still has {count}: {evidence}.", advice="Migrate them to other nodes.")
    if facts.is_only_node:
        advice = SHUT_DOWN if stop_request.purpose is Purpose.RESTART else "Shut their guests down first."
        message = f"{name} runs {count}, and is the only node."
        return blocked("ha", message, evidence, "" if stop_request.leaves else advice)
    if facts.fencing is Fencing.DISARMED:
        message = f"{name} runs {count}, but HA is disarmed, so it migrates nothing."
        return impossible("ha", message, evidence, "Run `ha-manager crm-command arm-ha`.")
    if stop_request.guests is Guests.STAY:
        message = f"{name} runs {count}. HA would treat them as failed and restart them on other nodes."
        advice = MOVE_FIRST if stop_request.purpose is Purpose.REBUILD else "Migrate them to other nodes."
        return blocked("ha", message, evidence, advice)
    if not facts.is_online:
        return blocked("ha", f"{name} has {count} and is offline, so HA cannot migrate anything.", evidence)
    if not facts.credentials.ssh_key:
        return blocked(
            "ha",
            f"{name} runs {count}, and provd needs an SSH key to put it into HA maintenance.",
            evidence,
            f"Run `provd cluster connect`, or run `ha-manager crm-command node-maintenance enable "
            f"{name}` on a node and check again after they have migrated.",
        )
    if not facts.targets:
        message = "no other node can take over: all are offline, in maintenance or being rebuilt"
        return blocked("ha", f"{name} runs {count}, but {message}.", evidence, NO_TARGET)
    for rule in survey.ha_rules or ():
        bound = sorted({service.sid for service in moving} & set(rule.binds))
        if bound and not any(map(rule.allows, facts.targets)):
            return impossible(
                "ha",
                f"The HA rule {rule.id} binds {listed(bound)} to {name}, so HA cannot migrate it.",
                evidence,
                f"Allow another node in the rule {rule.id}, or stop the service first.",
            )
    message = f"provd first puts {name} into HA maintenance, which migrates {count} to other nodes. {stay}"
    return evolve(_ok_or_warning(stop_request)("ha", message.rstrip(), evidence), routine=not stay)
