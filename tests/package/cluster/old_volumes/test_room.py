"""When a new replica fits into its pool."""

import pytest

from provd.cluster.old_volumes.room import PoolRoom


@pytest.mark.parametrize(
    ("free", "needed", "promised", "has_old_volumes", "fits"),
    [
        pytest.param(400, 200, 0, True, True, id="a fifth stays free"),
        pytest.param(400, 201, 0, True, False, id="less than a fifth"),
        pytest.param(400, 200, 200, True, False, id="another copy has not ended"),
        pytest.param(1000, 850, 0, False, True, id="the space that it had before"),
        pytest.param(1000, 850, 150, False, False, id="never a full pool"),
    ],
)
def test_a_replica_leaves_room_for_the_others_and_the_reserve(free, needed, promised, has_old_volumes, fits):
    old_volumes = ("tank:vm-100-disk-0",) if has_old_volumes else ()
    room = PoolRoom(
        pool="tank",
        node="pve1",
        total=1000,
        free=free,
        needed=needed,
        promised=promised,
        old_volumes=old_volumes,
    )
    assert room.fits == fits
