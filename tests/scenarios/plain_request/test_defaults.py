"""What a rebuild does with an empty request: it keeps all that it can, and refuses to lose the rest."""

import re

import pytest
import trio

from deploy.lab.cluster.node import shadow
from deploy.lab.cluster.state import Guest
from deploy.lab.machine.data_disks import Kind, read_data, write_data
from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed
from provd.domain.lifecycle import State
from provd.host_os.config_backup.archives import Archives
from provd.proxmox.api import root_shell
from provd.store.host_os.archives import has_any
from scenarios.plain_request.refusals import refusal
from scenarios.steps import faults
from support.daemon.command import provd
from support.daemon.world import open_world, patch_daemons

pytestmark = pytest.mark.simulated

JOB = "etc/cron.d/nightly"


def put(machine, path, text="mine\n"):
    (machine.root / path).parent.mkdir(parents=True, exist_ok=True)
    (machine.root / path).write_text(text)


def root_hash(machine):
    return next(
        line for line in (machine.root / "etc/shadow").read_text().splitlines() if "root:" in line
    ).split(":")[1]


async def running_node(world):
    machine = world.node_machine(3)
    await world.start()
    await world.power_on_node(machine)
    return machine, await world.register_node(machine)


async def test_a_node_keeps_its_files_and_the_password_that_its_owner_has_set(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        machine, host = await running_node(world)
        put(machine, JOB)
        own = root_hash(machine)

        operation = await world.until_over(await world.rebuild(host))

        assert operation["outcome"] == "done"
        assert (machine.root / JOB).read_text() == "mine\n"
        assert root_hash(machine) == own
        assert "root keeps its password" in await world.messages(operation)


async def test_a_password_that_provd_has_installed_follows_the_configuration(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        machine = world.machine(3)
        await world.start()
        host, _ = await world.whole_rebuild(machine)
        await world.stop()
        changed = f"$6$changed${'x' * 86}"
        world.configure(lambda document: document["credentials"].update(root_password_hash=changed))
        await world.start()

        operation = await world.until_over(await world.rebuild(host))

        assert root_hash(machine) == changed
        assert "root gets the password that is set in provd for new hosts" in await world.messages(operation)
        shadow.write(machine.root, shadow.hashed("set by the owner"))
        plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true")
        assert plan["root_password"]["is_kept"]


async def test_a_repeated_rebuild_keeps_its_choices(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        machine, host = await running_node(world)
        operation = await world.rebuild(host, restore="essentials", keep_root_password=False)
        await world.hold_at(machine, host, State.INSTALLING)
        await world.call("POST", f"/api/operations/{operation['id']}/cancel")

        plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true")

        assert (plan["restore"], plan["root_password"]["is_kept"]) == ("essentials", False)
        assert plan["verdict"] != "blocked", plan["message"]


async def test_a_node_without_corosync_is_read_like_any_other(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        machine, host = await running_node(world)
        put(machine, backup := "var/lib/vz/dump/vzdump-qemu-100-2026_01_01-00_00_00.vma.zst")
        put(machine, "srv/photos/1.jpg")
        async with world.daemon.parts.proxmox.admin.open_node("pve3") as session:
            await session.run("systemctl stop corosync")
        assert not world.node_states()["pve3"]

        assert list(await refusal(world, host)) == ["backups"]
        (machine.root / backup).unlink()
        operation = await world.until_over(await world.rebuild(host))

        assert (operation["outcome"], operation["unfinished_steps"]) == ("done", [])
        assert "archive.saved" in await world.events(operation)


async def test_the_advice_on_a_full_disk_makes_room_for_the_archive(tmp_path, monkeypatch):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        machine, host = await running_node(world)
        put(machine, "srv/first")
        assert (await world.until_over(await world.rebuild(host)))["outcome"] == "done"
        file = world.database.with_name("archives.db")
        monkeypatch.setattr(Archives, "_free_bytes", lambda _: 1000 if has_any(file) else 1 << 30)
        put(machine, "srv/second", "x" * 5000)

        assert "`provd host files --delete SOURCE`" in (await refusal(world, host))["settings"]
        listed = await provd("host", "files", config=world.lab.configuration)
        assert re.search(r"archive-1 +pve3 .* never", listed.out)
        await provd("host", "files", "--delete", "archive-1", "-y", config=world.lab.configuration)

        plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true")
        assert plan["verdict"] != "blocked", plan["checks"]


async def test_without_an_ssh_key_the_owners_files_block(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2) as world:
        machine, host = await running_node(world)
        put(machine, "var/lib/vz/template/iso/debian.iso")
        plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true")
        assert plan["verdict"] != "blocked", plan["checks"]
        put(machine, "srv/photos/1.jpg")

        [(name, said)] = (await refusal(world, host)).items()

        assert name == "system"
        assert "/srv/photos/1.jpg" in said
        assert "`provd cluster connect`" in said
        await world.call("POST", "/api/cluster/connection", {"password": world.password}, expect=201)
        assert (await world.until_over(await world.rebuild(host)))["outcome"] == "done"


async def test_a_standalone_host_is_not_erased_unread(world):
    machine = world.machine()
    await world.start()
    host = await world.register(machine, options={"cluster": "none"})
    operation = await world.rebuild(host)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"

    assert "override this check" in (await refusal(world, host))["system"]
    await world.rebuild(host, force=host["hostname"])


async def test_a_first_installation_waits_at_a_data_pool(world):
    machine = world.machine()
    data = write_data(machine, "nvme0n1", Kind.ZFS, "tank")
    await world.start()
    host = await world.register(machine)
    operation = await world.rebuild(host)
    world.power_on(machine)

    await world.reported(operation, Event.DISKS_UNDECIDED, "ZFS pool tank")

    assert read_data(machine, "nvme0n1") == data


async def test_a_node_that_was_removed_from_its_cluster_is_not_erased_unread(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        machine, host = await running_node(world)
        await world.call("POST", f"/api/hosts/{host['id']}/snapshots")
        await world.power_off(machine)
        pvecm = world.cluster.machine_root("pve1") / "usr/local/bin/pvecm"
        await trio.run_process([pvecm, "delnode", "pve3"], capture_stdout=True)

        assert "system" in await refusal(world, host)


async def test_a_backup_that_is_written_during_the_rebuild_stops_it(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        machine, host = await running_node(world)
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve3"), Guest(vmid=101, node="pve3")]
        operation = await world.rebuild(host, drain=True)
        await world.reported(operation, Event.SETTINGS_SAVED)
        put(machine, backup := "var/lib/vz/dump/vzdump-qemu-100-2026_01_01-00_00_00.vma.zst")

        over = await world.until_over(operation)

        assert (over["outcome"], (machine.root / backup).exists()) == ("failed", True)
        assert "1 backup in /var/lib/vz/dump" in over["cause"]
        assert world.node_states()["pve3"]


@pytest.mark.parametrize("attempts", [2, 3])
async def test_a_password_that_was_set_after_a_failed_attempt_is_kept(tmp_path, monkeypatch, attempts):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        patch_daemons(monkeypatch, faults.install, tmp_path)
        machine, host = await running_node(world)
        (tmp_path / "restore_services").write_text("fail before")
        await world.until_over(await world.rebuild(host))
        assert world.rows("SELECT count(*) FROM snapshots WHERE pinned") == [(1,)]
        shadow.write(machine.root, shadow.hashed("set by the owner"))
        own = root_hash(machine)
        if attempts == 3:
            (tmp_path / "log_in").write_text("fail before")
            assert (await world.until_over(await world.rebuild(host)))["outcome"] == "failed"
            await world.power_off(machine)
        operation = await world.rebuild(host)
        if attempts == 3:
            await world.until(host, "pxe_ready")
            world.power_on(machine)

        assert (await world.until_over(operation))["outcome"] == "done"

        assert root_hash(machine) == own


async def test_the_password_is_kept_if_the_backup_of_an_earlier_attempt_is_unusable(tmp_path, monkeypatch):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        patch_daemons(monkeypatch, faults.install, tmp_path)
        machine, host = await running_node(world)
        (tmp_path / "restore_services").write_text("fail before")
        await world.until_over(await world.rebuild(host))
        await world.daemon.parts.store.write(lambda db: db.execute("UPDATE snapshots SET tree_id = NULL"))
        shadow.write(machine.root, shadow.hashed("set by the owner"))
        own = root_hash(machine)

        assert (await world.until_over(await world.rebuild(host)))["outcome"] == "done"

        assert root_hash(machine) == own


async def test_a_forced_rebuild_saves_the_settings_although_the_web_shell_fails(tmp_path, monkeypatch):
    async def fail(*_):
        raise ClusterFailed("the shell has closed")

    monkeypatch.setattr(root_shell, "run_as_root", fail)
    async with open_world(tmp_path / "lab", nodes=2) as world:
        _, host = await running_node(world)
        assert "could not list the files" in (await refusal(world, host))["system"]

        operation = await world.rebuild(host, force=host["hostname"])

        await world.reported(operation, Event.SETTINGS_SAVED)


async def test_without_an_ssh_key_root_keeps_its_password(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2) as world:
        machine, host = await running_node(world)
        own = root_hash(machine)
        operation = await world.rebuild(host)
        await world.until(host, "pxe_ready")
        await world.power_off(machine)
        world.power_on(machine)

        assert (await world.until_over(operation))["outcome"] == "done"

        assert root_hash(machine) == own
