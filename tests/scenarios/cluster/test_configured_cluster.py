"""A cluster that the configuration only names is connected with one password."""

import shutil

import pytest

from deploy.lab.homelab import node_ip
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, offer_updates, running_kernel
from scenarios.cluster.connecting import CONNECTION, access_in, connect, hosts_of
from scenarios.self_backup.provd_backups import lose_provd, restore, turn_on, until
from support.daemon.command import provd
from support.example_config import EXAMPLES

OTHER = ":".join(["AB"] * 32)


@pytest.fixture
def named(world):
    world.configure(lambda document: document["credentials"].pop("cluster_password_file"))
    shutil.copy(EXAMPLES / "server-types.yaml", world.lab.directory)
    return world


async def restart_with(world, **keys):
    await world.stop()
    world.configure(lambda document: document["proxmox"].update(keys))
    await world.start()


async def test_one_password_is_enough_to_update_and_replace_the_named_node_and_to_add_one(named, tmp_path):
    world = named
    config = named.lab.configuration
    await world.more_nodes(2)
    await world.start()
    await world.power_on_node(machine := world.node_machine(3))
    await restart_with(world, existing_node=machine.ip, join_fingerprint=world.cluster.fingerprint("pve3"))
    for command in ("status", "cluster import", "cluster update --dry-run", "cluster check"):
        said = await provd(*command.split(), config=config)
        assert "provd cluster connect" in " ".join((said.out + said.err).split()), said
    assert f'value="{machine.ip}"' in (await world.client.get("/cluster")).text

    (tmp_path / "password").write_text(world.password)
    done = await provd("cluster", "connect", "--password-file", str(tmp_path / "password"), config=config)
    assert done.status == 0, done
    host = (await hosts_of(world))["pve3"]
    assert host["server_type"] == "imported"
    path = f"/api/hosts/{host['id']}"
    offer_updates(machine.root, KERNEL)
    await world.until_over(await world.call("POST", f"{path}/update", {}, expect=202))
    assert running_kernel(machine.root) == NEW_KERNEL

    await world.call("POST", f"{path}/snapshots")
    await world.power_off(machine)
    machine.replace_disk("nvme0n1", serial="NEWDISK1")
    operation = await world.call("POST", f"{path}/replace", {"old_system_is_off": True}, expect=202)
    await world.until(host, "pxe_ready")
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"

    await restart_with(world)  # The file still has the certificate of the dead system.
    new = world.machine(4)
    operation = await world.rebuild(await world.register(new, server_type="imported", hostname="pve4"))
    world.power_on(new)
    assert (await world.until_over(operation))["outcome"] == "done"
    assert world.node_states() == dict.fromkeys(("pve1", "pve2", "pve3", "pve4"), True)
    assert await world.call("DELETE", CONNECTION) == {"left": []}
    await world.call("POST", CONNECTION, {"address": node_ip(1), "password": world.password}, expect=201)


async def test_token_and_key_belong_only_to_the_named_cluster(named):
    world = named
    await world.more_nodes(3)
    await world.node_down("pve1")
    await world.start()
    second = {"address": node_ip(2), "password": world.password}
    assert (await world.call("POST", CONNECTION, second, expect=422))["field"] == "fingerprint"
    second["fingerprint"] = world.cluster.fingerprint("pve2")
    await connect(world, **second)
    await world.node_up("pve1")
    await world.call("POST", "/api/cluster/import", {"server_type": ""})
    imported = (await hosts_of(world))["pve2"]
    by_hand = {"mac": imported["mac"], "server_type": "gpu", "hostname": "pve2"}
    await world.call("POST", "/api/hosts", by_hand | {"mac": "02:00:00:00:99:99"}, expect=409)
    assert (await world.call("POST", "/api/hosts", by_hand, expect=201))["id"] == imported["id"]
    await world.call("POST", "/api/hosts", by_hand, expect=409)
    for key in ("gpu", "compute"):  # Only the first choice counts, as if Connect had imported nothing.
        await world.call("POST", "/api/cluster/import", {"server_type": key})
        assert [host["server_type"] for host in (await hosts_of(world)).values()] == ["gpu"] * 3

    await restart_with(world, join_fingerprint=OTHER)
    before = access_in(world)
    await world.call("POST", "/api/cluster/import", {}, expect=502)
    await world.call("POST", CONNECTION, {"password": world.password}, expect=409)
    await connect(world, 409, **second)
    assert access_in(world) == before


async def test_a_new_provd_with_the_same_file_recovers_without_quorum(named):
    world = named
    login = {"password": named.password}
    await world.more_nodes(2)
    await world.start()
    await world.call("POST", CONNECTION, login, expect=201)
    key = await turn_on(world)
    await world.node_down("pve2")
    await lose_provd(world)
    await restore(world, key, login=login)
    await world.node_up("pve2")
    await until(world, lambda now: not now["handover_owed"])
    assert (await world.call("POST", "/api/cluster"))["failure"] == ""


@pytest.mark.parametrize(("card", "expected"), [("enp2s0", "only"), ("eno7", "imported")])
async def test_a_node_gets_the_only_server_type_if_it_has_that_card(named, card, expected):
    only = f"{{display_name: Only, boot_disk: /dev/sda, hostname_prefix: pve, management_nic: {card}}}"
    (named.lab.directory / "server-types.yaml").write_text(f"server_types: {{only: {only}}}")
    await named.start()
    await named.power_on_node(named.node_machine(2))
    await named.call("POST", "/api/cluster/connection", {"password": named.password}, expect=201)
    assert (await hosts_of(named))["pve2"]["server_type"] == expected
    registered = await provd("host", "register", "02:00:00:00:01:1e", config=named.lab.configuration)
    assert registered.status == 0, registered.err
