"""A record in JSON with an empty or missing field is kept, or the whole reply is refused."""

import json
from contextlib import suppress
from unittest.mock import AsyncMock

import pytest

from provd.baremetal.installer.reports import parse_install_report, parse_live_info, parse_udev_info
from provd.domain.errors import BadDocument, ClusterFailed, ProfileFailed
from provd.host_os.ceph.health import read_status
from provd.proxmox.api.client import parse_status
from provd.proxmox.read.cluster import survey_parse as survey
from provd.proxmox.read.cluster.fencing import Fencing, read_fencing
from provd.proxmox.read.node.nics import read_nics
from provd.proxmox.read.node.versions import read_versions
from provd.proxmox.read.paths import Answers
from provd.proxmox.read.placement import affinity, migrations
from provd.system.ssh.ssh_client import Completed


def with_gaps(row):
    missing = [{name: value for name, value in row.items() if name != key} for key in row]
    return missing + [row | {key: empty} for key in row for empty in ("", None)]


def cluster_node(*rows):
    return AsyncMock(**{"get.return_value": list(rows)})


def table(shape):
    return lambda rows, asked: Answers.parse(f"/x {json.dumps(rows)}", asked).table(shape, "/x")


def body(**document):
    return json.dumps(document).encode()


LISTS = {
    "status": (
        lambda *arguments: parse_status(*arguments).nodes,
        {"type": "node", "name": "a", "nodeid": 1, "online": 1},
    ),
    "guests": (
        survey.parse_guests,
        {"vmid": 100, "type": "lxc", "node": "a", "name": "x", "status": "running"},
    ),
    "disks": (survey.parse_disks, {"devpath": "/dev/sda", "model": "m", "serial": "s", "wwn": "w"}),
    "services": (
        survey.parse_ha_services,
        {"type": "service", "sid": "vm:100", "node": "a", "state": "error"},
    ),
    "rules": (survey.parse_ha_rules, {"rule": "r", "type": "node-affinity", "nodes": "a", "strict": 1}),
    "groups": (survey.parse_ha_groups, {"group": "g", "nodes": "a"}),
    "storages": (survey.parse_storages, {"storage": "s", "type": "dir", "path": "/s", "shared": 1}),
    "jobs": (
        lambda rows, asked: survey.parse_replication(rows, [], asked),
        {"id": "100-0", "guest": 100, "source": "a", "target": "b"},
    ),
    "tasks": (
        lambda rows, asked: survey.parse_tasks(rows, ["a"], asked),
        {"node": "a", "type": "vzdump", "id": "100"},
    ),
    "resources": (table(migrations.ResourceRow), {"type": "storage", "node": "a", "maxdisk": 1}),
    "affinities": (table(affinity.AffinityRow), {"resources": "vm:100", "nodes": "a", "strict": 1}),
    "live system": (
        lambda rows, _: parse_live_info(body(boot="1", network_interfaces=[], disks=rows)).disks,
        {"device": "/dev/sda", "model": "m", "serial": "s", "wwid": "w", "size": 1, "usb": False},
    ),
}


@pytest.mark.parametrize(("parse", "row"), LISTS.values(), ids=LISTS)
def test_no_record_is_dropped(parse, row):
    [whole] = parse([row], "a")
    for damaged in with_gaps(row):
        with suppress(ClusterFailed, BadDocument):
            assert list(parse([damaged, row], "a"))[1:] == [whole], damaged


@pytest.mark.parametrize("udev", with_gaps({"ID_MODEL": "m", "ID_SERIAL_SHORT": "s"}))
def test_the_disks_of_the_installer(udev):
    disk = udev | {"DEVNAME": "/dev/sda"}
    [before] = parse_udev_info(body(disks={"0": disk})).disks
    [after] = parse_install_report(body(fqdn="a.b", disks=[{"udev-properties": disk}])).disks
    assert before.serial == after.serial == (udev.get("ID_SERIAL_SHORT") or "")


@pytest.mark.parametrize(
    "parse", [survey.parse_ceph_nodes, survey.parse_machine, survey.parse_served_certificate, parse_status]
)
@pytest.mark.parametrize("data", [None, "", [], {}])
def test_an_empty_reply_is_refused(parse, data):
    with pytest.raises(ClusterFailed):
        parse(data, "a")


@pytest.mark.parametrize("row", with_gaps({"Algorithm": "LMS", "State": "Connect failed"}))
def test_a_qdevice_keeps_its_votes(row):
    with suppress(ClusterFailed):
        assert survey.parse_qdevice(row, 3, "a") == (2, False)


@pytest.mark.parametrize(
    "row", with_gaps({"type": "lrm", "node": "b", "status": "b (active, watchdog active)"})
)
async def test_a_watchdog_is_not_overlooked(row):
    with suppress(ClusterFailed):
        found = await read_fencing(cluster_node({"type": "fencing", "armed-state": "disarmed"}, row), "a")
        assert found is Fencing.ARMED


@pytest.mark.parametrize("row", with_gaps({"OldVersion": "9"}))
async def test_an_installed_package_needs_a_version(row):
    manager = {"Package": "pve-manager", "CurrentState": "Installed", "OldVersion": "9"}
    with pytest.raises(ClusterFailed):
        await read_versions(
            cluster_node(manager, row | {"Package": "qemu-server", "CurrentState": "Installed"}), "a"
        )


async def test_a_card_without_an_address_makes_all_unknown():
    cards = ({"type": "eth", "exists": 1, "iface": name} for name in ("enx020000000001", "eno1"))
    assert await read_nics(cluster_node(*cards), "a") == ()


@pytest.mark.parametrize(
    "groups", with_gaps({"num_pgs": 1, "pgs_by_state": [{"state_name": "", "count": 1}]})
)
async def test_ceph_is_not_healthy_for_lack_of_numbers(groups):
    reply = json.dumps({"health": {"status": "HEALTH_OK"}, "pgmap": groups})
    with suppress(ProfileFailed):
        assert (await read_status(AsyncMock(return_value=Completed(0, reply, "")))).problems
