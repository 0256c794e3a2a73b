"""Whether the owner would hear that a node has died. Silence costs time, but no data."""

from collections.abc import Iterator

from provd.domain.guests.infrastructure_guests import NETWORK, InfrastructureRole, Service, canonical_ip
from provd.domain.recovery.forecast.result import Effect, Severity
from provd.recovery.forecast.side_effects.downtime import Downtime, is_on_internet
from provd.recovery.forecast.side_effects.network import lost_by_provd
from provd.recovery.forecast.side_effects.own_facts import Destination, OwnFacts

_TARGET = "On the page Settings, add a target on the internet, like ntfy.sh, with the event `attention`."
_HEARTBEAT = (
    "Create a check at a heartbeat service on the internet, like healthchecks.io, and enter its URL on the "
    "page Settings."
)


def of_alarm(own: OwnFacts, downtime: Downtime) -> Iterator[Effect]:
    """Yield a note if no notification from provd would tell the owner that the node has died.

    It says whether the heartbeat service would still report it.
    """
    node = downtime.node
    stops = own.stops_in(downtime)
    reasons = {name: _why_unreached(target, downtime) for name, target in own.targets.items()}
    if not stops and not all(reasons.values()):
        return
    details = "; ".join(f"the target {name} {why}" for name, why in reasons.items())
    cause = "provd stops with it" if stops else details or "no notification target gets provd's alarms"
    silence = f"You may not hear that {node} has died: {cause}"
    if stops or _why_unreached(Destination(), downtime):
        if why := _why_no_heartbeat(own, downtime):
            yield _effect(f"{silence}, and {why}.", _HEARTBEAT, "/settings#heartbeat")
        else:
            yield _effect(f"Only the heartbeat service would tell you that {node} has died: {cause}.")
    elif reasons:
        yield _effect(f"{silence}.", _TARGET, "/settings")
    else:
        yield _effect(f"You would not hear that a node has died: {cause}.", _TARGET, "/settings")


def _why_no_heartbeat(own: OwnFacts, downtime: Downtime) -> str:
    """Return why the heartbeat service would raise no alert, or an empty string if it would raise one.

    A service on the local network needs the internet for its own alert.
    """
    if own.heartbeat is None:
        return "there is no heartbeat"
    if (server := own.heartbeat.server) is None:
        return ""
    if own.heartbeat.is_beside_provd:
        return "the heartbeat service runs on provd's own machine"
    why = _why_off(server, downtime) or (
        "" if is_on_internet(server) else _why_unreached(Destination(), downtime)
    )
    return why and f"the heartbeat service {why}"


def _why_unreached(target: Destination, downtime: Downtime) -> str:
    """Return why provd could not reach this destination during the downtime, or an empty string if it can.

    provd repeats a message, so a restart by HA only delays it.
    """
    roles = list[InfrastructureRole](NETWORK)
    if (server := target.server) is not None:
        if target.is_beside_provd:
            return ""
        if why := _why_off(server, downtime):
            return why
        if server.via and (
            router := downtime.stopped(Service(role=InfrastructureRole.GATEWAY, host=server.via))
        ):
            return f"needs the gateway, {router}"
        roles = ([InfrastructureRole.GATEWAY] if is_on_internet(server) else []) + (
            [] if canonical_ip(server.host) else [InfrastructureRole.NAME_SERVER]
        )
    lost = (f"needs the {role.noun}, {name}" for role in roles if (name := lost_by_provd(downtime, role)))
    return next(lost, "")


def _why_off(server: Service, downtime: Downtime) -> str:
    """Return why this server would or might be off during the downtime, or an empty string."""
    if machine := downtime.stopped(server):
        return f"stops with {machine}"
    # Its address can be that of a reverse proxy, and then only its name tells.
    guests = downtime.infrastructure_guests.candidates.values()
    named = [guest.vmid for guest in guests if server.label and guest.name.lower() == server.label]
    if behind := downtime.off.intersection(named):
        return f"seems to run in {downtime.names(behind)}"
    return "is on a machine that provd cannot identify" if downtime.may_hide(server) else ""


def _effect(message: str, advice: str = "", href: str = "") -> Effect:
    return Effect(name="alarm", severity=Severity.NOTE, message=message, advice=advice, href=href)
