"""Scenarios for a new node that the owner has installed, and for the only node of a cluster."""

from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.cluster.storage import contents
from scenarios.replace.lost_nodes import add_container
from scenarios.steps.scenarios import HOST, NAME, Scenario
from scenarios.updates.small_clusters import drop_first_node


class Addition(Scenario):
    """The cluster has one node, which needs its guard."""

    others = 1

    async def set_up(self):
        self.machine = self.world.machine(3)
        self.manual_install = await self.world.install_by_hand(self.machine, NAME)

    async def start(self):
        await self.add(expect=202)

    async def add(self, expect):
        address = PveRoot(self.machine.root).read().ip
        request = {"onto": await self.world.with_fingerprint(self.manual_install | {"address": address})}
        request["server_type"] = "nuc"
        return await self.world.call("POST", "/api/fresh-system/join", request, expect=expect)

    async def advice(self):
        return (await self.world.client.get("/api/health")).text

    async def recover(self):
        host = await self.host()
        if host["retry_until"]:
            await self.post("rejoin")
        elif host["state"] != "ready" and "Mark as ready" in await self.advice():
            assert "Mark it as ready" in (await self.world.client.get("/ops/1")).text
            assert "has already joined" in (await self.add(expect=409))["detail"]
            assert "Mark as ready" in (await self.world.call("POST", f"{HOST}/rejoin", expect=409))["detail"]
            await self.world.call("POST", f"{HOST}/ready")
        elif host["state"] != "ready":
            await self.start()
        await self.wait()
        if await self.unfinished():
            await self.post("repair")
            await self.wait()
        assert (await self.host())["state"] == "ready"
        assert await self.unfinished() == {}
        assert self.world.node_states() == {"pve1": True, NAME: True}
        assert self.world.rows("SELECT 1 FROM steps WHERE name = 'finish_profile' AND outcome = 'done'")


class OnlyNode(Scenario):
    """Its rebuild takes its container through a backup, and restores the cluster."""

    others = 1
    VOLUME = "local-lvm:vm-101-disk-0"

    async def set_up(self):
        world = self.world
        self.machine = world.node_machine(3)
        await world.register_node(self.machine)
        await world.power_on_node(self.machine)
        await drop_first_node(world)
        add_container(world, 101, NAME)
        with world.cluster.edit() as state:
            contents.write(state, NAME, self.VOLUME, "newer than its backup")

    async def start(self):
        await self.post("rebuild", {"back_up_guests": True})

    async def assist(self):
        if self.is_dead and self.world.rows("SELECT state FROM hosts") == [("pxe_ready",)]:
            self.is_dead = False
            self.world.power_on(self.machine)

    async def recover(self):
        await self.after_return()
        host = await self.host()
        if host["retry_until"]:
            await self.post("rejoin")
        elif host["state"] == "failed" and self.machine.wipes():
            await self.world.power_off(self.machine)
            consent = {"old_system_is_off": True, "all_nodes_are_off": True}
            await self.post("replace", {**consent, "disks": ["S6B0NX000103"], "force": ["disks"]})
            self.is_dead = True
        elif host["state"] == "failed":
            await self.world.call("POST", f"{HOST}/ready")
        await self.wait()
        if await self.unfinished():
            await self.post("repair")
            await self.wait()
        state = self.world.cluster.read()
        assert (await self.host())["state"] in ("registered", "ready")
        assert await self.unfinished() == {}
        assert [guest.status for guest in state.guests] == ["running"]
        assert contents.read(state, NAME, self.VOLUME) == "newer than its backup"
