"""A node behind a port of the switch that needs a VLAN tag and LACP."""

from attrs import evolve

from deploy.lab.cluster.node.switch import SwitchPort
from deploy.lab.homelab import free_port
from deploy.lab.machine.hardware import nuc
from scenarios.cluster.connecting import connect, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected

PORT = SwitchPort(tag="40", lacp=True)
NETWORK = """\
auto bond0
iface bond0 inet manual
    bond-slaves nic0 enp9s0
    bond-mode 802.3ad

auto vmbr0
iface vmbr0 inet manual
    bridge-ports bond0
    bridge-vlan-aware yes
    bridge-vids 40 50

auto vlan40
iface vlan40 inet static
    address 127.77.1.2/24
    gateway 127.77.1.254
    vlan-raw-device vmbr0
"""


async def tagged_node(world):
    """Its first card has a name that a new installation does not know."""
    card = nuc("02:00:00:00:01:02", "127.77.1.2").nics[0]
    nics = (card, evolve(card, name="enp9s0", mac="02:00:00:00:09:02"))
    machine = world.node_machine(2, nics=nics, stock_ssh_port=free_port())
    (machine.root / "etc/network/interfaces").write_text(NETWORK)
    link = machine.root / "usr/local/lib/systemd/network/50-pmx-nic0.link"
    link.parent.mkdir(parents=True, exist_ok=True)
    link.write_text(f"[Match]\nMACAddress={card.mac}\n\n[Link]\nName=nic0\n")
    evolve(PORT, boots=False).connect(machine.directory)
    await world.power_on_node(machine)
    return machine


async def test_it_is_connected_rebuilt_and_replaced_and_a_new_node_takes_its_tag(unconnected):
    world = unconnected
    machine = await tagged_node(world)
    await connect(world)
    host = (await hosts_of(world))["pve2"]
    path = f"/api/hosts/{host['id']}"
    assert host["mac"] == machine.mac
    await world.call("POST", f"{path}/snapshots")

    new = world.machine(3)
    SwitchPort(tag="40").connect(new.directory)
    address = {"cidr": f"{new.ip}/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}
    body = {"mac": new.mac, "server_type": host["server_type"], "options": {"address": address}}
    added = await world.call("POST", "/api/hosts", body, expect=201)
    install = f"/api/hosts/{added['id']}/rebuild"
    assert "tag 40 at its first boot, like pve2" in str(await world.call("POST", f"{install}?dry_run=true"))
    operation = await world.call("POST", install, {"trust_first_machine": True}, expect=202)
    world.power_on(new)
    assert (await world.until_over(operation))["outcome"] == "done"
    assert "bridge-vids 40 50" in (new.root / "etc/network/interfaces").read_text()

    async def comes_back(operation):
        assert (await world.until_over(operation))["outcome"] == "done"
        assert (machine.root / "etc/network/interfaces").read_text() == NETWORK
        assert (await world.call("GET", f"{path}/leftovers"))["leftovers"] == []

    [refusal] = (await world.call("POST", f"{path}/rebuild", expect=409))["checks"]
    assert "provd host move pve2" in refusal["advice"]
    PORT.connect(machine.directory)
    word = {"accept_untested": [refusal["name"]]}
    await comes_back(await world.call("POST", f"{path}/rebuild", word, expect=202))

    await world.power_off(machine)
    machine.replace_disk("nvme0n1", serial="NEWDISK1")
    operation = await world.call("POST", f"{path}/replace", {"old_system_is_off": True}, expect=202)
    await world.until(host, "pxe_ready")
    evolve(PORT, boots=False).connect(machine.directory)
    await machine.run_until_off()
    assert machine.wipes() == 1
    PORT.connect(machine.directory)
    world.power_on(machine)
    await comes_back(operation)
