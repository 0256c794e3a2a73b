"""`provd` commands that use a running daemon."""

import json
import os
import pty
import pwd
import re
from contextlib import suppress
from functools import partial
from hashlib import sha256
from pathlib import Path

import click
import pytest
import trio

from deploy.lab.homelab import free_port
from package.baremetal.images.iso_maker import make_iso
from provd.domain.lifecycle import State
from provd.system.http.local_socket import NAME
from support.daemon.command import Ended, provd, provd_as
from support.daemon.forked import start_provd
from support.daemon.live_image import IMAGE
from support.daemon.world import World
from support.timeouts import TIMEOUT


@pytest.mark.real  # The command draws its progress in real time.
async def test_rebuild_a_host_and_wait(world: World) -> None:
    """A terminal shows the steps, and `operation log -f` the log. Both continue after a crash of provd."""
    await world.start()
    run = partial(provd, config=world.lab.configuration)
    machine = world.machine()
    added = await run(
        "host", "register", machine.mac, "--type", "nuc", "--serial", machine.serial, "-o", "json"
    )
    assert json.loads(added.out)["hostname"] == "nuc1"
    unsure = await run("host", "rebuild", "nuc1")
    assert unsure.status == 2
    assert "Confirm it with --yes" in unsure.err

    leader, follower = pty.openpty()
    result = world.lab.directory / "out"
    log = world.lab.directory / "log"
    environ = {**os.environ, "PROVD_SERVER": str(world.lab.directory / "run" / NAME), "TERM": "xterm"}
    rebuild = start_provd(
        ["host", "rebuild", "nuc1", "--wait", "--yes", "-o", "json"],
        out=result,
        err=Path(os.ttyname(follower)),
        environ=environ,
    )
    shown: list[bytes] = []

    async def read_terminal() -> None:
        with suppress(OSError):  # after the last line, when nobody has the terminal open
            while data := await trio.to_thread.run_sync(os.read, leader, 4096, abandon_on_cancel=True):
                shown.append(data)

    async with trio.open_nursery() as nursery:
        nursery.start_soon(read_terminal)
        with trio.fail_after(TIMEOUT):
            while (await world.host({"id": 1}))["operation_id"] is None:
                await trio.sleep(0.02)
            follow = start_provd(["operation", "log", "-f", "nuc1"], out=log, err=log, environ=environ)
            while "installation started" not in (log.read_text() if log.exists() else ""):
                await trio.sleep(0.02)
        await world.restart_killed()
        world.power_on(machine)
        await world.hold_at(machine, {"id": 1}, State.INSTALLING)
        with trio.fail_after(TIMEOUT):
            while b"Waiting for the installer to report that it is done" not in b"".join(shown):
                await trio.sleep(0.02)
            world.release()
            assert await rebuild.wait() == 0, b"".join(shown).decode()
            assert await follow.wait() == 0, log.read_text()
        os.close(follower)
    os.close(leader)
    assert json.loads(result.read_text())["outcome"] == "done"
    steps = click.unstyle(b"".join(shown).decode())
    assert "✓ Ready" in steps
    assert "installation of nuc1 done" in log.read_text()
    status = await run("status")
    assert "1 ready" in status.out
    hardware = await run("host", "hardware", "nuc1")
    assert "31.5 GiB" in hardware.out
    assert "Samsung SSD 980 PRO 1TB" in hardware.out


async def test_exit_codes(world: World) -> None:
    """Each kind of error has its own."""
    run = partial(provd, config=world.lab.configuration)
    down = await run("host", "list")
    assert down.status == 4
    assert "provd is not running" in down.err
    await world.start()
    await world.register(world.machine())
    wrong = await run("host", "show", "nuc7")
    assert wrong.status == 1
    assert wrong.err == "Error: Host nuc7 not found. Did you mean nuc1?\n"
    assert (await run("host", "protect", "nuc1", "it has the photos")).status == 0
    blocked = await run("host", "rebuild", "nuc1", "--yes")
    assert blocked.status == 3
    assert "it has the photos" in blocked.err
    assert (await run("preflight", "nuc1")).status == 3
    assert (await run("host", "unprotect", "nuc1")).status == 0
    assert (await run("preflight", "nuc1")).status == 0
    checked = await run("cluster", "check")
    assert "1 of 1 votes present, 1 needed: quorate" in checked.out


async def test_hosts_are_defined_in_a_file(world: World) -> None:
    """`apply` shows the changes first, and never starts a rebuild. `export` writes such a file."""
    await world.start()
    run = partial(provd, config=world.lab.configuration)
    file = world.lab.directory / "hosts.yaml"

    async def apply(content: str, *options: str) -> Ended:
        file.write_text(content)
        return await run("apply", str(file), *options)

    # YAML 1.1 has a number that looks like this MAC address.
    definition = (
        "hosts:\n- mac: 52:54:00:12:34:56\n  server_type: nuc\n  options:\n    timezone: Asia/Tokyo\n"
    )
    plan = await apply(definition, "--dry-run")
    assert plan.status == 5
    assert plan.out.splitlines() == [
        "HOST    SETTING           NOW  NEW",
        "+ nuc1  hostname          -    nuc1",
        "        mac               -    52:54:00:12:34:56",
        "        server_type       -    nuc",
        "        options.timezone  -    Asia/Tokyo",
    ]
    unsure = await apply(definition)
    assert unsure.status == 2
    assert "Confirm it with --yes" in unsure.err
    assert "No hosts yet" in (await run("host", "list")).err
    assert (await apply(definition, "--yes")).status == 0
    assert (await apply(definition, "--dry-run")).status == 0

    invalid = await apply(definition.replace("Asia/Tokyo", "Tokyo\n    raid: raid9") + "- mac: x\n", "--yes")
    lines = [line.removeprefix("Error: ").removeprefix(f"{file}:") for line in invalid.err.splitlines()]
    assert [line.split(": ")[:2] for line in lines] == [
        ["5", "hosts[0].options.timezone"],
        ["6", "hosts[0].options.raid"],
        ["7", "hosts[1].mac"],
        ["7", "hosts[1].server_type"],
    ]
    impossible = await apply(definition.replace("nuc", "tower"), "--yes")
    assert impossible.status == 3
    assert "no server type 'tower'" in impossible.err

    assert (await run("export", str(file), "--yes")).status == 0
    exported = file.read_text()
    assert (await apply(exported, "--dry-run")).status == 0
    assert (await run("export")).out == exported
    assert "nuc1" in json.loads((await run("export", "-o", "ansible")).out)["_meta"]["hostvars"]
    assert "No operation" in (await run("operation", "list", "--all")).err


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
@pytest.mark.real
async def test_other_users_are_told_how_to_get_access(world: World) -> None:
    await world.start()
    nobody = pwd.getpwnam("nobody").pw_uid
    refused = await provd_as(nobody, "status", PROVD_SERVER=str(world.lab.directory / "run" / NAME))
    assert refused.status == 4
    assert refused.out == ""
    assert "Use sudo, or join the group provd" in refused.err


async def test_images_are_uploaded(world: World) -> None:
    """provd itself cannot read the file of the user."""
    await world.start()
    run = partial(provd, config=world.lab.configuration)
    assert (await run("image", "remove", IMAGE, "--yes")).status == 0
    iso = make_iso(world.lab.directory / "a.iso")
    digest = sha256(iso.read_bytes()).hexdigest()
    wrong = await run("image", "import", str(iso), "--sha256", "0" * 64)
    assert wrong.status == 1
    assert "was expected" in wrong.err
    imported = await run("image", "import", str(iso), "--sha256", digest, "--name", "new", "--default")
    assert imported.status == 0, imported.err
    assert imported.out == "Imported new as the default\n", imported.err
    assert re.search(r"new +9\.2-1 .* default", (await run("image", "list")).out)
    assert (await run("image", "verify", "new")).out == "new is valid\n"
    assert (await run("image", "remove", "new", "--yes")).status == 0
    assert "No images yet" in (await run("image", "list")).err


async def test_boots_a_tool_once(world: World) -> None:
    """The machine downloads it from provd, at its next boot only."""
    await world.start()
    run = partial(provd, config=world.lab.configuration)
    machine = world.machine()
    host = await world.register(machine)
    kernel = (bytes(0x202) + b"HdrS").ljust(50_000)
    (world.lab.directory / "memtest.bin").write_bytes(kernel)
    imported = await run("image", "import", str(world.lab.directory / "memtest.bin"))
    assert "provd host boot-once HOST memtest.bin" in imported.out, imported.err
    assert re.search(r"memtest.bin +program", (await run("image", "list")).out)

    boot = await run("host", "boot-once", host["hostname"], "memtest.bin", "--arguments", "nosmp")
    assert boot.status == 0, boot.err
    assert "boots memtest.bin at its next PXE boot" in boot.err, boot.err
    script = (await world.client.get(f"/ipxe/{machine.mac}")).text
    [base] = re.findall("(?m)^set base (.+)$", script)
    assert (await world.client.get(f"{base}/program")).content == kernel
    assert "set base" not in (await world.client.get(f"/ipxe/{machine.mac}")).text
    late = await run("host", "boot-once", host["hostname"], "--cancel")
    assert late.status == 1
    assert "tool is set for the next PXE boot" in late.err
    assert (await run("image", "remove-tool", "memtest.bin", "--yes")).status == 0


async def test_login_from_another_machine(world: World) -> None:
    """An admin confirms the code. Another certificate is refused, and a logout revokes the token."""
    port = free_port()
    url = f"https://127.0.0.1:{port}"
    world.configure(lambda document: document.update(https={"listen": f"127.0.0.1:{port}"}))
    await world.start()
    fingerprint = (await provd("sign-in", config=world.lab.configuration)).err.splitlines()[-1]
    elsewhere = partial(provd, XDG_CONFIG_HOME=str(world.lab.directory / "home"))
    refused = await elsewhere("login", url, "--fingerprint", "AA" * 32)
    assert refused.status == 1
    assert "does not match --fingerprint" in refused.err

    logins: list[Ended] = []

    async def login() -> None:
        logins.append(await elsewhere("login", url, "--fingerprint", fingerprint))

    async with trio.open_nursery() as nursery:
        nursery.start_soon(login)
        with trio.fail_after(TIMEOUT):
            while not (
                codes := re.findall(r'id="login-([A-Z-]+)"', (await world.client.get("/access")).text)
            ):
                assert not logins, logins[0].err
                await trio.sleep(0.05)
        await world.client.post(f"/api/logins/{codes[0]}", json={"role": "view"})
    assert logins[0].status == 0, logins[0].err
    assert codes[0] in logins[0].err
    assert (await elsewhere("host", "list")).status == 0
    forbidden = await elsewhere("token", "list")
    assert forbidden.status == 1
    assert "has the role view" in forbidden.err
    assert (await elsewhere("logout")).status == 0
    tokens = (await world.call("GET", "/api/tokens"))["tokens"]
    assert [token["state"] for token in tokens if "@" in token["name"]] == ["revoked"]
