"""The address with which a node comes back."""

from scenarios.cluster.clusters import cluster_with

PATH = "/api/hosts/1"
WORD = {"old_system_is_off": True}


async def checks(world, kind, body=None):
    report = await world.call("POST", f"{PATH}/{kind}?dry_run=true", body)
    return {check["name"]: check for check in report["checks"]}


def write_network(machine, ip):
    text = f"iface vmbr0 inet static\n address {ip}/24\n gateway 127.77.1.254\n bridge-ports enp2s0\n"
    (machine.root / "etc/network/interfaces").write_text(f"auto vmbr0\n{text}")
    (machine.root / "etc/resolv.conf").write_text("nameserver 127.77.1.254\n")


async def set_option(world, ip):
    address = {"cidr": f"{ip}/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}
    await world.call("PATCH", PATH, {"options": {"address": address}})


async def test_a_node_that_has_moved_comes_back_at_its_new_address(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        await set_option(world, "127.77.1.99")
        for ip in ("127.77.1.99", machine.ip):
            write_network(machine, ip)
            await world.call("POST", f"{PATH}/snapshots")
        assert f"newest, {machine.ip}/24" in (await checks(world, "rebuild"))["address"]["message"]
        await world.power_off(machine)
        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        assert "127.77.1.99" in (await checks(world, "replace", WORD))["address"]["message"]

        operation = await world.call("POST", f"{PATH}/replace", WORD, expect=202)
        await world.until(host, "pxe_ready")
        world.power_on(machine)
        assert (await world.until_over(operation))["outcome"] == "done"
        assert "127.77.1.3/24" in (machine.root / "etc/network/interfaces").read_text()
        await set_option(world, "127.77.1.99")
        assert "to 127.77.1.99" in (await checks(world, "rebuild"))["address"]["message"]
