"""The confirmation of a rescue that its node is off only lasts while nothing speaks against it."""

from datetime import timedelta
from unittest.mock import AsyncMock, Mock

import pytest

from package.web.stored_cluster import open_cluster
from provd.cluster.dead_node import confirmation
from provd.domain.errors import ClusterFailed
from provd.domain.guests.guest_orders import GuestOrders
from provd.domain.health import Reading
from provd.domain.operations import Kind
from provd.store import operations
from provd.store.cluster import signs_of_life
from provd.store.database import now
from provd.store.guests import guest_orders
from provd.store.monitoring import node_readings

HOUR = 3600
DAY = 24 * HOUR
SILENT = {"confirmed": True, "rescued": HOUR, "silent": DAY, "uptime": DAY, "heartbeat": DAY, "ran": False}


@pytest.mark.parametrize(
    "doubt",
    [
        {},
        {"confirmed": False},
        {"rescued": 13 * HOUR},
        {"silent": 60},
        {"uptime": 60},
        {"heartbeat": 60},
        {"heartbeat": None},
        {"heartbeat": ClusterFailed("no answer")},
        {"ran": True},
    ],
    ids=str,
)
async def test_any_doubt_ends_the_confirmation(tmp_path, monkeypatch, doubt):
    case = SILENT | doubt
    monkeypatch.setattr(confirmation, "read_heartbeat_age", AsyncMock(side_effect=[case["heartbeat"]]))
    async with open_cluster(tmp_path, 3) as parts:
        host = parts.app_state.host(3)

        def record(change):
            db = change.db
            rescue = operations.open_(
                db, host, Kind.RESCUE, "a test", now() - timedelta(seconds=case["rescued"])
            )
            guest_orders.put_orders(
                db, rescue.id, GuestOrders(guests=(), old_system_is_off=case["confirmed"])
            )
            node_readings.replace_all(
                db, {"pve3": Reading(silent_since=now() - timedelta(seconds=case["silent"]))}
            )
            if case["ran"]:
                change.note(signs_of_life.new_record(rescue))

        await parts.app_state.change(record)
        lasting = await confirmation.lasting_rescue(parts.store, Mock(), host, "pve3", case["uptime"])
        assert (lasting is not None) == (not doubt)
