"""Tells which nodes get the vote of the QDevice. The API only shows that for the node that answers."""

from collections.abc import Collection, Mapping

from attrs import evolve

from provd.domain.cluster.cluster import Cluster, Survey
from provd.domain.health import QDevice


def without_vote(cluster: Cluster, voters: Collection[int]) -> list[str]:
    """Return the online nodes whose IDs are not in `voters`.

    They do not count the QDevice, and so can lose their quorum earlier.
    """
    return [node.name for node in cluster.nodes if node.online and node.nodeid not in voters]


def with_stopped_qdevice(survey: Survey | None, lost: Mapping[str, QDevice]) -> Survey | None:
    """Add the QDevice to a survey as offline, if the survey lacks it although nodes have `lost` it.

    A node whose corosync-qdevice has stopped answers as if the cluster had no QDevice.
    """
    if not lost or survey is None or survey.cluster is None or survey.cluster.qdevice_votes:
        return survey
    votes = max(device.votes for device in lost.values())
    return evolve(survey, cluster=evolve(survey.cluster, qdevice_votes=votes, qdevice_online=False))
