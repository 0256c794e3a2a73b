"""Whether HA can start guests on a host as soon as it joins. provd cannot prevent that."""

from provd.domain.checks import Check, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts

NAME = "ha at join"
WAITING_STATES = ("recovery", "fence")
"""The HA states of a service that waits for a node."""


def ha_at_join(facts: RebuildFacts) -> Check | None:
    """Warn if HA can start guests on the host as soon as it joins, before provd has checked it."""
    if not isinstance(survey := facts.survey, Survey) or survey.cluster is None:
        return None
    if not (reasons := _reasons(facts, survey)):
        return None
    message = f"HA can start guests on {facts.name} as soon as it joins, before provd has checked it"
    advice = "To prevent that, see “HA and a node that joins” in `provd manual guests`."
    # HA maintenance outlasts the rebuild, and leaves HA only some seconds.
    return warning(NAME, f"{message}: {listed(reasons)}.", advice="" if facts.drains else advice)


def _reasons(facts: RebuildFacts, survey: Survey) -> list[str]:
    """Return why HA may start guests on the host when it joins: waiting services, and rules that name it.

    HA services or rules that could not be read are a reason too.
    """
    if survey.ha_services is None:
        return ["the HA services could not be read"]
    if not (active := [service for service in survey.ha_services if not service.stays]):
        return []
    reasons = [f"{service.sid} waits for a node" for service in active if service.state in WAITING_STATES]
    if survey.ha_rules is None:
        return [*reasons, "the HA rules could not be read"]
    naming = (
        rule for rule in survey.ha_rules if any(map(facts.is_this_host, rule.nodes)) and not rule.avoids
    )
    return [*reasons, *(f"the {rule.kind} {rule.id} names it" for rule in naming)]
