"""Joins with other credentials and options, and hosts that do not join."""

import io
import json
import tarfile
from pathlib import Path
from typing import Any

from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.machine.machine import Machine
from deploy.lab.machine.root_directory import write_file
from provd.host_os.config_backup.archives import Archives
from provd.store.host_os import archives
from provd.system.keys import Seal, load_master_key
from support.daemon.world import Json, World, open_world


async def rebuilt(world: World, machine: Machine, **options: Any) -> tuple[Json, list[str]]:
    """The host after its rebuild, and the messages."""
    host = await world.register(machine, options=options)
    operation = await world.rebuild(host)
    world.power_on(machine)
    over = await world.until_over(operation)
    messages = await world.messages(over)
    assert over["outcome"] == "done", messages
    return await world.host(host), messages


async def test_a_host_joins_with_ssh_key_and_token_only(tmp_path: Path) -> None:
    """The cluster has the key of the new root once."""
    async with open_world(tmp_path, nodes=3, trusted=True) as world:
        world.configure(lambda document: document["credentials"].pop("cluster_password_file"))
        await world.start()
        machine = world.machine()
        host, _ = await rebuilt(world, machine)
        assert host["state"] == "ready"
        assert world.node_states() == {"pve1": True, "pve2": True, "pve3": True, "nuc1": True}
        assert sum(line.endswith(" root@nuc1") for line in world.cluster.authorized_keys()) == 1


def archived(world):
    seal = Seal(load_master_key(world.database.parent, None))
    path = world.database.with_name("archives.db")
    with archives.open_archives(path) as store:
        [archive] = store.read(archives.everything)
    return {name: entry.content for name, entry in Archives(path, seal, 0).entries(archive)}


async def test_a_node_is_rebuilt_with_ssh_key_and_token_only(tmp_path: Path) -> None:
    """provd recognizes its machine over SSH, so nobody has to confirm it, and saves its settings."""
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        world.configure(lambda document: document["credentials"].pop("cluster_password_file"))
        await world.start()
        machine = world.node_machine(3)
        host = await world.register_node(machine, serial=None)
        await world.power_on_node(machine)
        write_file(machine.root / "etc/cron.d/backup", "0 3 * * * root backup\n")
        write_file(machine.root / "opt/app/data", "for the archive")
        network = machine.root / "etc/network/interfaces"
        with network.open("a") as file:
            file.write("\nauto vmbr0.40\niface vmbr0.40 inet static\n\taddress 192.0.2.7/24\n")
        present = await world.call("GET", f"/api/hosts/{host['id']}/present-options")
        assert present["problems"] == []
        await world.call("PATCH", f"/api/hosts/{host['id']}", {"options": present["options"]})
        shown = await world.call(
            "POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true", {"restore": "essentials"}
        )
        assert "/etc/cron.d/backup" in json.dumps(shown["forecast"]["archived"])
        world.database.with_name("archives.db").write_bytes(b"damaged" * 999)
        over = await world.until_over(await world.rebuild(host, restore="clean"))
        assert over["outcome"] == "failed"
        assert machine.wipes() == 0
        assert world.node_states()["pve3"] is True
        assert "were not archived" in over["cause"]
        world.database.with_name("archives.db").unlink()
        over = await world.until_over(await world.rebuild(host, restore="essentials"))
        assert over["outcome"] == "done", await world.messages(over)
        assert world.node_states() == {"pve1": True, "pve2": True, "pve3": True}
        assert machine.wipes() == 1
        assert "iface vmbr0.40 inet static\n\taddress 192.0.2.7/24\n" in network.read_text()
        saved = await world.client.get(f"/api/operations/{over['id']}/old-settings")
        with tarfile.open(fileobj=io.BytesIO(saved.content)) as archive:
            assert "etc/cron.d/backup" in archive.getnames()
        assert archived(world)["opt/app/data"] == b"for the archive"
        [(missing,)] = world.rows("SELECT missing FROM snapshots WHERE missing NOTNULL")
        assert json.loads(missing) == {}


async def test_a_host_joins_with_its_configured_node_id_and_links(tmp_path: Path) -> None:
    """`links` has the address for corosync's second link."""
    async with open_world(tmp_path) as world:
        with world.cluster.edit() as state:
            state.nodes["pve1"].links["1"] = "127.78.0.1"
        await world.start()
        machine = world.machine()

        async def second_address() -> None:
            with PveRoot(machine.root).edit() as pve:
                pve.addresses = ["127.78.1.1"]

        machine.before_pveproxy = second_address
        await rebuilt(world, machine, links=["127.78.1.1"], nodeid="7")
        node = world.cluster.read().nodes["nuc1"]
        assert node.links == {"0": machine.ip, "1": "127.78.1.1"}
        assert node.nodeid == 7


async def test_without_a_cluster_every_host_is_standalone(tmp_path: Path) -> None:
    """Then no cluster password is needed."""
    async with open_world(tmp_path, nodes=0) as world:
        await world.start()
        host, _ = await rebuilt(world, world.machine())
        assert host["state"] == "ready"
