"""What a rebuild of a member would affect: guests, HA services, storage."""

from collections.abc import Collection, Sequence

from provd.domain.checks import Check, blocked, impossible, ok, unknown, warning
from provd.domain.cluster.cluster import Guest, Survey
from provd.domain.cluster.placement import Way, plan
from provd.preflight.facts import Facts, listed

MOVE_FIRST = "Select “Move its guests to other members first” (`--drain`)."


def guests(facts: Facts) -> Check | None:
    if (survey := _of_member(facts)) is None:
        return None
    if survey.guests is None:
        return facts.unreadable("guests", f"provd could not read the guests of {facts.name}.", "guests")
    here = facts.guests
    if not here:
        return ok(
            "guests", f"{facts.name} has no guests.", f"{_count(len(survey.guests), 'guest')} in the cluster"
        )
    evidence = listed([_described(guest) for guest in here], 20)
    if not facts.drains:
        running = sum(guest.status == "running" for guest in here)
        can = facts.credentials.ssh_key and _failover_nodes(facts, survey)
        return blocked(
            "guests",
            f"{_count(len(here), 'guest')} would be lost with the local disks, {running} of them running: "
            f"{listed([_described(guest) for guest in here])}.",
            evidence,
            MOVE_FIRST if can else "Migrate or back them up first. Disks on shared storage are kept.",
        )
    members = _failover_nodes(facts, survey)
    if not members:
        return blocked(
            "guests",
            f"No other member can take the guests of {facts.name}.",
            evidence,
            "Start another member, or end its HA maintenance.",
        )
    if isinstance(facts.migrations, str):
        return unknown(
            "guests",
            f"provd could not ask {facts.name} whether its guests can move.",
            facts.migrations,
            f"Make sure that provd can log in to {facts.name} over SSH, then check again.",
        )
    outlook = plan(facts.migrations, members, by_ha=_moved_by_ha(survey))
    places = [f"{_described(one.guest)} {one.way}{one.target and ' to '}{one.target}" for one in outlook]
    evidence = listed(places, 20)

    def those(way: Way) -> str:
        found = [one for one in outlook if one.way is way]
        return "; ".join(f"{_described(one.guest)}, because {one.reason}" for one in found)

    if stay := those(Way.STAYS):
        return blocked(
            "guests",
            f"These guests cannot move to another member: {stay}.",
            evidence,
            "Change that, or move them yourself. Then check again.",
        )
    restart = those(Way.RESTARTS)
    if restart and not facts.restart_guests:
        return blocked(
            "guests",
            f"These guests must restart to move to another member: {restart}.",
            evidence,
            "Select “Guests that cannot migrate live may restart” (`--restart-guests`): provd shuts them "
            "down cleanly, moves them and starts them. Or move them yourself first.",
        )
    sentence = f"provd first migrates {_count(len(here), 'guest')} to other members, and back afterwards."
    also = f" These restart each time: {restart}." if restart else ""
    for one in outlook:
        if one.missing:
            also += f" {_described(one.guest)} cannot start while on {one.target}, which lacks {one.missing}."
    return warning("guests", sentence + also, evidence)


def own_guest(facts: Facts) -> Check | None:
    """provd does not erase itself, whatever the operator forces."""
    if not facts.own_guest:
        return None
    moving = guests(facts)
    if facts.drains and moving is not None and not moving.blocks:
        return warning("provd", f"{facts.own_guest}. It moves to another member first.")
    return impossible("provd", f"{facts.own_guest}.", advice=MOVE_FIRST)


def ha(facts: Facts) -> Check | None:
    if (survey := _of_member(facts)) is None:
        return None
    if survey.ha_services is None:
        return facts.unreadable("ha", f"provd could not read the HA services of {facts.name}.", "ha_services")
    here = [service for service in survey.ha_services if facts.is_this_host(service.node)]
    if not here and facts.drain and not facts.credentials.ssh_key:
        return warning(
            "ha",
            f"{facts.name} has no HA services. Without an SSH key, provd cannot put it into HA maintenance.",
        )
    if not here:
        return ok(
            "ha",
            f"{facts.name} has no HA services.",
            f"{_count(len(survey.ha_services), 'HA service')} in the cluster",
        )
    evidence = listed([str(service) for service in here], 20)
    staying = [str(service) for service in here if service.stays]
    stay = f"HA maintenance only moves started services. These stay: {listed(staying)}." if staying else ""
    if len(staying) == len(here):
        return warning("ha", stay, evidence, "To keep their guests, migrate them manually first.")
    count = _count(len(here) - len(staying), "HA service")
    if not facts.drain:
        return blocked(
            "ha",
            f"{facts.name} runs {count}. HA would treat them as failed and restart them on other members.",
            evidence,
            MOVE_FIRST,
        )
    if facts.member is not None and not facts.member.online:
        return blocked(
            "ha", f"{facts.name} has {count} and is offline, so HA cannot move anything.", evidence
        )
    if not facts.credentials.ssh_key:
        return blocked(
            "ha",
            f"{facts.name} runs {count}, and provd needs an SSH key to put it into HA maintenance.",
            evidence,
            f"Set credentials.cluster_ssh_key_file, or run `ha-manager crm-command node-maintenance enable "
            f"{facts.name}` on a member and check again after they have moved.",
        )
    shelters = _failover_nodes(facts, survey)
    if not shelters:
        return blocked(
            "ha",
            f"{facts.name} runs {count}, but no other member can take over: all are offline, in maintenance "
            "or being rebuilt.",
            evidence,
            "Start another member, or end its HA maintenance.",
        )
    moving = {service.sid for service in here if not service.stays}
    for rule in survey.ha_rules or ():
        if (bound := moving & set(rule.binds)) and not set(rule.nodes) & set(shelters):
            return impossible(
                "ha",
                f"The HA rule {rule.id} binds {listed(sorted(bound))} to {facts.name}, so HA cannot move it.",
                evidence,
                f"Add another node to the rule {rule.id}, or stop the service first.",
            )
    sentence = (
        f"provd first puts {facts.name} into HA maintenance, which moves {count} to other members. {stay}"
    )
    return warning("ha", sentence.rstrip(), evidence)


def maintenance(facts: Facts) -> Check | None:
    if (survey := _of_member(facts)) is None:
        return None
    if survey.ha_maintenance is None:
        return facts.unreadable(
            "maintenance", "provd could not read which members are in HA maintenance.", "ha_maintenance"
        )
    if any(facts.is_this_host(node) for node in survey.ha_maintenance):
        if facts.credentials.ssh_key:
            return warning(
                "maintenance", f"{facts.name} is in HA maintenance. provd ends it after the rebuild."
            )
        return warning(
            "maintenance",
            f"{facts.name} is in HA maintenance, and will still be after the rebuild.",
            advice=f"Afterwards, run `ha-manager crm-command node-maintenance disable {facts.name}` on a "
            "member.",
        )
    others = listed(sorted(survey.ha_maintenance)) or "none"
    return ok("maintenance", f"{facts.name} is not in HA maintenance.", f"in maintenance: {others}")


def backups(facts: Facts) -> Check | None:
    count = facts.backups if facts.contents else facts.listed_backups
    if count is None:  # The check `system` says why.
        return None
    if isinstance(count, str):
        advice = "Check again in a minute, or set credentials.cluster_ssh_key_file."
        return unknown("backups", f"provd could not list the backups on {facts.name}.", count, advice)
    if not count:
        return ok("backups", "No backup of a guest is on the system disk.")
    return blocked(
        "backups",
        f"{_count(count, 'backup')} in /var/lib/vz/dump would be erased.",
        advice="Copy what you need to another storage, and delete the rest.",
    )


def storage(facts: Facts) -> Check | None:
    if (survey := _of_member(facts)) is None:
        return None
    if survey.storages is None:
        return facts.unreadable("storage", "provd could not read the storage configuration.", "storages")
    pinned = [f"{one.id} ({one.kind})" for one in survey.storages if any(map(facts.is_this_host, one.nodes))]
    evidence = f"{len(survey.storages)} storages in the cluster"
    if not pinned:
        return ok("storage", f"No storage is restricted to {facts.name}.", evidence)
    return warning(
        "storage",
        f"Storage {listed(pinned)} is restricted to nodes that include {facts.name}. It works again "
        "after the rebuild if it is on a disk that is kept.",
        evidence,
    )


def rules(facts: Facts) -> Check | None:
    if (survey := _of_member(facts)) is None:
        return None
    if survey.ha_rules is None:
        return facts.unreadable("rules", "provd could not read the HA rules.", "ha_rules")
    naming = [f"{one.kind} {one.id}" for one in survey.ha_rules if any(map(facts.is_this_host, one.nodes))]
    evidence = f"rules and groups in the cluster: {len(survey.ha_rules)}"
    if not naming:
        return ok("rules", f"No HA rule names {facts.name}.", evidence)
    sentence = f"These HA rules name {facts.name} and will apply again after the rebuild: {listed(naming)}."
    return warning("rules", sentence, evidence)


def _of_member(facts: Facts) -> Survey | None:
    """The survey, if the host is a member."""
    return facts.survey if isinstance(facts.survey, Survey) and facts.member is not None else None


def _moved_by_ha(survey: Survey) -> Collection[int]:
    return {int(one.sid.partition(":")[2]) for one in survey.ha_services or () if not one.stays}


def _failover_nodes(facts: Facts, survey: Survey) -> Sequence[str]:
    """Members that services can move to."""
    closed = {name.lower() for name in (survey.ha_maintenance or frozenset()) | facts.away}
    nodes = facts.rest.nodes if facts.rest is not None else ()
    return [node.name for node in nodes if node.online and node.name.lower() not in closed]


def _described(guest: Guest) -> str:
    state = "template" if guest.template else guest.status
    return f"{guest.vmid} {guest.name} ({state})" if guest.name else f"{guest.vmid} ({state})"


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"
