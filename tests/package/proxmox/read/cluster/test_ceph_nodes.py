"""A node without Ceph speaks only for itself."""

from package.proxmox.read.api_answers import ANSWERS, answering
from provd.proxmox.read.cluster.survey import survey
from provd.proxmox.read.cluster.survey_parse import parse_ceph_nodes

METADATA = "/cluster/ceph/metadata"
NOT_INSTALLED = (500, "binary not installed: /usr/bin/ceph-mon")
BOTH_ONLINE = {path: data for path, data in ANSWERS.items() if path != METADATA} | {
    "/cluster/status": [row | {"online": 1} for row in ANSWERS["/cluster/status"]]
}


async def test_another_node_lists_the_nodes():
    hosts = [{"type": "host", "name": "empty"}, {"type": "host", "children": [{"type": "osd", "host": "c"}]}]
    lists = {"mon": [{"host": "b"}], "mgr": [], "mds": [], "osd": {"root": {"children": hosts}}}
    answers = BOTH_ONLINE | {f"/nodes/b/ceph/{kind}": data for kind, data in lists.items()}
    found = await survey(answering(answers, {METADATA: NOT_INSTALLED}))
    assert found.ceph_nodes == {"b", "c"}
    assert found.ceph_unread == {}


async def test_a_node_that_cannot_be_asked_is_unknown():
    refusals = {METADATA: NOT_INSTALLED, "/nodes/b/ceph/mon": (595, "No route to host")}
    found = await survey(answering(BOTH_ONLINE, refusals))
    assert found.why_ceph_is_unknown(found.cluster.node("a")) == ""
    assert "No route to host" in found.why_ceph_is_unknown(found.cluster.node("b"))


def test_stopped_services_and_long_host_names_count():
    metadata = {"mon": {"a@a": {"hostname": "a.lan"}}, "mds": {"files@b": {"direxists": 1}}}
    assert parse_ceph_nodes(metadata, "") == {"a", "b"}
