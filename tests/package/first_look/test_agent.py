"""The agent with a stand-in for the Perl modules of Proxmox VE, whose handlers forward no request."""

import json
import os
import shlex

import pytest

from provd.first_look.advice import without_daemon_advice
from provd.first_look.login import open_login
from provd.proxmox.read.guests import MAY_USE
from support.fake_root import FakeRoot

MODULES = {
    "JSON.pm": """package JSON;
        sub to_json { my ($row) = @_; '{' . join(',', map { qq("$_": "$row->{$_}") } keys %$row) . '}' }
        1;""",
    "PVE/RPCEnvironment.pm": "package PVE::RPCEnvironment; sub setup_default_cli_env {} 1;",
    "PVE/API2.pm": """package PVE::API2;
        sub find_handler { $_[2] =~ /unknown/ ? () : (__PACKAGE__, $_[2]) }
        sub handle { die "no such storage\\n" if $_[1] =~ /broken/; return { path => $_[1], %{$_[2]} } }
        1;""",
}


@pytest.fixture
async def login(tmp_path, monkeypatch):
    node = FakeRoot(tmp_path)
    for path, text in {**MODULES, "etc/hostname": "pve1.home.arpa\n", "etc/pve/priv/key": ""}.items():
        node.put(path, text)
    node.program("pvesh", "exit 99")
    node.program("ssh", 'while [ "$1" != -- ]; do shift; done; exec sh -c "$3"')
    monkeypatch.setenv("PATH", f"{node.root}/usr/local/bin:{os.environ['PATH']}")
    for name in ("PROVD_ROOT", "PERL5LIB"):
        monkeypatch.setenv(name, str(node.root))
    async with open_login("root@pve1", print) as login:
        yield login


async def test_it_answers_its_own_paths_and_refuses_those_of_another_node(login):
    own = await login.get("pve1", "", "/nodes/pve1/storage?content=backup&enabled=1")
    assert json.loads(own.stdout) == {"path": "/nodes/pve1/storage", "content": "backup", "enabled": "1"}
    for path, error in {
        "/nodes/pve2/status": "is not a path of pve1",
        "/nodes/pve10/status": "is not a path of pve1",
        "/unknown": "No 'get' handler",
        "/broken": "no such storage",
    }.items():
        refused = await login.get("pve1", "", path)
        assert refused.exit_status == 255
        assert refused.stdout == ""
        assert error in refused.stderr


async def test_it_passes_on_status_and_long_output_also_from_a_peer(login):
    for node in ("pve1", "pve2"):
        done = await login.run(node, "192.0.2.2", "head -c 900000 /dev/zero | tr '\\0' x; echo Ö >&2; exit 7")
        assert done.exit_status == 7
        assert done.stdout == "x" * 900_000
        assert done.stderr == "Ö\n"


CONFIGURATION = {
    "cipassword: x y": "cipassword: hidden",
    'env: A="b" C=\\n': "env: hidden",
    "entrypoint: redis --requirepass x": "entrypoint: hidden",
    "lxc.environment.runtime = A=b": "lxc.environment.runtime = hidden",
    "lxc.hook.pre-start: /root/hook -u me:x": "lxc.hook.pre-start: /root/hook",
    'args: -a osk="a b" -b file=/a,data=/x -c "d"': 'args: -a osk=hidden -b file=/a,data=hidden -c "d"',
    "args: -cdrom https://me:x@nas/a.iso": "args: -cdrom https://hidden@nas/a.iso",
    "lxc.mount.entry: a a cifs pass=x,create=dir": "lxc.mount.entry: a a cifs pass=hidden,create=dir",
    '#my "key"': "#",
    "#qmdump#map:scsi0:drive-scsi0:local:raw:": None,
    "scsi0: local:100/vm-100-disk-0.raw,backup=0": None,
    "": None,
    "[snapshot]": None,
    "name: env: x": None,
}


@pytest.mark.parametrize(
    "head", ["", "/nodes/pve1/vzdump/extractconfig?volume=a ", "pve1/lxc/100.conf 12 34 "]
)
async def test_it_hides_passwords_and_notes_of_guests(login, head):
    printed = CONFIGURATION
    sent = [hidden or line for line, hidden in CONFIGURATION.items()]
    if ".conf" in head:  # Its script leaves the notes out.
        printed, sent = ("\t".join(line for line in lines if line[:1] != "#") for lines in (printed, sent))
    else:
        printed, sent = (json.dumps("\n".join(lines)) for lines in (printed, sent))
    other = '/cluster/replication [{"comment": "test env: weekly"}]'
    done = await login.run("pve1", "", shlex.join(["printf", "%s\\n", head + printed, other]))
    assert done.stdout.splitlines() == [head + sent, other]


@pytest.mark.parametrize(
    ("section", "may_use"),
    [
        ("pbs: one", True),
        ("nfs: one\n\tpath /mnt/pve/up\n\tserver nas", True),
        ("nfs: one\n\tpath /mnt/pve/up\n\tserver new", False),
        ("dir: one\n\tpath /auto/disk", False),
        ("lvmthin: one\n\tvgname my-vg\n\tthinpool data", True),
        ("lvm: one\n\tvgname my-vg", True),
        ("lvm: one\n\tvgname my", False),
        ("nfs: one\n\tpath /mnt/pve/down", False),
        ("cifs: one", False),
        ("dir: one\n\tpath /mnt/pve/down", True),
        ("dir: one\n\tpath /mnt/pve/down\n\tis_mountpoint yes", False),
        ("dir: one\n\tpath /mnt/pve/down\n\tis_mountpoint /mnt/pve/up", True),
        ("dir: one\n\tpath /mnt/pve/new", False),
        ("zfspool: one\n\tpool tank/up", True),
        ("zfspool: one\n\tpool tank/down", False),
        ("lvmthin: one\n\tvgname my-vg\n\tthinpool other", False),
        ("pbs: one-more\n\ndir: other\n\tpath /mnt/pve/up", False),
    ],
)
async def test_a_storage_that_pvestatd_does_not_list_is_used_only_if_it_is_mounted(
    tmp_path, section, may_use
):
    node = FakeRoot(tmp_path)
    node.put("etc/pve/storage.cfg", f"{section}\n\nnfs: last\n\tpath /mnt/pve/up\n")
    node.put("mnt/pve/down/dump/file", "")
    node.program(
        "findmnt", "printf '%s\\n' '/mnt/pve/up nas:/up nfs' '/tank/up tank/up zfs' '/auto a autofs'"
    )
    node.put("auto/disk/dump/file", "")
    node.put("sys/block/dm-3/dm/name", "my--vg-data-tpool\n")
    done = await node.run(f"PROVD_ACTIVE_STORAGES=other\n{MAY_USE}may_use one")
    assert (done.exit_status == 0) == may_use
    assert ("as active" in done.stderr) == (not may_use)


@pytest.mark.parametrize(
    ("advice", "left"),
    [
        (
            "Tick “Backup”. Then run `provd cluster check`. See `provd manual forecast`.",
            "Tick “Backup”. See `provd manual forecast`.",
        ),
        (
            "If you save it in another way, mark it as expendable.",
            "If you save it in another way, ignore it here.",
        ),
        ("`provd host guests pve1` shows more. Otherwise restore it.", "Restore it."),
        ("Run `provd cluster import`.", "Check that by hand, or correct it and run this check again."),
    ],
)
def test_advice_that_needs_the_daemon_is_left_out(advice, left):
    assert without_daemon_advice([advice]) == [left]
