"""Whether guests anywhere in the cluster depend on a storage that goes away with the node."""

from collections.abc import Mapping, Sequence

from attrs import evolve, field, frozen

from provd.cluster.drain.placement import Way
from provd.cluster.drain.plan import GuestPlan, loses_nothing, plan_guests
from provd.cluster.ok_to_stop.data_locations import Place, Places, Use
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.cluster.cluster import Guest
from provd.domain.text.wording import capitalized, listed

NAME = "storage"


@frozen
class Provided:
    """A storage or directory that the node or one of its guests provides to others."""

    title: str
    place: Place
    uses: list[Use] = field(factory=list)
    has_backups: bool = False


def provided(places: Places) -> Sequence[Provided]:
    """Also those whose server provd cannot tell from the node and its guests."""
    facts, found = places.facts, dict[tuple[str, Place], Provided]()
    for storage in places.storages.values():
        place = places.of_server(storage, facts.name)
        if place != Place() and not storage.disabled:
            title = f"the storage {storage.id}"
            found[title, place] = Provided(title, place, has_backups="backup" in storage.content)
    survey = facts.node_survey
    for guest in survey.guests or () if survey is not None else ():
        for use in places.uses(guest):
            # The check `guests` has the devices and directories of the node's own guests.
            is_own = use.place.on_node and facts.is_this_host(guest.node)
            if use.place != Place() and not (is_own and not (use.stays_behind and use.storage)):
                title = f"the storage {use.storage}" if use.storage else f"{use.name} of {guest.node}"
                found.setdefault((title, use.place), Provided(title, use.place)).uses.append(use)
    return list(found.values())


def storage(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    if (survey := facts.node_survey) is None or stop_request.given_up is None:
        return None
    if survey.storages is None:
        return facts.unreadable(NAME, "provd could not read the storage configuration.", "storages")
    places, plan = Places(stop_request, facts), plan_guests(stop_request, facts)
    every = provided(places)
    stopping = {one.vmid for one in plan.stopping} | {
        one.vmid for one in facts.guests if stop_request.gives_up(one.vmid)
    }
    gone = [
        one for one in every if one.place.on_node or (one.place.guest and one.place.guest.vmid in stopping)
    ]
    if problems := [check for one in gone if (check := _problem(places, plan, one)) is not None]:
        return _joined(problems)
    if unread := _unread(facts):
        message = f"provd could not read which guests depend on the storage of {facts.name}."
        return unknown(NAME, message, unread, "Run `provd cluster check`, and check again.")
    notes = [_note(places, plan, one) for one in gone]
    has_stopping = any(one.status != "stopped" for one in facts.guests if one.vmid in stopping)
    if has_stopping or facts.view is None:
        notes += [_doubt(facts, one) for one in every if one.place.unknown_server]
    pinned = [f"{one.id} ({one.kind})" for one in survey.storages if any(map(facts.is_this_host, one.nodes))]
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
    """It is a check of its own, because whoever gives up a guest has not given up any backups."""
    if facts.node_survey is None or not stop_request.erases or stop_request.given_up is None:
        return None
    places, plan = Places(stop_request, facts), plan_guests(stop_request, facts)
    lost = [one for one in provided(places) if one.has_backups and _is_lost(places, plan, one.place)]
    message = " ".join(f"{_fate(places, plan, one)} It is a storage for backups." for one in lost)
    return blocked("shares", message, advice="Copy them, and disable the storage.") if lost else None


def _problem(places: Places, plan: GuestPlan, one: Provided) -> Check | None:
    facts, is_lost = places.facts, _is_lost(places, plan, one.place)
    fate = _fate(places, plan, one)
    at_risk = [use.guest for use in one.uses if use.is_open or (is_lost and use.is_data)]
    safe = [*plan.shut_down, *(plan.sitting_out if one.place.on_node or not is_lost else ())]
    at_risk = [guest for guest in at_risk if guest not in safe]
    if users := tuple(dict.fromkeys(it for it in at_risk if not places.stop_request.gives_up(it.vmid))):
        advice = "Move their data to another storage" + ("." if is_lost else ", or shut them down.")
        return evolve(
            blocked(NAME, f"{fate} These guests use it: {_placed(users)}.", advice=advice), guests=users
        )
    if facts.configs is None and facts.node_survey is not None and facts.node_survey.guests:
        advice = "Run `provd cluster connect`, or make sure that no guest uses it."
        return unknown(NAME, f"{fate} provd needs its SSH key to list the guests that use it.", advice=advice)
    return None


def _is_lost(places: Places, plan: GuestPlan, place: Place) -> bool:
    """The data of a file server in a guest is lost with that guest."""
    if place.guest is None:
        return places.is_lost(place)
    if place.guest in plan.sitting_out:
        return False
    moves = any(one.guest.vmid == place.guest.vmid and one.way is not Way.STAYS for one in plan.moves)
    is_removed = places.stop_request.purpose is Purpose.REMOVAL
    return places.stop_request.leaves and not moves and (is_removed or not loses_nothing(places, place.guest))


def _fate(places: Places, plan: GuestPlan, one: Provided) -> str:
    name, server = places.facts.name, one.place.guest
    where = f"is served by guest {server.label}, which stops with {name}" if server else f"is on {name}"
    if not _is_lost(places, plan, one.place):
        effect = "so it is not available meanwhile" if server else f"so it is not shared while {name} is away"
    else:
        effect = (
            "and its data may be erased" if places.stop_request.erases else "and leaves the cluster with it"
        )
    return f"{capitalized(one.title)} {where}, {effect}."


def _note(places: Places, plan: GuestPlan, one: Provided) -> str:
    users = [
        use.guest for use in one.uses if use.is_data and not places.stop_request.gives_up(use.guest.vmid)
    ]
    waiting = f" These guests cannot start without it: {_placed(users)}." if users else ""
    return _fate(places, plan, one) + waiting


def _doubt(facts: StopFacts, one: Provided) -> str:
    suspect = f"a guest of {facts.name}" if facts.view is not None else facts.name
    return f"provd cannot tell whether {one.place.unknown_server}, which serves {one.title}, is {suspect}."


def _unread(facts: StopFacts) -> str:
    reasons: Mapping[str, object] = {"the configurations of the guests": facts.configs, **facts.views}
    return "; ".join(f"{what}: {reason}" for what, reason in reasons.items() if isinstance(reason, str))


def _placed(guests: Sequence[Guest]) -> str:
    return listed(list(dict.fromkeys(f"{one.described} on {one.node}" for one in guests)), 20)


def _joined(checks: Sequence[Check]) -> Check:
    """The report has one check of each name."""
    return evolve(
        checks[0],
        message=" ".join(dict.fromkeys(one.message for one in checks)),
        advice=" ".join(dict.fromkeys(one.advice for one in checks)),
        guests=tuple(dict.fromkeys(guest for one in checks for guest in one.guests)),
    )
