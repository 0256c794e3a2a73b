"""A scripted cluster, and short forms of its forecast."""

from datetime import timedelta

import pytest

from package.recovery.forecast.scripted_cluster import ScriptedCluster
from provd.domain.recovery.forecast.gaps import gaps_of
from provd.store.database import open_store

DATA = "mp0: tank:vm-139-disk-1,mp=/data,size=1G"


@pytest.fixture
def lab(tmp_path):
    with open_store(tmp_path / "provd.db") as store:
        yield ScriptedCluster(tmp_path, store)


def ways(forecast, vmid=100):
    """For the system disk and for the machine: its way, and the origin of each volume with its hours."""

    def said(volume):
        return volume.origin + (
            f":{(forecast.at - volume.data_at) // timedelta(hours=1)}" if volume.data_at else ""
        )

    assert not forecast.problem
    guests = (guest for scenario in forecast.scenarios for guest in scenario.guests if guest.vmid == vmid)
    return [" ".join([guest.way, *map(said, guest.volumes)]) for guest in guests]


def gaps(forecast):
    return [(gap.name, gap.subject, gap.severity, gap.guests) for gap in gaps_of([forecast])]
