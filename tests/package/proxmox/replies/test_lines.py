"""The replies of scripts, with empty fields and with programs that fail."""

import json
from contextlib import nullcontext
from unittest.mock import AsyncMock, Mock

import pytest

from provd.cluster.join.addresses import read_addresses
from provd.cluster.ok_to_stop.replies import parse_view, parse_votes
from provd.cluster.storage.layout import Mount
from provd.domain.errors import ClusterFailed, OutsideFailed
from provd.domain.failures import NoAnswer
from provd.host_os.apt.replies import named_facts, parse_log, parse_updates
from provd.host_os.apt.version_cap import parse_offers
from provd.host_os.next_boot.facts import parse_next_boot
from provd.host_os.restore.nics import read_nics
from provd.host_os.running_services import parse_running
from provd.monitoring.health.pools import parse_degraded
from provd.provisioning.selftest.node import parse_offer
from provd.proxmox.credentials.others import find_other_credentials
from provd.proxmox.read import backups, guests
from provd.proxmox.read.node.risks import parse_risks
from provd.proxmox.read.node.versions import installed_command, parse_installed
from provd.proxmox.read.placement.capacity import parse_capacity, read_capacities
from provd.proxmox.ssh.certificate import parse_fingerprint
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot

BOOT = "running 6.1\nchoice 6.1 newest"


def reply(text, status=0):
    return Completed(status, f"{text}\nend\n", "")


def view(done):
    return parse_view(done, ["host:nas"])


def offer(done):
    return parse_offer(named_facts(done), "pve1")


@pytest.mark.parametrize(
    ("parse", "text", "field", "value"),
    [
        (view, "mount /a  tmpfs rw\nmount /b x  ", "mounts", {"/a": Mount("", "tmpfs"), "/b": Mount("x")}),
        (view, "neighbour ::2 dev a FAILED\nneighbour ::3 dev a lladdr m", "neighbours", {"::3": "m"}),
        (view, "host 0 \nhost 0 ::2 STREAM", "hosts", {"nas": {"::2"}}),
        (parse_votes, "present 3\nneeded 2\nvoter \nvoter 2", "qdevice_voters", {2}),
        (parse_risks, "root\trpool\nkey\ttank\t/srv/key\t", "keys", {"tank": "/srv/key"}),
        (parse_risks, "root\t\nkey\ttank\t/srv/key\t/dev/sdb", "keys", {"tank": "/srv/key"}),
        (parse_updates, "space /usr 1  4096", "space", ()),
        (parse_updates, "plan ", "apt_errors", ("apt-get has printed no complete plan",)),
        (parse_updates, "choice  pinned", "next_kernel", ""),
        (parse_next_boot, f"{BOOT}\npartition A ", "partitions", {"A": "unreadable"}),
        (parse_next_boot, f"{BOOT}\nabsent  /mnt", "absent_mounts", ("/mnt ()",)),
        (parse_log, "running\n\nx", "lines", ["", "x", "end"]),
        (offer, "firmware \nstorages []", "firmware", None),
        (offer, "vlan a  b\nvlan c 2 d\nstorages []", "vlans", {"c": ("d", 2)}),
        (
            lambda reply: parse_offers(reply.stdout),
            "a |  | x Packages\nb | 2 | x Packages",
            "versions",
            {"b": ["2"]},
        ),
        (
            lambda reply: parse_capacity(reply.stdout, {}),
            "Mem: 1\nflags\t:\ninterfaces: a",
            "interfaces",
            {"a"},
        ),
    ],
)
def test_an_empty_field_shifts_nothing(parse, text, field, value):
    assert getattr(parse(reply(text)), field) == value


@pytest.mark.parametrize(
    ("parse", "text"),
    [
        (parse_votes, "present \nneeded 2"),
        (parse_updates, "plan Inst a ()"),
        (parse_next_boot, f"{BOOT}\ncard eno1"),
        (parse_fingerprint, "sha256 Fingerprint="),
        (offer, "storages "),
    ],
)
def test_a_reply_without_a_needed_field_is_refused(parse, text):
    with pytest.raises(ClusterFailed):
        parse(reply(text))


@pytest.mark.parametrize(
    "parse",
    [
        view,
        parse_votes,
        parse_risks,
        parse_degraded,
        parse_updates,
        parse_log,
        parse_running,
        parse_next_boot,
    ],
)
def test_the_reply_of_a_failed_script_is_refused(parse):
    text = f"{BOOT}\npresent 3\nneeded 2"
    parse(reply(text))
    with pytest.raises(ClusterFailed):
        parse(reply(text, 1))


@pytest.mark.parametrize(
    ("program", "read"),
    [
        ("ip", read_addresses),
        ("udevadm", lambda node: read_nics(node.run)),
        ("findmnt", lambda node: guests.read_directory(node.run, "/sys")),
        ("findmnt", lambda node: guests.read_mounts(node.run)),
        ("zfs", lambda node: guests.read_replicas(node.run)),
        ("qm", lambda node: guests.is_running(node.run, "qemu", 100)),
        ("pvesh", lambda node: guests.read_volumes(node.run, "local")),
        ("pvesh", lambda node: backups.read_backups(node.run, "local", [100])),
    ],
)
async def test_a_failed_program_is_no_empty_list(tmp_path, program, read):
    node = FakeRoot(tmp_path)
    node.put("sys/class/net/eno1/device", "")
    node.program(program)
    await read(node)
    node.program(program, "exit 1")
    with pytest.raises(OutsideFailed):
        await read(node)


@pytest.mark.parametrize("done", [reply("Mem: "), reply("Mem: 1", 137)])
async def test_an_unknown_capacity(done):
    session = Mock(run=AsyncMock(return_value=done))
    assert isinstance((await read_capacities(lambda _: nullcontext(session), ["a"], {}))["a"], NoAnswer)


def test_a_pool_without_a_state_is_not_well():
    assert parse_degraded(reply("zfs  tank")) == ("the ZFS pool tank is in an unknown state",)


@pytest.mark.parametrize("version", ["", "Version:\n"])
async def test_a_package_does_not_get_the_version_of_another(tmp_path, version):
    node = FakeRoot(tmp_path)
    status = "Status: install ok installed\n"
    text = f"Package: pve-manager\n{status}Version: 9\n\nPackage: qemu-server\n{status}{version}\n"
    node.put("var/lib/dpkg/status", text)
    with pytest.raises(ClusterFailed, match="qemu-server"):
        parse_installed(await node.run(installed_command()))


@pytest.mark.parametrize(
    ("row", "is_usable"), [({"ctime": 5}, True), ({"size": 5}, False), ({"ctime": None}, False)]
)
async def test_a_backup_without_a_time_or_size_is_listed(tmp_path, row, is_usable):
    node = FakeRoot(tmp_path)
    name = {"volid": "nas:backup/vzdump-lxc-100-x.tar"}
    listed = json.dumps([{"ctime": 9, "size": 1} | name, row | name], separators=(",", ":"))
    node.program("pvesh", f"echo '{listed}'")
    assert [not backup.defect for backup in await backups.read_backups(node.run, "nas", [100])] == [
        False,
        is_usable,
    ]


@pytest.mark.parametrize(("text", "settings"), [("", {}), ("name:\nlock: \nonboot: 1\n", {"onboot": "1"})])
async def test_a_guest_with_empty_settings_is_listed(tmp_path, text, settings):
    node = FakeRoot(tmp_path)
    node.put("etc/pve/nodes/a/lxc/100.conf", text)
    assert [guest.config.settings for guest in await guests.read_guests(node.run, "a")] == [settings]


async def test_tokens_that_cannot_be_listed_are_not_absent(tmp_path):
    node = FakeRoot(tmp_path)
    user = "provd@pve"
    node.put("etc/pve/priv/authorized_keys", "")
    node.program("pveum", f"""[ "$2" = list ] && echo '[{{"userid":"{user}"}}]'""")
    with pytest.raises(ClusterFailed, match="tokens"):
        await find_other_credentials(Mock(run=node.run), Mock(token=Mock(user=user)))
