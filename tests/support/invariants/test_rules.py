"""The judge objects to a violation of each invariant, and to nothing that only looks like one."""

from pathlib import Path

import pytest

from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.root_directory import write_file
from scenarios.rebuild.failed_boots import hanging, node_of
from support.daemon.world import open_world, patch_daemons

DISK = "local:100/vm-100-disk-0.raw"
NODES = "$PROVD_ROOT/etc/pve/nodes"
CONFIG = f"{NODES}/pve1/qemu-server/100.conf"
FILMS = "$PROVD_ROOT/srv/films"
ELSEWHERE = f"mkdir {NODES}/pve2/qemu-server && cd {NODES}/pve2/qemu-server"


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        (f"pvesm free {DISK}", ["I1"]),
        (f"vzdump 100 --storage local && pvesm free {DISK}", []),
        (f"{ELSEWHERE} && mv {CONFIG} .", ["I2"]),
        (f"{ELSEWHERE} && cp {CONFIG} .", ["I2"]),
        ("systemctl stop corosync", ["I4"]),
        ("systemctl stop corosync && sleep 10 && systemctl start corosync", []),
        ("ha-manager set vm:100 --state ignored", ["I5", "I5"]),  # It has no hold, and is not listed.
        (f"sed -i /^scsi0/s/$/,backup=0/ {CONFIG}", ["I5", "I5"]),
        (f"echo memory: 128 >{CONFIG}", ["I5"]),
        (f"rm {FILMS}/first", ["I1"]),
        (f"mv {FILMS}/first {FILMS}/second", []),
    ],
)
async def test_a_command_is_judged_by_its_effect(tmp_path, simulation, command, expected):
    async with open_world(tmp_path, nodes=2) as world:
        await world.start()
        write_file(world.nodes["pve1"].root / "srv/films/first", "a film")
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve1", type="lxc", config={"mp0": "/srv/films,mp=/a"}))
            state.guests.append(Guest(vmid=100, node="pve1", config={"scsi0": DISK}))
            state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))
            contents.write(state, "pve1", DISK, "the only copy")
        with world.judge.consent.during_request("POST /api/hosts/1/repair?"):
            done = await simulation.execute(world.nodes["pve1"].ssh_server, command, b"")
        assert done.returncode == 0, done
        assert [violation[:2] for violation in await world.verdict()] == expected
        world.expected_violations = expected


@pytest.mark.simulated
async def test_a_disk_needs_an_operation_and_is_erased_once(tmp_path):
    async with open_world(tmp_path) as world:
        await world.start()
        machine = world.machine(1)
        outsider = world.machine(2)
        await world.whole_rebuild(machine)
        assert await world.verdict() == []
        for victim in (machine, outsider):
            world.judge.before_erasure(victim, victim.hardware.disks[0])
        twice, unordered = await world.verdict()
        assert "twice" in twice
        assert "no operation" in unordered
        world.expected_violations = ["I3", "I3"]


def test_the_judge_shares_no_code_with_provd():
    sources = [file.read_text() for file in Path(__file__).parent.glob("*.py") if file != Path(__file__)]
    assert sources
    assert not any("from provd" in source or "import provd" in source for source in sources)


@pytest.mark.simulated
async def test_a_node_stays_listed_until_its_answer_file(tmp_path, simulation):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        await hanging(node)
        assert await world.verdict() == []
        await simulation.execute(world.nodes["pve1"].ssh_server, "pvecm delnode pve3", b"")
        assert "I7" in [violation[:2] for violation in await world.verdict()]
        world.expected_violations = ["I7"]


def only_warn_of_losses(patch):
    patch.setattr("provd.domain.data_loss.needs_override", lambda nature, has_copy: False)


@pytest.mark.parametrize("is_overridden", [False, True])
async def test_only_an_override_gives_up_the_owners_files(tmp_path, simulation, monkeypatch, is_overridden):
    if not is_overridden:
        patch_daemons(monkeypatch, only_warn_of_losses)
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        world.configure(lambda document: document["proxmox"].update(archive_limit=0))
        await world.start()
        machine = world.node_machine(3)
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        write_file(machine.root / "srv/films/first", "a film")
        world.expected_violations = [] if is_overridden else ["I1"]

        operation = await world.rebuild(host, force="pve3" if is_overridden else None)

        assert (await world.until_over(operation))["outcome"] == "done"
