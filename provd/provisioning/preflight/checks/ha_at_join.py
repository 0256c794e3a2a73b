"""Whether HA can start guests on a host as soon as it joins. provd cannot prevent that."""

from provd.domain.checks import Check, warning
from provd.domain.cluster.cluster import Survey
from provd.provisioning.preflight.facts import Facts, listed

NAME = "ha at join"
HOMELESS = ("recovery", "fence")


def ha_at_join(facts: Facts) -> Check | None:
    if not isinstance(survey := facts.survey, Survey) or survey.cluster is None:
        return None
    if not (reasons := _reasons(facts, survey)):
        return None
    message = f"HA can start guests on {facts.name} as soon as it joins, before provd has checked it"
    advice = "To prevent that, see “HA and a node that joins” in `provd manual guests`."
    # HA maintenance outlasts the rebuild, and leaves HA only some seconds.
    return warning(NAME, f"{message}: {listed(reasons)}.", advice="" if facts.drains else advice)


def _reasons(facts: Facts, survey: Survey) -> list[str]:
    if survey.ha_services is None:
        return ["the HA services could not be read"]
    if not (active := [one for one in survey.ha_services if not one.stays]):
        return []
    found = [f"{one.sid} waits for a node" for one in active if one.state in HOMELESS]
    if survey.ha_rules is None:
        return [*found, "the HA rules could not be read"]
    naming = (one for one in survey.ha_rules if any(map(facts.is_this_host, one.nodes)) and not one.avoids)
    return [*found, *(f"the {one.kind} {one.id} names it" for one in naming)]
