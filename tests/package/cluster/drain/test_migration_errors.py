"""The reason for a failed migration, from the log of its task."""

import pytest

from provd.cluster.drain.migrate import errors_in


@pytest.mark.parametrize(
    "reason", ["[pve2] bridge 'vmbr7' does not exist", "can't migrate local disk 'tank:vm-1-disk-0': in use"]
)
def test_keeps_a_reason_that_is_not_marked_as_an_error(reason):
    lines = ["starting migration of VM 1", reason, "ERROR: migration aborted"]
    log = "".join(f"2026-01-01 12:00:00 {line}\n" for line in lines)
    assert errors_in(log) == f"{reason}; migration aborted"


def test_does_not_call_a_volume_stale_that_the_target_may_have_had_before():
    log = "ERROR: found stale volume copy 'lvm:vm-101-disk-0' on node 'pve3'\nERROR: migration aborted\n"
    assert errors_in(log) == "migration aborted"
