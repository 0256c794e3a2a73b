"""Whether the machine is a cluster node that the other checks miss, because they go by its name."""

from provd.domain.checks import Check, blocked, impossible, ok, unknown, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.recognition import Lookup, Recognized
from provd.domain.failures import NoAnswer
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts

NAME = "machine"


def machine(facts: RebuildFacts) -> Check | None:
    """Check that the host's machine is not a cluster node under another name, or in another cluster."""
    check = other_node(facts.name, facts.lookup)
    if check is None and facts.survey is None and isinstance(facts.lookup.survey, NoAnswer):
        return unknown(
            NAME,
            f"provd could not read whether {facts.name} is in the cluster.",
            facts.lookup.survey.reason,
            "Run `provd cluster check`. provd needs the root password or an API token.",
        )
    return check


def other_node(name: str, lookup: Lookup) -> Check | None:
    """Check that the machine of the host `name` is not a node under another name, or in another cluster.

    This is for every operation that erases the host. Returns None if nothing matches and no cluster lists
    nodes.
    """
    found = lookup.found
    survey = lookup.survey
    if found is not None and found.cluster_node.former:
        return _unlisted(name, found, "provd no longer manages that cluster")
    if found is not None and not found.cluster_node.is_called(name):
        return _misnamed(name, found)
    if not isinstance(survey, Survey):
        return None
    if found is not None and lookup.node(name) is None:
        return _unlisted(name, found, f"Only {survey.asked} answered, which has no contact with that cluster")
    if survey.cluster is None:
        return None
    if not lookup.unread or (found is not None and found.certain):
        return ok(NAME, f"No cluster node with another name is the machine of {name}.")
    result = unknown if any(_is_in_use(survey, unread) for unread in lookup.unread) else warning
    return result(
        NAME,
        f"provd could not read the network cards of {listed(lookup.unread)}, so {name} may be in the "
        "cluster.",
        "; ".join(f"{node}: {reason}" for node, reason in lookup.unread.items()),
        "Let provd read each node once while it runs, or make sure that this is another machine.",
    )


def _misnamed(name: str, found: Recognized) -> Check:
    """Return the blocking check for a host whose machine is, or seems to be, a node with another name."""
    result, verb = (impossible, "is") if found.certain else (blocked, "seems to be")
    return result(
        NAME,
        f"{name} {verb} {found.cluster_node}: both have {found.evidence}.",
        advice=f"Remove {name} from provd only (`provd host remove {name} --cluster keep`), and register it "
        f"as {found.cluster_node.name}. If you moved hardware, run `provd "
        f"cluster forget {found.cluster_node.name}`.",
    )


def _unlisted(name: str, found: Recognized, why: str) -> Check:
    """Return the blocking check for a host last seen as a node of a cluster that provd could not check."""
    return blocked(
        NAME,
        f"{name} was last seen as {found.cluster_node}. {why}, so its guests and quorum were not checked.",
        f"both have {found.evidence}",
        f"If it has nothing that you need, run `provd cluster forget {found.cluster_node.name}`.",
    )


def _is_in_use(survey: Survey, name: str) -> bool:
    """Whether the node votes, or may have guests or data of Ceph."""
    node = survey.cluster.node(name) if survey.cluster is not None else None
    if node is None or node.online or survey.guests is None:
        return True
    has_guests = any(guest.node == node.name for guest in survey.guests)
    return has_guests or survey.runs_ceph(node) or bool(survey.why_ceph_is_unknown(node))
