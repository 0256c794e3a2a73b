"""Guests move only to nodes that can run them, also on their way back."""

from deploy.lab.cluster.state import Guest, HaResource, HaRule
from support.daemon.world import open_world


async def test_guests_follow_their_bridge(tmp_path):
    """The bridge is in no file, so the new system lacks it until the operator adds it.

    The empty directory of a former OSD does not make the node one of Ceph.
    """
    async with open_world(tmp_path, nodes=2, trusted=True) as world:

        def add_bridge(node):
            (world.cluster.machine_root(node) / "sys/class/net/vmbr7").mkdir(parents=True)

        await world.start()
        machine = world.node_machine(3)
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        (machine.root / "var/lib/ceph/osd/ceph-0").mkdir(parents=True)
        with world.cluster.edit() as state:
            card = {"net0": "virtio=BC:24:11:00:00:02,bridge=vmbr7"}
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
            state.ha_rules.append(
                HaRule(rule="lan", nodes=["pve2", "pve3"], resources=["vm:100"], strict=True)
            )
            state.guests += [
                Guest(vmid=100, node="pve3", config=card),
                Guest(vmid=101, node="pve3", config=card, status="paused"),
            ]
        before = world.cluster.read().guests
        refused = await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {"drain": True}, expect=409)
        assert "pve2 lacks the bridge vmbr7" in refused["checks"][0]["message"]

        add_bridge("pve2")
        over = await world.until_over(await world.rebuild(host, drain=True))
        assert "pve3 lacks the bridge vmbr7" in str(await world.messages(over))
        assert [guest.node for guest in world.cluster.read().guests] == ["pve2", "pve2"]
        assert world.cluster.read().ha_maintenance == ["pve3"]

        add_bridge("pve3")
        over = await world.until_over(
            await world.call("POST", f"/api/hosts/{host['id']}/repair", {}, expect=202)
        )
        assert over["outcome"] == "done", await world.messages(over)
        assert before[1] in world.cluster.read().guests
        assert world.cluster.read().ha_maintenance == []
        assert world.rows("SELECT name FROM steps WHERE name LIKE '%ceph%' AND started_at NOTNULL") == []
        assert world.rows("SELECT * FROM leftovers") == []
