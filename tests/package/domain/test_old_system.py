"""Each pair of a state of the old system and an observation."""

from itertools import product

import pytest

from provd.domain.cluster.old_system import Observation, OldSystem, next_state

TABLE = """
                      UNTOUCHED  DISABLING  DISABLED  ENABLING   IN_USE     BACK
NEW_REBUILD           .          .          .         DISABLING  UNTOUCHED  UNTOUCHED
DISABLE_BEGINS        DISABLING  .          .         .          .          .
DISABLE_VERIFIED      DISABLED   DISABLED   .         .          .          .
ENABLE_BEGINS         ENABLING   ENABLING   ENABLING  .          ENABLING   .
RETURNED              BACK       BACK       BACK      BACK       BACK       .
SEEN_DISABLED         DISABLING  .          .         .          ENABLING   .
SEEN_PARTLY_DISABLED  DISABLING  .          ENABLING  .          ENABLING   .
SEEN_NORMAL           .          UNTOUCHED  IN_USE    IN_USE     .          .
SEEN_ENABLED_AGAIN    ENABLING   ENABLING   ENABLING  .          ENABLING   .
SEEN_ONLINE           .          .          ENABLING  .          .          .
"""
COLUMNS, *ROWS = (line.split() for line in TABLE.strip().splitlines())
EXPECTED = {name: dict(zip(COLUMNS, cells, strict=True)) for name, *cells in ROWS}


@pytest.mark.parametrize(("state", "observation"), list(product(OldSystem, Observation)))
def test_next_state(state, observation):
    assert next_state(state, observation).name == EXPECTED[observation.name][state.name].replace(
        ".", state.name
    )


def test_only_a_new_rebuild_goes_on_after_the_system_was_enabled():
    stopped = [state for state in OldSystem if not state.allows_rebuild]
    ways_on = {seen for state in stopped for seen in Observation if next_state(state, seen).allows_rebuild}
    assert ways_on == {Observation.NEW_REBUILD}
