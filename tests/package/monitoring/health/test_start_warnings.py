"""When the warning against starting an offline node ends, and when the owner has accepted it."""

from unittest.mock import AsyncMock, Mock

import pytest
from attrs import evolve

from package.web.page_lab import host_in, report_of
from provd.domain.health import Contact, Reading
from provd.domain.lifecycle import State
from provd.monitoring.health import start_warnings
from provd.monitoring.health.start_warnings import StartWarnings
from provd.store.recovery import discarded_old_data


@pytest.mark.parametrize("was_online", [True, False])
def test_a_survey_from_before_the_failure_does_not_allow_a_start(was_online):
    survey = report_of("pve1").survey
    cluster = evolve(survey.cluster, nodes=(evolve(survey.cluster.nodes[0], online=was_online),))
    survey = evolve(survey, cluster=cluster, replication=())
    warning = StartWarnings(admin=None, store=None).of("pve1", Contact.OFFLINE, survey)
    assert ("has not checked the replication to pve1" in warning) is was_online


@pytest.mark.parametrize(("discarded", "is_accepted"), [((), False), ((100,), False), ((100, 101), True)])
async def test_a_warning_is_accepted_when_the_data_of_each_guest_is_discarded(
    parts, monkeypatch, discarded, is_accepted
):
    host = await host_in(parts, State.READY)
    await parts.store.write(lambda db: discarded_old_data.add(db, host.id, discarded))
    warnings = StartWarnings(parts.proxmox.admin, parts.store)
    assert not warnings.is_accepted("pve1")

    view = Mock(cluster=Mock(offline=["pve1"]), jobs=(), guests=())
    monkeypatch.setattr(start_warnings.ClusterObservation, "read", AsyncMock(return_value=view))
    monkeypatch.setattr(
        start_warnings, "find_reversed_jobs", AsyncMock(return_value=[Mock(guest=100), Mock(guest=101)])
    )
    await warnings.update({"pve1": Reading(contact=Contact.OFFLINE)}, None)
    assert warnings.is_accepted("pve1") is is_accepted
