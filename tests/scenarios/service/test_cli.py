"""`provd` commands as separate processes: output, exit codes, and their effect on a running daemon."""

import os
import pwd
import re
import signal
from collections.abc import Callable, Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import httpx
import pytest
import trio
import yaml

from deploy.lab.homelab import CLUSTER_PASSWORD, ROOT_PASSWORD_HASH, Lab, free_port, prepare
from provd import __version__
from provd.system.http import http_client
from scenarios.cluster.connecting import forget_cluster
from support.daemon.command import Ended, provd, provd_as
from support.daemon.world import Json, World
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    """The files of a daemon that does not run."""
    return prepare(tmp_path / "lab", port=free_port())


def edit(lab: Lab, change: Callable[[Json], object]) -> None:
    document = yaml.safe_load(lab.configuration.read_text())
    change(document)
    lab.configuration.write_text(yaml.safe_dump(document))


async def test_version_and_help() -> None:
    """They need no configuration. A missing argument is an error with exit code 2."""
    assert await provd("--version") == Ended(0, f"provd {__version__}\n", "")
    assert "--help-all" in (await provd("--help")).out
    usage = await provd("--help-all")
    assert usage.status == 0
    for command in ("serve", "check-config", "sign-in", "token"):
        assert command in usage.out
    ended = await provd("token", "create")
    assert ended.status == 2
    assert ended.out == ""
    assert "Missing argument 'NAME'" in ended.err


async def test_a_good_configuration_is_shown_without_its_secrets(lab: Lab) -> None:
    """check-config also prints the defaults."""
    shown = await provd("check-config", config=lab.configuration)
    assert shown.status == 0
    assert shown.err == ""
    assert "2 server types: gpu-node, nuc" in shown.out
    assert "join_fingerprint" in shown.out
    assert "timezone: UTC" in shown.out
    assert ROOT_PASSWORD_HASH not in shown.out
    assert CLUSTER_PASSWORD not in shown.out


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda lab: edit(lab, lambda d: d["server"].update(colour="red")), ["provisioning.yaml:", "colour"]),
        (lambda lab: lab.configuration.unlink(), ["provisioning.yaml"]),
        (lambda lab: (lab.directory / "cluster-password").unlink(), ["cluster-password"]),
        (lambda lab: (lab.directory / "cluster-password").chmod(0o644), ["cluster-password"]),
        (lambda lab: (lab.directory / "server-types.yaml").write_text("nuc: ["), ["server-types.yaml:"]),
    ],
    ids=["unknown key", "no file", "no password", "open password", "server types"],
)
async def test_an_invalid_configuration_is_reported(
    lab: Lab, change: Callable[[Lab], object], words: list[str]
) -> None:
    """check-config and serve name the file. Exit code 2 keeps systemd from trying again."""
    change(lab)

    async def check(command: str) -> None:
        ended = await provd(command, config=lab.configuration)
        assert ended.status == 2, command
        assert ended.out == "", command
        assert all(word in ended.err for word in words), ended.err
        assert "Traceback" not in ended.err

    async with trio.open_nursery() as nursery:
        nursery.start_soon(check, "check-config")
        nursery.start_soon(check, "serve")
    assert not (lab.directory / "state" / "provd.db").exists()


async def test_signals(world: World) -> None:
    """SIGHUP reloads the server types, and SIGINT stops the daemon."""
    await world.start()
    assert world.daemon is not None
    types = world.lab.directory / "server-types.yaml"

    async def hang_up() -> Json:
        """Returns the activity row about the reload."""
        before = len((await world.call("GET", "/api/activity"))["activity"])
        assert world.daemon is not None
        world.daemon.send_signal(signal.SIGHUP)
        with trio.fail_after(TIMEOUT):
            while len(lines := (await world.call("GET", "/api/activity"))["activity"]) == before:
                await trio.sleep(0.02)
        newest: Json = lines[0]
        return newest

    # The file has not changed, so this is the effect of the signal.
    assert (await hang_up())["event"] == "server_types.reloaded"
    document = yaml.safe_load(types.read_text())
    document["server_types"]["tower"] = {**document["server_types"]["nuc"], "hostname_prefix": "tower"}
    types.write_text(yaml.safe_dump(document))
    await hang_up()
    known = (await world.call("GET", "/api/server-types"))["server_types"]
    assert {disk["key"] for disk in known} == {"nuc", "gpu-node", "tower"}
    world.daemon.send_signal(signal.SIGINT)
    with trio.fail_after(TIMEOUT):
        assert await world.daemon.wait() == 0


async def test_tokens_are_created_and_revoked_without_a_restart(world: World) -> None:
    """They are shown once. A revoked token stays revoked after a restart."""
    await world.start()
    config = world.lab.configuration
    made = await provd("token", "create", "laptop", config=config)
    token = made.out.strip()
    assert made.status == 0
    assert re.fullmatch(r"provd_[A-Za-z0-9_-]{43}", token)
    headers = {"Authorization": f"Bearer {token}"}

    again = await provd("token", "create", "laptop", config=config)
    assert again.status == 1
    assert again.out == ""
    assert again.err == "Error: The token 'laptop' already exists. Revoke it first or use another name\n"

    assert (await world.client.get("/api/hosts", headers=headers)).status_code == 200
    listed = await provd("token", "list", config=config)
    lines = {line.split()[0]: line for line in listed.out.splitlines()}
    assert set(lines) == {"NAME", "environment", "laptop"}
    assert re.fullmatch(r"laptop +operate +valid +\S+ \d\d:\d\d +never +\d+ s ago", lines["laptop"])
    assert token not in listed.out

    assert (await provd("token", "revoke", "laptop", config=config)).status == 0
    assert (await world.client.get("/api/hosts", headers=headers)).status_code == 401
    gone = await provd("token", "revoke", "laptop", config=config)
    assert gone.status == 1
    assert "There is no valid token laptop" in gone.err
    assert (await provd("token", "revoke", "environment", config=config)).status == 0
    await world.restart_killed()
    assert (await world.client.get("/api/hosts")).status_code == 401


def browser_of(world: World) -> httpx.AsyncClient:
    """Without persistent connections, because the daemon may be killed between two requests."""
    return httpx.AsyncClient(
        trust_env=False,
        timeout=TIMEOUT,
        base_url=world.public_url,
        limits=httpx.Limits(max_keepalive_connections=0),
    )


async def test_sign_in_over_https(world: World) -> None:
    """`provd sign-in` prints the fingerprint of the certificate. The session survives a restart."""
    port = free_port()
    world.configure(lambda document: document.update(https={"listen": f"127.0.0.1:{port}"}))
    await world.start()
    made = await provd("sign-in", "--user", "anna", config=world.lab.configuration)
    where, _, token = made.out.strip().partition("?token=")
    assert where == f"https://127.0.0.1:{port}/sign-in"
    async with http_client.open_client(fingerprint=made.err.splitlines()[-1]) as browser:
        origin = {"Origin": f"https://127.0.0.1:{port}"}
        signed_in = await browser.post(where, data={"token": token}, headers=origin)
        assert signed_in.status_code == 303
        assert "Secure" in signed_in.headers["Set-Cookie"]
        await world.restart_killed()
        page = await browser.get(f"https://127.0.0.1:{port}/")
        assert page.status_code == 200
        assert "anna" in page.text


async def test_each_start_logs_a_sign_in_link_until_one_was_used(world: World) -> None:
    """All of these links work, as long as provd has no cluster."""
    world.configure(forget_cluster)
    await world.start()
    await world.stop()
    await world.start()
    links = r"nobody has signed in yet: sign in at \S+/sign-in\?token=(\S+)"
    with trio.fail_after(TIMEOUT):
        while len(tokens := re.findall(links, world.log.read_text())) < 2:
            await trio.sleep(0.02)
    async with browser_of(world) as browser:
        headers = {"Origin": world.public_url}
        for token in tokens:
            signed_in = await browser.post("/sign-in", data={"token": token}, headers=headers)
            assert signed_in.status_code == 303
    await world.stop()
    await world.start()
    await world.stop()
    assert len(re.findall(links, world.log.read_text())) == 2


@pytest.fixture
def open_lab() -> Iterator[Lab]:
    """In a directory that other users can enter. pytest closes its own directories whenever it starts."""
    with TemporaryDirectory() as directory:
        Path(directory).chmod(0o711)
        yield prepare(Path(directory, "lab"), port=free_port())


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
async def test_files_created_by_root_belong_to_the_daemon(open_lab: Lab) -> None:
    """Commands open files as that user, and `check-config` finds those that only root can read.

    The daemon refuses to start as root.
    """
    lab = open_lab
    nobody = pwd.getpwnam("nobody")
    state = lab.directory / "state"
    os.chown(state, nobody.pw_uid, nobody.pw_gid)
    refused = await provd("serve", config=lab.configuration)
    assert refused.status == 1
    assert refused.out == ""
    assert "runuser -u nobody -- provd serve" in refused.err
    assert list(state.iterdir()) == []
    private = lab.directory / "of root"
    private.mkdir(mode=0o700)
    for command in (["sign-in"], ["backup", str(private / "provd.db")]):
        made = await provd_as(0, *command, PROVD_CONFIG=str(lab.configuration))
        assert made.status == 0, made.err
    assert {file.stat().st_uid for file in state.iterdir()} == {nobody.pw_uid}
    assert [file.name for file in private.iterdir()] == ["provd.db"]
    for unreadable in ("provisioning.yaml", "cluster-password"):
        checked = await provd_as(0, "check-config", PROVD_CONFIG=str(lab.configuration))
        assert checked.status == 2, checked.err
        assert unreadable in checked.err, checked.err
        lab.configuration.chmod(0o644)
