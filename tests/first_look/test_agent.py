"""The agent with a stand-in for the Perl modules of Proxmox VE, whose handlers forward no request."""

import json
import os

import pytest

from fake_root import FakeRoot
from provd.first_look.advice import without_daemon_advice
from provd.first_look.login import open_login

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
        assert (refused.exit_status, refused.stdout, error in refused.stderr) == (255, "", True)


async def test_it_passes_on_status_and_long_output_also_from_a_peer(login):
    for node in ("pve1", "pve2"):
        done = await login.run(node, "192.0.2.2", "head -c 900000 /dev/zero | tr '\\0' x; echo Ö >&2; exit 7")
        assert (done.exit_status, done.stdout, done.stderr) == (7, "x" * 900_000, "Ö\n")


@pytest.mark.parametrize(
    ("printed", "sent"),
    [
        (
            "a.conf 1 2 cipassword: x y\tenv: A=b\tname: env: x",
            "a.conf 1 2 cipassword: hidden\tenv: hidden\tname: env: hidden",
        ),
        (
            r'/path "#my \"key\"\n#x\\n\ncipassword: a\"b\nname: a\n#qmdump#map:scsi0:\nenv: A=b"',
            r'/path "#\n#\ncipassword: hidden\nname: a\n#qmdump#map:scsi0:\nenv: hidden"',
        ),
    ],
)
async def test_it_hides_passwords_and_notes_of_guests(login, printed, sent):
    assert (await login.run("pve1", "", f"printf %s '{printed}'")).stdout == sent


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
