"""Advice fits the cluster at hand."""

import pytest

from package.provisioning.preflight.rebuild_facts import (
    GOOD,
    HERE,
    JOB,
    cluster,
    guest,
    lab,
    moving,
    nodes,
    seen,
)
from provd.cluster.ok_to_stop import conditions
from provd.cluster.ok_to_stop.facts import Purpose, StopRequest
from provd.domain.operations import Guests
from provd.domain.updates.packages import Updates
from provd.host_os.apt.checks import check_updates

ALONE = moving(seen(GOOD, cluster=cluster(1, nodes=nodes(3)[2:])), guest(), ha_services=(HERE,))


def blockers(facts, **stop_request):
    return {
        check.name: check for check in conditions.check(StopRequest(**stop_request), facts) if check.blocks
    }


@pytest.mark.parametrize("guests", Guests)
@pytest.mark.parametrize("purpose", Purpose)
def test_the_only_node_is_not_told_to_use_another_one(purpose, guests):
    found = blockers(ALONE, purpose=purpose, guests=guests)
    advice = found["guests"].advice + found["ha"].advice
    assert [
        phrase for phrase in ("other node", "--migrate-guests", "--restart-guests") if phrase in advice
    ] == []


def test_the_advised_option_lets_the_only_node_restart():
    restart = {"purpose": Purpose.RESTART, "guests": Guests.MOVE}
    found = blockers(ALONE, **restart)
    assert {name for name in found if "--shut-down-guests" in found[name].advice} == {"guests", "ha"}
    assert blockers(ALONE, **restart, shuts_down=True) == {}


@pytest.mark.parametrize(("offline", "deletes"), [((), True), ((1,), False)])
def test_a_removal_does_not_advise_to_delete_the_only_copy_of_a_guest(offline, deletes):
    found = blockers(seen(lab(5, *offline), replication=(JOB,)), purpose=Purpose.REMOVAL)
    assert ("pvesr delete" in found["replication"].advice) == deletes


@pytest.mark.parametrize(
    ("error", "is_at_fault"),
    [
        ("Temporary failure resolving 'mirror.example'", False),
        ("Could not connect to mirror.example:80 (192.0.2.1). - connect (113: No route to host)", False),
        ("401  Unauthorized [IP: 192.0.2.1 443]", True),
    ],
)
def test_only_a_repository_that_answers_is_to_be_disabled(error, is_at_fault):
    errors = (f"Failed to fetch http://mirror.example/InRelease  {error}", "Some index files failed")
    check, *_ = check_updates("pve3", Updates(repository_errors=errors))
    assert ("disable" in check.advice) == is_at_fault
    assert ("gateway" in check.advice) == (not is_at_fault)
