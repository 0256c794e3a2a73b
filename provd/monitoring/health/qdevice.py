"""Whether each node has the vote of the QDevice. The API shows only one node, and no stopped service."""

from collections.abc import Collection, Iterator
from datetime import timedelta

from attrs import evolve

from provd.cluster.health import missing_vote
from provd.domain.cluster.cluster import Survey
from provd.domain.health import AT_WORK, Contact, QDevice, Vote, lost_votes
from provd.domain.text.untrusted_json import one_line
from provd.host_os.apt.replies import named_facts
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert, Finding, Unseen
from provd.monitoring.health.nodes import NodeReport
from provd.system.ssh.ssh_client import Completed

# The grace periods of the alert, normally and during work on a node. It takes two readings, because the
# QDevice's server may restart. As a guest, it can be off with its node.
GRACE = timedelta(minutes=12)
GRACE_AT_WORK = timedelta(hours=1)


def parse_qdevice(done: Completed) -> QDevice | None:
    """Parse the output of qdevice.sh into the QDevice's vote for this node.

    Return None if the cluster has no QDevice.
    """
    facts = named_facts(done)
    if not (votes := "".join(facts["qdevice_votes"])):
        return None
    match "".join(facts["qdevice_flags"]).split(","):
        case [""]:
            vote = Vote.UNKNOWN
        case ["A", "V", *_]:
            vote = Vote.CAST
        case ["A" | "NA", "NV", *_]:
            vote = Vote.WITHHELD
        case _:
            vote = Vote.STOPPED
    server = one_line("".join(facts["qdevice_server"]))
    return QDevice(vote=vote, votes=int(votes) if votes.isdecimal() else 1, server=server)


def of_qdevice(reports: Collection[NodeReport], survey: Survey | None) -> Iterator[Finding]:
    """Yield an alert if online nodes lack the vote of the QDevice, or `Unseen` if provd cannot tell.

    The survey stands in if provd cannot read any node over SSH.
    """
    idle = {node.name: node.reading for node in reports if node.health.status not in AT_WORK}
    online = {name: reading for name, reading in idle.items() if reading.contact is Contact.ONLINE}
    seen = {name: reading for name, reading in online.items() if reading.pools_at and not reading.pools_error}
    lost = lost_votes(seen)
    cluster = survey.cluster if survey is not None else None
    if not seen and cluster is not None and not cluster.qdevice_online:
        lost = dict.fromkeys(online, QDevice(vote=Vote.WITHHELD))
    votes = {node.reading.qdevice.vote for node in reports if node.reading.qdevice is not None}
    is_connected = cluster is not None and cluster.qdevice_votes > 0 and cluster.qdevice_online
    if lost:
        check = missing_vote(lost)
        is_everywhere = lost.keys() >= seen.keys()
        yield Alert(
            name="qdevice",
            message=check.message,
            action=evolve(CHECK_CLUSTER, advice=check.advice),
            # A node that comes back to a dead QDevice makes nothing worse.
            facts=frozenset(node.name for node in reports if is_everywhere or node.name in lost),
            can_accept=True,
            grace=GRACE if len(idle) == len(reports) else GRACE_AT_WORK,
        )
    elif votes & {Vote.STOPPED, Vote.UNKNOWN} or (reports and not seen and not is_connected):
        yield Unseen(name="qdevice")
