"""HA gets no request for maintenance that would restart a container without consent."""

from types import SimpleNamespace

import pytest

from provd.cluster.drain.steps import _require_restart_consent
from provd.domain.cluster.cluster import HaService
from provd.domain.errors import ClusterFailed
from provd.domain.operations import Guests, Safeguards

SERVICES = [
    HaService(sid="vm:100", node="pve3", state="started"),
    HaService(sid="ct:101", node="pve3", state="stopped"),
    HaService(sid="ct:102", node="pve3", state="started"),
]


def context(guests, *discarded):
    safeguards = Safeguards(discarded=frozenset(discarded))
    return SimpleNamespace(node="pve3", departure=SimpleNamespace(guests=guests), safeguards=safeguards)


def test_a_container_that_has_started_since_the_checks_needs_consent():
    with pytest.raises(ClusterFailed, match="HA would restart CT 102 to empty pve3"):
        _require_restart_consent(context(Guests.MOVE), SERVICES)
    _require_restart_consent(context(Guests.RESTART), SERVICES)
    _require_restart_consent(context(Guests.MOVE, 102), SERVICES)
