"""Turns what the plans would refuse into steps that the owner can take while the node still runs."""

from collections.abc import Iterator, Mapping

from provd.domain.checks import Check, Result
from provd.domain.guests.condition import MissingRoom
from provd.domain.guests.recovery_options import ADD_OTHER_NODES
from provd.domain.recovery.forecast.result import Effect, GuestForecast, Severity, Way
from provd.domain.recovery.paused_replication import MAY_STAY_OFF, PausedReplication
from provd.domain.recovery.rescue import PlannedGuest, RescuePlan
from provd.domain.text.wording import listed
from provd.provisioning.manual_install.sheet.offer import blocks_pxe_boot, usb_stick_advice
from provd.recovery.forecast.assume_dead import AssumedDeath
from provd.recovery.replace.checks import QUORUM, run_replacement_checks
from provd.recovery.replace.facts import ReplacementFacts
from provd.recovery.rescue.facts import RescueFacts
from provd.recovery.rescue.sources import reachable_sources

_PASSING = frozenset({"ha", "host", "provd"})
"""The checks that the forecast ignores.

The wait for HA and for another operation ends by itself, and provd's own guest is dead by then.
"""
_SHOWN_APART = frozenset({"guests", QUORUM})
_ANSWERED_THEN = frozenset({"disks", "protection"})
"""The checks that cannot be overridden, but only need the owner's confirmation."""
_MOVE_QDEVICE = (
    "Put the QDevice on a machine that needs no node, like a NAS or a Raspberry Pi: run "
    "`pvecm qdevice remove`, and then `pvecm qdevice setup ADDRESS`."
)


def of_replacement(
    facts: ReplacementFacts, *, loses_qdevice: bool = False, uses_pxe: bool = True
) -> Iterator[Effect]:
    """Run the replacement checks, and yield the obstacles and notes that the owner can address today.

    Checks that pass by themselves, or that the forecast shows elsewhere, are skipped.
    """
    report = run_replacement_checks(facts)
    lacks_votes = any(check.name == QUORUM for check in report.blockers)
    is_last_and_unsaved = facts.cluster is None and any(check.name == "snapshot" for check in report.blockers)
    for check in report.checks:
        if check.name in _PASSING | _SHOWN_APART or (lacks_votes and check.name == "joining"):
            continue
        if blocks_pxe_boot(check) and not uses_pxe:
            continue
        if check.name in ("cluster", "member") and is_last_and_unsaved:
            continue  # They describe the assumed failure, and `snapshot` has the cause.
        if check.name == "snapshot" and check.result is not Result.OK:
            advice = f"Run `provd host saved-settings {facts.name} --take`, which also says why it fails."
            if facts.newest is not None and facts.newest.facts.half_restored:
                advice = f"Finish the steps that `provd host unfinished {facts.name}` shows. {advice}"
            severity = Severity.OBSTACLE if check.blocks else Severity.NOTE
            yield Effect(name=check.name, severity=severity, message=check.message, advice=advice)
        elif check.name == "qdevice" and loses_qdevice and check.blocks and not check.needs_consent:
            if facts.cluster is not None and facts.cluster.quorate:  # Otherwise `of_quorum` says it.
                message = f"The QDevice fails with {facts.node}, and a replacement needs it back first."
                yield Effect(name=check.name, severity=Severity.NOTE, message=message, advice=_MOVE_QDEVICE)
        elif check.name == "settings" and check.result is not Result.OK:
            yield Effect(name=check.name, severity=Severity.NOTE, message=check.message)
        elif check.blocks and (check.name != "protection" or facts.host.protected):
            yield _of_refusal(check, facts)


def of_missing_replicas(death: AssumedDeath, paused: Mapping[int, PausedReplication]) -> Iterator[Effect]:
    """Yield an effect for each guest of the node that lacks a replica, or HA, because of provd."""
    for vmid in sorted(paused.keys() & death.affected_guests.keys()):
        if message := paused[vmid].consequence:
            yield Effect(
                name="no replica",
                severity=Severity.OUTDATED,
                message=message,
                advice="provd has paused that replication to keep old data. See `provd status`.",
                href="/",
                guests=(vmid,),
            )


def _of_refusal(check: Check, facts: ReplacementFacts) -> Effect:
    """Convert a blocking replacement check to a forecast effect.

    It is only a note if consent, an override or a USB stick gets past the check.
    """
    if check.needs_consent or check.name in _ANSWERED_THEN:
        return Effect(name=check.name, severity=Severity.NOTE, message=check.message)
    severity = Severity.OBSTACLE if check.final else Severity.NOTE
    advice = check.advice
    if blocks_pxe_boot(check):
        advice = (
            f"{advice.removesuffix(usb_stick_advice(facts.newcomer)).strip()} A USB stick works without this."
        )
        severity = Severity.NOTE
    elif check.result is Result.UNKNOWN:
        severity = Severity.UNKNOWN
    advice = advice.strip() or "Run `provd cluster check`."
    return Effect(name=check.name, severity=severity, message=check.message, advice=advice, href=check.href)


def reset_by_ha(death: AssumedDeath) -> tuple[str, ...]:
    """Return the nodes whose watchdog would expire, because they have HA services and lose quorum."""
    cluster = death.afterwards.cluster
    if cluster is None or cluster.quorate:
        return ()
    active = {service.node for service in death.survey.ha_services or () if service.state != "ignored"}
    return tuple(sorted(active.intersection(death.survivors)))


def of_limited_storages(death: AssumedDeath, guests: Mapping[int, GuestForecast]) -> Iterator[Effect]:
    """Yield a note for each backup storage on another machine that only the dead node may use.

    `guests` are the results after the loss of the whole machine.
    """
    waiting = [guest for guest in guests.values() if guest.way is Way.REPLACEMENT and not guest.after]
    for name, storage in death.today.storages.items():
        saved = [guest for guest in waiting if guest.backup.partition(":")[0] == name]
        if saved and storage.is_shared and death.survivors and not any(map(storage.is_on, death.survivors)):
            yield Effect(
                name="limited storage",
                severity=Severity.NOTE,
                message=f"A rescue cannot take {listed([guest.label for guest in saved], 8)}, because no "
                f"other node may use the backup storage {name}.",
                advice=ADD_OTHER_NODES.format(name),
                guests=tuple(guest.vmid for guest in saved),
            )


def of_quorum(death: AssumedDeath, plan: RescuePlan) -> Iterator[Effect]:
    """Yield an effect with advice if the cluster would have no quorum without the node."""
    cluster = death.afterwards.cluster
    before = death.survey.cluster
    if cluster is None or before is None or cluster.quorate:
        return
    message = f"Without {death.node}, the cluster has no quorum, so no guest can start."
    if fenced := reset_by_ha(death):
        message += f" HA resets {listed(fenced)} after a minute, which stops the guests there too."
    if death.takes_qdevice:
        message += f" The QDevice fails with {death.node}."
        advice = _MOVE_QDEVICE
    elif missing := [*before.offline, *([] if before.qdevice_online else ["the QDevice"])]:
        advice = f"Bring {listed(missing)} back. {MAY_STAY_OFF}."
    elif len({node.votes for node in before.nodes}) > 1:
        advice = "Give each node one vote in corosync.conf. With an even number of nodes, add a QDevice."
    else:
        advice = "Add a QDevice on another machine with `pvecm qdevice setup ADDRESS`."
    if plan.lowers_votes:
        advice += " Otherwise the rescue asks whether it may lower the expected votes."
    if fenced:
        advice += " To prevent only the reset, take all guests out of HA."
    severity = Severity.OBSTACLE if plan.is_blocked or fenced else Severity.NOTE
    yield Effect(name=QUORUM, severity=severity, message=message, advice=advice)


def unplaced_guests(facts: RescueFacts, plan: RescuePlan) -> list[PlannedGuest]:
    """Return the plan rows of the guests that have a copy, but that no other node takes."""
    coming = [row.vmid for row in plan.guests if row.target]
    unplaced = (affected for affected in facts.guests if affected.vmid not in coming)
    with_copy = {affected.vmid for affected in unplaced if reachable_sources(facts, affected, coming, coming)}
    return [row for row in plan.guests if row.vmid in with_copy]


def of_rescue(facts: RescueFacts, plan: RescuePlan, guests: Mapping[int, GuestForecast]) -> Iterator[Effect]:
    """Yield an effect for each guest that finds no node or cannot be restored, and for unread facts."""
    for row in unplaced_guests(facts, plan):
        if (guest := guests[row.vmid]).way is not Way.NONE:
            yield Effect(
                name="room",
                severity=Severity.OBSTACLE if guest.way is Way.BY_HAND else Severity.NOTE,
                message=f"A rescue leaves {guest.label} behind. {row.message}",
                advice="Give another node what it lacks, or give guests less memory.",
                guests=(row.vmid,),
            )
    for affected in facts.guests:
        if (choice := plan.request.choice(affected.vmid)).backup or choice.from_replica:
            yield Effect(
                name="clock",
                severity=Severity.NOTE,
                message=f"provd cannot tell which copy of {affected.guest.label} is the newest, so a rescue "
                "waits for your choice.",
                advice="Check the clocks of its node and of its backup storage, and then back it up again.",
                guests=(affected.vmid,),
            )
        if advice := affected.guest.restore_obstacle:
            message = "provd could not restore a backup."
            yield Effect(
                name="restore",
                severity=Severity.OBSTACLE,
                message=message,
                advice=advice,
                guests=(affected.vmid,),
            )
    for check in (check for check in plan.checks if check.name == "unread"):
        yield Effect(name=check.name, severity=Severity.NOTE, message=check.message)


def of_restores(short: Mapping[int, MissingRoom], guests: Mapping[int, GuestForecast]) -> Iterator[Effect]:
    """Yield an effect for each guest whose restore may lack storage space."""
    for vmid, missing in short.items():
        yield Effect(
            name="restore room",
            severity=Severity.OBSTACLE if missing.is_known else Severity.NOTE,
            message=f"{guests[vmid].label} may stay off. {missing.message}",
            advice=missing.advice if missing.is_known else "",
            guests=(vmid,),
        )


def of_other_guests(death: AssumedDeath, guests: Mapping[int, GuestForecast]) -> Iterator[Effect]:
    """Yield a note that lists the running guests on other nodes that would lose their disks or shares."""
    if others := [guest for guest in guests.values() if guest.node != death.node and guest.runs]:
        names = listed([f"{guest.label} on {guest.node}" for guest in others], 20)
        message = f"These guests stop too, because their disks or shares need {death.node}: {names}."
        yield Effect(
            name="other guests",
            severity=Severity.NOTE,
            message=message,
            guests=tuple(guest.vmid for guest in others),
        )
