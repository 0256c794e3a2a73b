"""`provd recovery check --ssh` agrees with the daemon, changes nothing, and ends in time."""

import json
import os
import re
import shutil
import tempfile
from functools import partial

import pytest
import trio
from attrs import evolve

from deploy.lab.cluster.state import Storage
from deploy.lab.machine.root_directory import write_file
from provd.first_look.login import AgentSession
from provd.system.keys import KeyPair
from provd.web.recovery.forecast_views import forecast_view
from scenarios.first_look.owners_ssh import install_ssh, look
from scenarios.homelabs.builder import build
from scenarios.homelabs.generator import DAY, Backup, Disk, Guest, Homelab, draw
from scenarios.homelabs.owner import Owner
from scenarios.homelabs.seeds import chosen_seeds
from scenarios.recovery.faulty_programs import faulty, held
from scenarios.steps.lab_digest import LabDigest
from support.daemon.command import provd

NODES = ("pve1", "pve2", "pve3")
BY_THE_LAB = re.compile("/var/log/|/var/lib/zfs(/imported)?$")
"""Logs, and the empty directory that each call of the simulated zpool creates."""


def small_homelab():
    """Each node has a container with a backup on the NAS."""
    guest = Guest(vmid=0, name="", node="", kind="lxc", disks=(Disk("rootfs", "local-lvm"),))
    guests = tuple(
        evolve(guest, vmid=101 + number, name=f"app{number}", node=node, backups=(Backup("nas", DAY),))
        for number, node in enumerate(NODES)
    )
    storages = dict.fromkeys(("local", "local-lvm", "nas"), NODES)
    return Homelab(nodes=NODES, storages=storages, victim="pve3", failure="machine", guests=guests)


def guests_of(view):
    return {node["node"]: [scenario["guests"] for scenario in node["scenarios"]] for node in view["nodes"]}


def outcomes(found):
    scenarios = (forecast.scenarios[0] for forecast in found.forecasts if forecast.scenarios)
    return {guest.vmid: str(guest.outcome) for scenario in scenarios for guest in scenario.guests}


@pytest.mark.simulated
@pytest.mark.parametrize("seed", chosen_seeds("2"))
async def test_it_changes_nothing_and_agrees_with_the_daemon(tmp_path, monkeypatch, simulation, seed):
    async with build(tmp_path / "lab", evolve(draw(seed), provd="outside")) as site:
        world = site.world
        owner = Owner(site)
        install_ssh(world, monkeypatch)
        (temporary := tmp_path / "temporary").mkdir()
        monkeypatch.setattr(tempfile, "tempdir", str(temporary))
        await world.stop()
        before = LabDigest(world, simulation.lockstep).take()
        found = await look()
        changed = LabDigest(world, simulation.lockstep).take() ^ before
        assert [path for path in changed if not BY_THE_LAB.search(path[0])] == []
        assert [*temporary.iterdir()] == []

        await world.start()
        await owner.connect()
        for host in (await world.call("GET", "/api/hosts"))["hosts"]:
            await world.call("POST", f"/api/hosts/{host['id']}/snapshots")
        expected = await world.call("POST", "/api/recovery/check", {})
        view = json.loads(json.dumps(forecast_view(found.forecasts, (), found.gaps)))
        assert guests_of(view) == guests_of(expected)
        assert re.findall(r"`provd (?!manual)[^`]*`|expendable\.|alarm|installer", json.dumps(view)) == []


@pytest.fixture
async def site(tmp_path, monkeypatch):
    async with build(tmp_path / "lab", small_homelab()) as site:
        await site.world.stop()
        install_ssh(site.world, monkeypatch)
        yield site


@pytest.mark.simulated
async def test_no_secret_leaves_a_node_and_each_command_is_shown_first(site, monkeypatch):
    root = site.machines["pve2"].root
    replies = []
    shown = []
    with site.world.cluster.edit() as state:
        secrets = {"cipassword": "CANARY1", "env": 'KEY="CANARY2"', "description": "CANARY3"}
        for config in (
            state.guests[1].config,
            *(detail["config"] for detail in state.storages[-1].backup_details.values()),
        ):
            config |= secrets | {"lxc.environment.runtime": "KEY=CANARY4"}
    for name, line in {
        "etc/fstab": "//nas/photos /mnt/photos cifs username=me,password=CANARY5 0 0",
        "etc/network/interfaces": "iface wlan0 inet dhcp\n\twpa-psk CANARY6",
        "etc/shadow": "root:CANARY7",
        "etc/pve/priv/storage/nas.pw": "CANARY8",
    }.items():
        write_file(root / name, f"{(root / name).read_text() if (root / name).exists() else ''}\n{line}\n")
    receive = AgentSession.receive
    write = AgentSession._write

    def record(login, line):
        replies.extend(bytes.fromhex(word.decode()) for word in line.split()[3:])
        receive(login, line)

    def require_shown(login, peer, number, verb, text):
        assert text in shown[-1]
        write(login, peer, number, verb, text)

    monkeypatch.setattr(AgentSession, "receive", record)
    monkeypatch.setattr(AgentSession, "_write", require_shown)
    assert set(outcomes(await look(show=shown.append)).values()) == {"comes_back"}
    assert re.findall(rb"CANARY\d", b"".join(replies)) == []
    assert sum(reply.count(b"cipassword: hidden") for reply in replies) > 1


@pytest.mark.simulated
async def test_a_storage_that_is_not_active_is_not_used(site):
    with site.world.cluster.edit() as state:
        state.storages.append(Storage(storage="usb", type="nfs", content="backup,rootdir", shared=True))
        state.faults.inactive_storages = ["usb"]
        state.storages[-2].backups.clear()
        state.storages[-2].backup_details.clear()
    used = site.world.lab.directory / "used"
    note_use = f'[ "$2" = /cluster/mapping/usb ] || touch {used}'
    first, second, third = (machine.root for machine in site.machines.values())
    with (
        faulty(first, "pvesh", "*usb*", note_use),
        faulty(second, "pvesh", "*usb*", note_use),
        faulty(third, "pvesh", "*usb*", note_use),
    ):
        found = await look()
    assert set(outcomes(found).values()) == {"unknown"}
    assert not used.exists()


@pytest.mark.simulated
async def test_a_storage_that_hangs_leaves_its_guests_unknown_and_no_process(site, simulation):
    before = simulation.lockstep.describe()
    began = trio.current_time()
    first, second, third = (machine.root for machine in site.machines.values())
    hang = "trap '' TERM; exec /bin/sleep 9999"
    with (
        faulty(first, "pvesh", "*/nas/content*", hang),
        faulty(second, "pvesh", "*/nas/content*", hang),
        faulty(third, "pvesh", "*/nas/content*", hang),
    ):
        found = await look()
    assert set(outcomes(found).values()) == {"unknown"}
    assert simulation.lockstep.describe() == before
    assert trio.current_time() - began < 300


@pytest.mark.simulated
async def test_a_node_that_is_off_or_refuses_ssh_is_named_and_the_others_are_checked(site, monkeypatch):
    install_ssh(site.world, monkeypatch, refusing=["pve3"])
    problems = {forecast.node: forecast.problem for forecast in (await look("root@pve2")).forecasts}
    assert problems["pve1"] == ""
    assert "from pve2 to pve3" in problems["pve3"]
    assert "denied" in problems["pve3"]
    await site.world.power_off(site.machines["pve3"])
    found = await look()
    assert [forecast.problem for forecast in found.forecasts] == ["", "", "it is not online"]
    assert "provd " not in "".join(gap.advice for gap in found.gaps)
    await site.world.power_off(site.machines["pve2"])
    assert re.search(r"no quorum.*offline: pve2, pve3", await look())


@pytest.mark.simulated
async def test_what_is_no_supported_node_gets_a_clear_answer(site):
    root = site.machines["pve1"].root
    assert "Could not resolve hostname" in await look("root@typo")
    assert "'pve9' is not a node of the cluster" in await look(only="pve9")
    with faulty(root, "pvesh", "'get /version'*", """echo '{"version": "7.4-3"}'; exit"""):
        assert "Proxmox VE 7.4-3, and this provd only knows the releases 8 and 9" in await look()
    with faulty(root, "pvesh", "*", "exec /bin/sleep 9999"):
        assert "did not read /version in time" in await look()
    (root / "usr/local/bin/pvesh").unlink()
    assert await look() == "root@pve1: this machine does not run Proxmox VE"


@pytest.mark.simulated
async def test_a_cancelled_look_ends_its_commands_on_all_nodes(site, simulation, monkeypatch, tmp_path):
    (temporary := tmp_path / "temporary").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(temporary))
    before = simulation.lockstep.describe()
    async with held([site.machines["pve3"].root], "pvesh", "*/content*") as reached:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(look)
            await reached()
            nursery.cancel_scope.cancel()
        assert simulation.lockstep.describe() == before
        assert [*temporary.iterdir()] == []


@pytest.mark.real
async def test_the_command_uses_the_owners_openssh_and_writes_json_and_a_page(tmp_path):
    home = small_homelab()
    guest = evolve(home.guests[0], name="wiki", backups=())
    home = evolve(
        home,
        nodes=("pve1",),
        storages=dict.fromkeys(home.storages, ("pve1",)),
        victim="pve1",
        guests=(guest,),
    )
    async with build(tmp_path / "lab", home) as site:
        world = site.world
        machine = site.machines["pve1"]
        key = KeyPair.generate("owner")
        await world.stop()
        with world.cluster.edit() as state:
            state.guests[0].name = "<b>wiki"
        write_file(tmp_path / "key", key.private_openssh(), 0o600)
        with (machine.root / "root/.ssh/authorized_keys").open("a") as keys:
            keys.write(f"{key.public_line}\n")
        config = tmp_path / "config"
        page = tmp_path / "page.html"
        config.write_text(
            f"Host home\nHostName {machine.ip}\nPort {world.lab.ports.ssh}\nUser root\nRequestTTY force\n"
            f"IdentityFile {tmp_path / 'key'}\nRemoteCommand tmux\n"
            f"UserKnownHostsFile {tmp_path / 'known'}\nStrictHostKeyChecking accept-new\n"
        )
        write_file(tmp_path / "bin/ssh", f'#!/bin/sh\nexec {shutil.which("ssh")} -F {config} "$@"\n', 0o755)
        check = partial(provd, "recovery", "check", "--ssh", PATH=f"{tmp_path}/bin:{os.environ['PATH']}")

        done = await check("home", "-o", "json", "--html", str(page), "--verbose")
        assert done.status == 3, done.err
        assert json.loads(done.out)["risk"] == "loss", done.err
        assert "pve1: GET /cluster/status" in done.err
        assert "101" in page.read_text()
        assert re.findall(r'<(?:script|link|img|button|b)\b| href="[^#]', page.read_text()) == []
        text = await check("home", "pve1")
        assert "1 guest is lost" in text.out
        assert "An installed provd" in text.out.splitlines()[-1]
        for words in (["home", "pve7"], ["home", "--last"], ["-oProxyCommand=false"]):
            assert (await check(*words)).status == 2
        assert (await check("home", "--html", str(tmp_path / "missing/page.html"))).status == 1
