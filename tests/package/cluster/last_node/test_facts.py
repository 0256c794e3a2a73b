"""Whether the other nodes are off, when no node of the cluster answers."""

from datetime import UTC, datetime

from attrs import evolve

from provd.cluster.last_node.facts import LastNode, check_others_off
from provd.domain.checks import Result
from provd.domain.recovery.last_node import Revival
from provd.host_os.config_backup.etc_pve.prepare import ClusterFiles
from provd.host_os.config_backup.storage.tar import Entry

LAST = LastNode(
    files=ClusterFiles({"corosync.conf": Entry.of("cluster_name: lab\nname: pve1\nname: pve2\n")}),
    saved_at=datetime(2026, 1, 1, tzinfo=UTC),
    revival=Revival(cluster="lab", config_backup_id=1, others={"pve2": "127.0.0.2"}),
    running=[],
    powered=[],
)


def test_a_node_that_has_power_blocks_despite_the_word_of_the_operator():
    assert check_others_off(LAST, "pve1", is_confirmed=True).result is Result.WARNING
    check = check_others_off(evolve(LAST, powered=["pve2"]), "pve1", is_confirmed=True)
    assert check.result == Result.BLOCKED
    assert check.final is False
    assert check.message == "A power driver reports that pve2 is on."
