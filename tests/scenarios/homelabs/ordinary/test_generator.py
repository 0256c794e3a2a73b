"""The lives of the soak tier contain each ordinary event, and the comparison sees each kind of change."""

from copy import deepcopy

import pytest

from deploy.lab.cluster.guests import ha_shutdown
from scenarios.homelabs.ordinary import events
from scenarios.homelabs.ordinary.generator import OrdinaryLife
from scenarios.homelabs.ordinary.outcome import differences


@pytest.fixture(scope="module")
def happened():
    """Each event of 50 lives, with the states before and after it."""
    found = []
    for life in map(OrdinaryLife, range(1, 51)):
        after = life.first_state
        for event in (event for step in life.steps for event in step):
            before = after
            after = deepcopy(after)
            event.apply(after)
            found.append((event, before, after))
    return found


@pytest.mark.parametrize("action", [events.shut_down, events.reboot])
def test_each_policy_occurs(happened, action):
    policies = {event.arguments[1] for event, *_ in happened if event.action is action}
    assert policies == set(ha_shutdown.POLICIES)


@pytest.mark.parametrize("action", [events.fail_over, events.run_ha, events.migrate, events.shut_down])
def test_guests_move_in_each_way(happened, action):
    assert any(
        [guest.node for guest in before.guests] != [guest.node for guest in after.guests]
        for event, before, after in happened
        if event.action is action
    )


def test_the_owner_adds_a_job_to_a_node_that_is_off(happened):
    assert any(
        not after.nodes[event.arguments[1]].online
        for event, before, after in happened
        if len(after.replication) > len(before.replication)
    )


@pytest.mark.parametrize(
    "change",
    [
        lambda state: state.replication.pop(),
        lambda state: state.volumes.popitem(),
        lambda state: setattr(state.guests[0], "node", "pve9"),
        lambda state: setattr(next(iter(state.volumes.values())), "data", "older"),
        lambda state: setattr(state.ha_resources[0], "state", "ignored"),
    ],
)
def test_the_comparison_names_a_change(change):
    changed = OrdinaryLife(1).state
    change(changed)
    assert len(differences(OrdinaryLife(1).state, changed)) == 1
