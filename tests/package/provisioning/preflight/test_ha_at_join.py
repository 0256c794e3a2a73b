"""Each operation that joins warns if HA can use the node before provd has checked it."""

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, SURVEY, cluster, with_facts
from package.recovery.replace.replacement_facts import dead
from provd.domain.cluster.cluster import HaRule, HaService
from provd.provisioning.preflight.checks.joining.ha_at_join import NAME, ha_at_join
from provd.provisioning.preflight.run import run_checks
from provd.recovery.replace.checks import run_replacement_checks

RULE = HaRule(id="fast", kind="rule", nodes=("pve3",))


def service(state):
    return (HaService(sid="vm:100", node="pve1", state=state),)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"ha_rules": (RULE,)}, "the rule fast names it"),
        ({"ha_services": service("recovery")}, "vm:100 waits"),
        ({"ha_services": None}, "could not be read"),
        ({"ha_rules": None}, "could not be read"),
    ],
)
def test_a_rebuild_a_new_machine_and_a_replacement_warn(changes, reason):
    node = evolve(GOOD, survey=evolve(SURVEY, **changes))
    newcomer = evolve(GOOD, survey=evolve(node.survey, cluster=cluster(2)))
    reports = map(run_checks, (node, with_facts(node, drain=True), newcomer))
    for report in (*reports, run_replacement_checks(evolve(dead(), newcomer=newcomer))):
        [check] = [check for check in report.checks if check.name == NAME]
        assert check.result == "warning"
        assert reason in check.message


@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"ha_rules": (evolve(RULE, avoids=True),)},
        {"ha_rules": (RULE,), "ha_services": service("disabled")},
    ],
)
def test_nothing_draws_a_service_to_the_node(changes):
    assert ha_at_join(evolve(GOOD, survey=evolve(SURVEY, **changes))) is None
