"""Whether guests anywhere in the cluster depend on a storage that goes away with the node."""

from collections.abc import Mapping, Sequence

from attrs import evolve, field, frozen

from provd.cluster.drain.placement import MigrationMode
from provd.cluster.drain.plan import GuestPlan, loses_nothing, plan_guests
from provd.cluster.ok_to_stop.data_locations import Dependency, Places, Use
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer
from provd.domain.guests.infrastructure_guests import NAME_THE_SERVER
from provd.domain.text.wording import capitalized, listed

NAME = "storage"


@frozen
class ProvidedStorage:
    """A storage or directory that the node or one of its guests provides to others."""

    title: str
    place: Dependency
    uses: list[Use] = field(factory=list)
    has_backups: bool = False


def provided(places: Places) -> Sequence[ProvidedStorage]:
    """Return the storages and directories that the node or its guests provide, each with its uses.

    It includes those whose server provd cannot tell from the node and its guests.
    """
    facts = places.facts
    found = dict[tuple[str, Dependency], ProvidedStorage]()
    for storage in places.storages.values():
        place = places.of_server(storage, facts.name)
        if place != Dependency() and not storage.disabled:
            title = f"the storage {storage.id}"
            found[title, place] = ProvidedStorage(title, place, has_backups="backup" in storage.content)
    survey = facts.node_survey
    for guest in survey.guests or () if survey is not None else ():
        for use in places.uses(guest):
            # The check `guests` has the devices and directories of the node's own guests.
            is_own = use.place.on_node and facts.is_this_host(guest.node)
            if use.place != Dependency() and not (is_own and not (use.stays_behind and use.storage)):
                title = f"the storage {use.storage}" if use.storage else f"{use.name} of {guest.node}"
                found.setdefault((title, use.place), ProvidedStorage(title, use.place)).uses.append(use)
    return list(found.values())


def storage(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check whether any guest in the cluster depends on a storage that goes away with the node."""
    if (survey := facts.node_survey) is None or stop_request.discarded is None:
        return None
    if survey.storages is None:
        return facts.unreadable(NAME, "provd could not read the storage configuration.", "storages")
    places = Places(stop_request, facts)
    plan = plan_guests(stop_request, facts)
    every = provided(places)
    stopping = {guest.vmid for guest in plan.stopping} | {
        guest.vmid for guest in facts.guests if stop_request.discards(guest.vmid)
    }
    gone = [
        share
        for share in every
        if share.place.on_node or (share.place.guest and share.place.guest.vmid in stopping)
    ]
    if problems := [check for share in gone if (check := _problem(places, plan, share)) is not None]:
        return _merged(problems)
    if unread := _unread(facts):
        message = f"provd could not read which guests depend on the storage of {facts.name}."
        return unknown(NAME, message, unread, "Run `provd cluster check`, and check again.")
    if doubts := [check for share in every if (check := _unknown_type(places, plan, share)) is not None]:
        return _merged(doubts)
    notes = [_note(places, plan, share) for share in gone]
    has_stopping = any(guest.status != "stopped" for guest in facts.guests if guest.vmid in stopping)
    if has_stopping or facts.view is None:
        notes += [_doubt(facts, share) for share in every if share.place.unknown_server]
    pinned = [
        f"{pool.id} ({pool.kind})" for pool in survey.storages if any(map(facts.is_this_host, pool.nodes))
    ]
    if pinned and stop_request.purpose is Purpose.REBUILD:
        notes.append(
            f"Storage {listed(pinned)} is restricted to nodes that include {facts.name}. It works again "
            "after the rebuild if it is on a disk that is kept."
        )
    evidence = f"{len(survey.storages)} storages in the cluster"
    if notes:
        return warning(NAME, " ".join(dict.fromkeys(notes)), evidence)
    return ok(NAME, f"No guest on another node depends on the storage of {facts.name}.", evidence)


def shares(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check that erasing the node loses no backup storage that it or a guest serves. None if so.

    It is a check of its own, because whoever discards a guest has not discarded any backups.
    """
    if facts.node_survey is None or not stop_request.erases or stop_request.discarded is None:
        return None
    places = Places(stop_request, facts)
    plan = plan_guests(stop_request, facts)
    lost = [share for share in provided(places) if share.has_backups and _is_lost(places, plan, share.place)]
    message = " ".join(f"{_outcome(places, plan, share)} It is a storage for backups." for share in lost)
    return blocked("shares", message, advice="Copy them, and disable the storage.") if lost else None


def _problem(places: Places, plan: GuestPlan, share: ProvidedStorage) -> Check | None:
    """Return a failing check if guests use a storage that goes away, or if that is unknown.

    Otherwise None.
    """
    facts = places.facts
    is_lost = _is_lost(places, plan, share.place)
    outcome = _outcome(places, plan, share)
    at_risk = [use.guest for use in share.uses if use.is_open or (is_lost and use.is_data)]
    safe = [*plan.shut_down, *(plan.via_backup if share.place.on_node or not is_lost else ())]
    at_risk = [guest for guest in at_risk if guest not in safe]
    if users := tuple(
        dict.fromkeys(guest for guest in at_risk if not places.stop_request.discards(guest.vmid))
    ):
        advice = "Move their data to another storage" + ("." if is_lost else ", or shut them down.")
        return evolve(
            blocked(NAME, f"{outcome} These guests use it: {_placed(users)}.", advice=advice), guests=users
        )
    if facts.configs is None and facts.node_survey is not None and facts.node_survey.guests:
        advice = "Run `provd cluster connect`, or make sure that no guest uses it."
        return unknown(
            NAME, f"{outcome} provd needs its SSH key to list the guests that use it.", advice=advice
        )
    return None


def _unknown_type(places: Places, plan: GuestPlan, share: ProvidedStorage) -> Check | None:
    """Return a blocking check if a guest that stops may serve running guests through a type that provd does
    not know. Otherwise None.
    """
    running = {guest.vmid: guest for guest in plan.stopping if guest.status != "stopped"}
    uses = [use for use in share.uses if use.is_open and use.storage in places.storages]
    if not share.place.unknown_server or not uses:
        return None
    storage = places.storages[uses[0].storage]
    below = places.storages.get(storage.base, storage)
    users = [use.guest for use in uses if use.guest.vmid not in running]
    # A guest cannot serve its own disks.
    suspects = places.infrastructure_guests.may_serve(
        storage.id, running.keys() - {use.guest.vmid for use in uses}
    )
    if not (below.hides_server and users and suspects):
        return None
    labels = listed([running[vmid].label for vmid in sorted(suspects)])
    return unknown(
        NAME,
        f"provd does not know the type {below.kind}, so it cannot tell whether {share.title} stops with "
        f"{labels}. These guests use it: {_placed(users)}.",
        advice=NAME_THE_SERVER.format(storage=storage.id),
    )


def _is_lost(places: Places, plan: GuestPlan, place: Dependency) -> bool:
    """Whether the data in this place is lost for good.

    That of a file server in a guest is lost with the guest.
    """
    if place.guest is None:
        return places.is_lost(place)
    if place.guest in plan.via_backup:
        return False
    moves = any(
        move.guest.vmid == place.guest.vmid and move.way is not MigrationMode.STAYS for move in plan.moves
    )
    is_removed = places.stop_request.purpose is Purpose.REMOVAL
    return places.stop_request.leaves and not moves and (is_removed or not loses_nothing(places, place.guest))


def _outcome(places: Places, plan: GuestPlan, share: ProvidedStorage) -> str:
    """Return a sentence that says where a storage is, and what becomes of it when the node stops."""
    name = places.facts.name
    server = share.place.guest
    where = f"is served by {server.label}, which stops with {name}" if server else f"is on {name}"
    if not _is_lost(places, plan, share.place):
        effect = "so it is not available meanwhile" if server else f"so it is not shared while {name} is away"
    else:
        effect = (
            "and its data may be erased" if places.stop_request.erases else "and leaves the cluster with it"
        )
    return f"{capitalized(share.title)} {where}, {effect}."


def _note(places: Places, plan: GuestPlan, share: ProvidedStorage) -> str:
    """Return a warning that says what becomes of a storage, and which guests cannot start without it."""
    users = [
        use.guest for use in share.uses if use.is_data and not places.stop_request.discards(use.guest.vmid)
    ]
    waiting = f" These guests cannot start without it: {_placed(users)}." if users else ""
    return _outcome(places, plan, share) + waiting


def _doubt(facts: StopFacts, share: ProvidedStorage) -> str:
    """Return the sentence that provd cannot tell whether a storage's server is the node or its guest."""
    suspect = f"a guest of {facts.name}" if facts.view is not None else facts.name
    return (
        f"provd cannot tell whether {share.place.unknown_server}, which serves {share.title}, is {suspect}."
    )


def _unread(facts: StopFacts) -> str:
    """Return why the guests' configurations or the nodes' reports could not be read, or an empty string."""
    reasons: Mapping[str, object] = {"the configurations of the guests": facts.configs, **facts.views}
    return "; ".join(f"{what}: {reason}" for what, reason in reasons.items() if isinstance(reason, NoAnswer))


def _placed(guests: Sequence[Guest]) -> str:
    """Return one phrase that names each guest with its node."""
    return listed(list(dict.fromkeys(f"{guest.described} on {guest.node}" for guest in guests)), 20)


def _merged(checks: Sequence[Check]) -> Check:
    """Merge the messages, advice and guests of checks into the first. A report has one of each name."""
    return evolve(
        checks[0],
        message=" ".join(dict.fromkeys(check.message for check in checks)),
        advice=" ".join(dict.fromkeys(check.advice for check in checks)),
        guests=tuple(dict.fromkeys(guest for check in checks for guest in check.guests)),
    )
