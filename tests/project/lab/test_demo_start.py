"""The start of the demo shows what it waits for, and names the cause if it cannot work."""

import os
import pwd
import socket
import subprocess
import sys
import sysconfig
import venv
from pathlib import Path

import httpx
import pytest

from deploy.lab.demo import owner, requirements
from deploy.lab.homelab import free_port, prepare
from deploy.lab.machine.root_directory import write_file
from deploy.lab.machine.ssh import sshd
from deploy.lab.machines import ALL_NODES
from deploy.lab.operator import wait_for_rebuilds
from deploy.lab.progress import CannotStart
from support.timeouts import TIMEOUT

DEPLOY = Path(__file__).parents[3] / "deploy"


def failed_demo(directory, *arguments, **settings):
    """Run `deploy/try`, which must fail without a sign-in link. Returns its messages."""
    usual = {"PROVD_PORT": str(free_port()), "TMPDIR": str(directory), "PROVD_VENV": sys.prefix}
    environ = os.environ | usual | settings
    done = subprocess.run(
        [DEPLOY / "try", *arguments], env=environ, capture_output=True, text=True, timeout=TIMEOUT
    )
    assert done.returncode == 1, done.stderr
    assert done.stdout == "", done.stderr
    assert done.stderr.startswith("checking this computer\n")
    assert "Traceback" not in done.stderr
    return done.stderr


def client_for(respond):
    return httpx.AsyncClient(base_url="http://127.0.0.1", transport=httpx.MockTransport(respond))


@pytest.mark.parametrize(
    ("name", "value"),
    [("PROVD_PORT", "65536"), ("PROVD_VENV", "/dev/null/venv"), ("PROVD_STATE_DIR", "/dev/null/state")],
)
def test_names_a_wrong_setting(tmp_path, name, value):
    assert name in failed_demo(tmp_path, **{name: value})


def test_stops_at_a_port_in_use_and_leaves_nothing(tmp_path):
    with socket.create_server(("127.0.0.1", port := free_port())):
        messages = failed_demo(tmp_path, PROVD_PORT=str(port))
    assert f"port {port}: Address already in use.\nChoose another port" in messages
    assert list(tmp_path.iterdir()) == []


def test_a_resumed_lab_needs_its_own_ports(tmp_path):
    port = prepare(tmp_path, port=free_port(), nodes=0, specs=()).ports.files
    with socket.create_server(("127.0.0.1", port)), pytest.raises(CannotStart, match=f"port {port}"):
        requirements.check_ports(tmp_path, free_port())


@pytest.mark.parametrize(
    ("program", "status", "cause"),
    [
        ("provd serve", 2, "provd has ended"),
        ("deploy.lab run", 0, "the simulator has ended"),
        ("deploy.lab ready", 1, "the demo did not get ready"),
        ("deploy.lab install", 1, "the installation did not finish"),
    ],
)
def test_names_the_program_that_has_ended_and_keeps_the_log(tmp_path, program, status, cause):
    python = f"""#!/bin/sh
        case "$2 $3" in
            "{program}") echo "its last message" >&2; exit {status};;
            "provd serve" | "deploy.lab run" | "deploy.lab ready") exec sleep 3600;;
        esac"""
    write_file(tmp_path / "bin/python", python, 0o755)
    arguments = ["--once"] if program == "deploy.lab install" else []
    messages = failed_demo(tmp_path, *arguments, PROVD_VENV=str(tmp_path))
    assert cause in messages
    assert "its last message" in messages
    log = Path(messages.split()[-1])
    assert log.is_file()
    assert set(tmp_path.iterdir()) == {tmp_path / "bin", log}


def test_notices_a_program_that_ends_right_after_it_was_seen_running(tmp_path):
    os.mkfifo(pipe := tmp_path / "may-end")
    python = f"""#!/bin/sh
        case "$2 $3" in
            "deploy.lab install") read -r _ <"{pipe}"; exit 1;;
            "provd serve" | "deploy.lab run") exec sleep 3600;;
        esac"""
    # `jobs` marks the ended job as reported, which bash can also do by itself.
    slow_kill = f"""kill() {{
            builtin kill "$@" || return
            [ "$*" = "-0 $ready" ] || return 0
            echo >"{pipe}"
            while builtin kill "$@"; do :; done
            jobs >/dev/null
        }}"""
    write_file(tmp_path / "bin/python", python, 0o755)
    write_file(tmp_path / "bashrc", slow_kill)
    messages = failed_demo(tmp_path, "--once", PROVD_VENV=str(tmp_path), BASH_ENV=str(tmp_path / "bashrc"))
    assert "the installation did not finish" in messages


def test_a_single_run_takes_a_port_that_no_outgoing_connection_gets(tmp_path):
    python = f"""#!/bin/sh
        case "$2 $3" in "deploy.lab check") echo "$@" >&2; exit 1;; esac
        exec "{sys.executable}" "$@"
        """
    write_file(tmp_path / "bin/python", python, 0o755)
    messages = failed_demo(tmp_path, "--once", PROVD_VENV=str(tmp_path), PROVD_PORT="")
    assert int(messages.split()[-1]) in range(20_000, 32_000)


def test_a_provd_that_is_installed_in_the_environment_is_tried(tmp_path):
    venv.create(tmp_path / "venv")
    [packages] = tmp_path.glob("venv/lib/*/site-packages")
    write_file(packages / "dependencies.pth", sysconfig.get_path("purelib"))
    write_file(packages / "provd/__init__.py", "")
    write_file(packages / "provd/__main__.py", "import deploy.lab; raise SystemExit('the installed one')")
    assert "the installed one" in failed_demo(tmp_path, PROVD_VENV=str(tmp_path / "venv"))


def test_a_silent_command_shows_progress_and_keeps_its_exit_status():
    script = f'. "{DEPLOY}/environment.sh"; with_progress sh -c "cat; exit 7"'
    with subprocess.Popen(["bash", "-c", script], stdin=subprocess.PIPE, stderr=subprocess.PIPE) as shell:
        assert shell.stderr.readline().endswith(b" s\n")
        shell.communicate()
    assert shell.returncode == 7


async def test_the_login_check_passes_and_leaves_nothing(tmp_path):
    await requirements.check_ssh(tmp_path)
    assert list(tmp_path.iterdir()) == []


async def test_refuses_a_user_without_a_login_shell(tmp_path, monkeypatch):
    user = pwd.struct_passwd((*pwd.getpwuid(os.geteuid())[:-1], "/bin/false"))
    monkeypatch.setattr(pwd, "getpwuid", lambda _: user)
    monkeypatch.setattr(sshd, "find_sshd", lambda: None)
    with pytest.raises(CannotStart, match=r"/bin/false, cannot log in.*\nRun deploy/try as a user who"):
        await requirements.check_ssh(tmp_path)


async def test_shows_why_sshd_does_not_start(tmp_path, monkeypatch):
    write_file(tmp_path / "sshd", "#!/bin/sh\necho Bad configuration option >&2; exit 255", 0o755)
    monkeypatch.setattr(sshd, "find_sshd", lambda: str(tmp_path / "sshd"))
    with pytest.raises(CannotStart, match=r"does not start.*Bad configuration option"):
        await requirements.check_ssh(tmp_path)


async def test_shows_why_a_plan_is_blocked_and_gives_up(autojump_clock, capsys):
    checks = [{"result": "ok", "message": "Quorum holds."}, {"result": "blocked", "message": "SSH fails."}]
    reply = {"hosts": [{"id": 1, "mac": "", "operation_id": None}], "verdict": "blocked", "checks": checks}
    async with client_for(lambda _: httpx.Response(200, json=reply)) as client:
        with pytest.raises(CannotStart, match=r"Timed out.*blocked\. SSH fails"):
            await wait_for_rebuilds(client, ())
    assert "  5 s: a rebuild is blocked. SSH fails.\n" in capsys.readouterr().err


async def test_only_a_resumed_lab_starts_with_an_offline_node(tmp_path, autojump_clock):
    lab = prepare(tmp_path, port=free_port(), nodes=0, specs=ALL_NODES)
    async with client_for(lambda _: httpx.Response(200)) as client:
        await owner.settle_in(lab, client, dead=False, is_resumed=True)
        with pytest.raises(CannotStart, match=r"pve3.* not online"):
            await owner.settle_in(lab, client, dead=False, is_resumed=False)


def test_a_node_has_its_locks_in_run_like_debian(tmp_path):
    lab = prepare(tmp_path, port=free_port())
    root = lab.machine(lab.specs[-1], pace=0, say=None).root
    (root / "var/lock/guest").touch()
    assert (root / "run/lock/guest").exists()
