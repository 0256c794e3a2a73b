"""Reports about installations, restarts and copies, with empty fields and with scripts that fail."""

import json
from unittest.mock import AsyncMock, Mock

import pytest
from attrs import evolve

from provd.admin.self_backup.nodes import list_copies, put_copy
from provd.baremetal.installer.log import EXITED, MAIN, parse_log
from provd.cluster.create.commands import parse_created
from provd.cluster.drain.restart import Restart
from provd.domain.errors import OutsideFailed
from provd.host_os.apt.checks import check_updates
from provd.host_os.apt.replies import parse_updates
from provd.host_os.ceph.osds import services_on
from provd.host_os.network import read_management
from provd.host_os.profile.current_settings import read_current_settings
from provd.provisioning.selftest.verify import parse_installed, unread
from provd.proxmox.credentials.commands import parse_host_keys, parse_ticket, parse_token
from provd.proxmox.read.cluster.survey_parse import parse_ceph_nodes
from provd.proxmox.read.node.nics import parse_ip_address
from provd.recovery.replace.corosync_key import uses_key
from provd.system.ssh.ssh_client import Completed
from provd.updates.kernel_trial import read_trial
from support.fake_root import FakeRoot

TOKEN = {"full-tokenid": "provd@pve!read", "value": "00000000-0000-4000-8000-000000000000"}
FINGERPRINT = "sha256 Fingerprint=" + ":".join(["AB"] * 32)


def answers(text, status=0):
    return AsyncMock(return_value=Completed(status, text, ""))


@pytest.mark.parametrize(
    ("read", "whole", "gap"),
    [
        (read_trial, "state none\nold \nnew \nend", "state \nend"),
        (lambda run: Restart(run, "a", "b").progress(), "boot 1\nstarted \nend", "boot \nend"),
        (lambda run: services_on(run, ["a"]), '{"mon": {"b": ["b"]}, "osd": {}}', "{}"),
        (lambda run: services_on(run, ["a"]), '{"mon": {"b": ["b"]}}', '{"mon": {}, "osd": {}}'),
    ],
)
async def test_a_gap_or_a_failure_is_refused(read, whole, gap):
    await read(answers(whole))
    for run in (answers(gap), answers(""), answers(whole, 1)):
        with pytest.raises(OutsideFailed):
            await read(run)


@pytest.mark.parametrize(
    ("read", "text", "status"),
    [
        (read_management, "", 1),
        (read_management, "iface vmbr0 inet static\n address \n gateway 10.0.0.1\n", 0),
        (lambda run: list_copies(Mock(run=run)), "", 1),
        (lambda run: put_copy(Mock(run=run), None), " 4096\n", 0),
    ],
)
async def test_no_value_is_made_up(read, text, status):
    with pytest.raises(OutsideFailed):
        await read(answers(text, status))


async def test_present_settings_that_are_cut_off_in_their_last_part(tmp_path):
    async def run(command):
        return evolve(await FakeRoot(tmp_path).run(command), exit_status=137)

    with pytest.raises(OutsideFailed, match="did not report its settings"):
        await read_current_settings(run, None)


@pytest.mark.parametrize(
    ("parse", "text", "value"),
    [
        (parse_host_keys, "host keys: ,ssh-rsa A,", ["ssh-rsa A"]),
        (parse_ticket, "PVE:provd@pve:1::", None),
        *((parse_token, json.dumps(TOKEN | {key: gap}), None) for key in TOKEN for gap in ("", None)),
        (
            lambda text: len(parse_ip_address(text)),
            "2: a:\n link/none\n3: b:\n link/ether 02:00:00:00:00:01",
            1,
        ),
    ],
)
def test_an_empty_field_is_no_value(parse, text, value):
    assert parse(text) == value


@pytest.mark.parametrize("text", [f"sha256 Fingerprint=\n{json.dumps(TOKEN)}", f"{FINGERPRINT}\n{{}}"])
def test_a_new_cluster_needs_its_certificate_and_token(text):
    parse_created(f"{FINGERPRINT}\n{json.dumps(TOKEN)}")
    with pytest.raises(OutsideFailed):
        parse_created(text)


@pytest.mark.parametrize("text", ["", "crypto_hash:\nsecauth: off", "secauth:\non"])
async def test_an_empty_setting_proves_no_authentication(text):
    assert not await uses_key(Mock(run=answers(text)), avoid="a")


@pytest.mark.parametrize(("main", "percent"), [("", None), ("INFO: progress  5.0 % - \nERROR: ", 5)])
def test_a_gap_in_the_log_of_the_installer_proves_nothing(main, percent):
    found = parse_log(f"{EXITED}\n==> {MAIN} <==\n{main}\n")
    assert found.percent == percent
    assert found.wrote_nothing is False


def test_an_empty_checksum_is_no_changed_disk():
    assert "the data disk" in unread(parse_installed(Completed(0, "data \nend", ""), None))


def test_an_osd_that_has_never_started_hides_no_other():
    found = parse_ceph_nodes({"mon": {"a@a": {}}, "osd": [{"id": 0}, {"id": 1, "hostname": "b"}]}, "a")
    assert found == {"a", "b"}


def test_repositories_are_not_right_for_an_unknown_release():
    found = parse_updates(Completed(0, "codename \nsuite bookworm a\ncomponent pve-test\nend", ""))
    check = check_updates("a", found)[0]
    assert check.result == "warning"
    assert "/etc/os-release" in check.advice
