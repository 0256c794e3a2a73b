"""A survey only rules out a replication job if it was taken while the node was offline."""

import pytest
from attrs import evolve

from package.web.page_lab import report_of
from provd.domain.health import Contact
from provd.monitoring.health.start_warnings import StartWarnings


@pytest.mark.parametrize("was_online", [True, False])
def test_a_survey_from_before_the_failure_does_not_allow_a_start(was_online):
    survey = report_of("pve1").survey
    cluster = evolve(survey.cluster, nodes=(evolve(survey.cluster.nodes[0], online=was_online),))
    survey = evolve(survey, cluster=cluster, replication=())
    warning = StartWarnings(admin=None, store=None).of("pve1", Contact.OFFLINE, survey)
    assert ("has not checked the replication to pve1" in warning) is was_online
