"""Builds a drawn first installation, and takes its way in as an owner does."""

import json
import shlex
from contextlib import asynccontextmanager
from itertools import cycle

import yaml
from attrs import Factory, define, evolve

from deploy.lab.cluster.guests import guest_files
from deploy.lab.cluster.node.clock import set_ahead
from deploy.lab.cluster.state import Guest
from deploy.lab.machine.machine import Machine, Phase
from deploy.lab.machine.root_directory import write_file
from scenarios.first_installations.generator import CREATE, FORMER, ROUTER, Draw
from support.daemon.command import provd
from support.daemon.world import Json, World, node_ip, open_world

LEASE = "127.77.1.40"
FREE_ADDRESS = "127.77.1.90"
OWNERS = {"guest": "CT 140", "node": "pve4", "host": "spare"}
INHERITED = (Guest(vmid=300, node=FORMER, name="old"), Guest(vmid=301, node=FORMER, name="db", type="lxc"))


@define(eq=False)
class Site:
    world: World
    draw: Draw
    machine: Machine
    host: Json = Factory(dict)
    plan: str = ""
    """All that the dry run has said."""
    result: Json = Factory(dict)
    """The finished operation. Empty if the start was refused."""
    said: str = ""
    """The result's text, or the refusal."""

    @property
    def path(self):
        return f"/api/hosts/{self.host['id']}"

    async def command(self, line):
        """Run `provd LINE`, and return its exit status and its output as one line."""
        ended = await provd(*shlex.split(line), config=self.world.lab.configuration, COLUMNS="400")
        print(f"$ provd {line}\n{ended.out}{ended.err}(status {ended.status})")
        return ended.status, " ".join(f"{ended.out} {ended.err}".split())

    async def install(self):
        await self.register()
        if self.draw.way.startswith("install"):
            await self.inspect()
        await self.start(self.draw.way)

    async def inspect(self):
        inspection = await self.world.call("POST", f"{self.path}/inspect", expect=202)
        self.world.power_on(self.machine)
        assert (await self.world.until_over(inspection))["outcome"] == "done"

    async def register(self):
        draw = self.draw
        world = self.world
        machine = self.machine
        definition = {"mac": machine.mac, "server_type": "nuc", "serial": machine.serial}
        definition |= {"hostname": FORMER} if draw.takes_former_name else {}
        if draw.way == "file":
            (file := world.lab.directory / "hosts.yaml").write_text(yaml.safe_dump({"hosts": [definition]}))
            assert (await self.command(f"apply {file} --yes"))[0] == 0
        elif draw.way.endswith("command"):
            name = f"--name {FORMER}" if draw.takes_former_name else ""
            line = f"host register {machine.mac} --type nuc --serial {machine.serial} {name}"
            assert (await self.command(line))[0] == 0
        else:
            await world.call("POST", "/api/hosts", definition, expect=201)
        hosts = (await world.call("GET", "/api/hosts"))["hosts"]
        self.host = next(host for host in hosts if host["mac"] == machine.mac)

    async def start(self, way):
        """Read the plan, start the installation, and wait for its end."""
        name = self.host["hostname"]
        if way == "rebuild API":
            await self.start_by_api(f"{self.path}/rebuild", {})
        elif way == "install API":
            inspection = await self.world.call("GET", f"{self.path}/inspection")
            disks = inspection["proposal"]["disks"]
            request = {"inspection": inspection["operation_id"], "hostname": name, "disks": disks}
            await self.start_by_api(f"{self.path}/install", request)
        elif way == CREATE:
            await self.start_by_api("/api/cluster/create", {"name": "home", "hosts": [self.host["id"]]})
        else:
            await self._by_command(f"host {'install' if way.startswith('install') else 'rebuild'} {name}")

    async def start_by_api(self, path, request):
        plan = await self.world.client.post(f"{path}?dry_run=true", json=request)
        self.plan = json.dumps(plan.json(), ensure_ascii=False)
        response = await self.world.client.post(path, json=request)
        self.said = response.text
        if response.status_code == 202:
            await self.finish(response.json().get("operations", [response.json()])[0])

    async def _by_command(self, line):
        _, self.plan = await self.command(f"{line} --dry-run")
        status, self.said = await self.command(f"{line} --yes")
        if status == 0:
            await self.finish({"id": (await self.world.host(self.host))["operation_id"]})

    async def finish(self, operation):
        if self.machine.phase is Phase.OFF:
            self.world.power_on(self.machine)
        self.result = await self.world.until_over(operation)
        self.said = self.result["detail"]


@asynccontextmanager
async def open_site(directory, draw):
    async with open_world(directory, nodes=draw.nodes, trusted=draw.has_key) as world:
        types = world.lab.directory / "server-types.yaml"
        document = yaml.safe_load(types.read_text())
        if draw.chosen_repository:
            document["server_types"]["nuc"]["profile"] = {"repositories": draw.chosen_repository}
        types.write_text(yaml.safe_dump(document))
        _set_up_nodes(world, draw)
        await world.start()
        if draw.nodes:
            await world.call("POST", "/api/cluster")
            _add_guests(world, draw)
        if draw.nodes == 4:
            await world.node_down("pve4")
        if draw.lease_owner == "host":
            address = {"cidr": f"{LEASE}/24", "gateway": ROUTER, "dns": ROUTER}
            await world.register(world.machine(77), hostname="spare", options={"address": address})
        machine = Machine(
            mac="02:00:00:00:01:28",
            ip=node_ip(4) if draw.lease_owner == "node" else LEASE,
            ssh_port=world.lab.ports.ssh,
            directory=world.lab.directory / "machines/new",
            public_url=world.public_url,
            cluster_dir=world.lab.cluster_dir,
            on_event=print,
        )
        world.machines.append(machine)
        set_ahead(machine.directory, draw.clock)
        yield Site(world, draw, machine)


def _set_up_nodes(world, draw):
    settings = zip(cycle(draw.repositories), cycle(draw.timezones), cycle(draw.dns))
    for node, (repository, timezone, dns) in zip(world.nodes.values(), settings, strict=False):
        write_file(node.root / "etc/timezone", f"{timezone}\n")
        write_file(node.root / "etc/resolv.conf", f"search home.arpa\nnameserver {dns}\n")
        for name in ("enterprise", "no-subscription"):
            is_on = name == repository
            if draw.has_list_files:
                entry = f"{'' if is_on else '# '}deb http://mirror.test/pve bookworm pve-{name}\n"
            else:
                entry = f"Types: deb\nURIs: http://mirror.test/pve\nSuites: trixie\nComponents: pve-{name}\n"
                entry += "" if is_on else "Enabled: no\n"
            ending = "list" if draw.has_list_files else "sources"
            write_file(node.root / f"etc/apt/sources.list.d/{name}.{ending}", entry)
        interfaces = (
            f"iface vmbr0 inet static\n\taddress {node.ip}/16\n\tgateway {ROUTER}\n\tbridge-ports enp2s0\n"
        )
        if draw.second_bridge in ("used", "idle") or (draw.second_bridge and node.name == "pve1"):
            interfaces += "\niface vmbr1 inet manual\n\tbridge-ports none\n"
        write_file(node.root / "etc/network/interfaces", interfaces)


def _add_guests(world, draw):
    """They are added after provd has last looked at the cluster."""
    with world.cluster.edit() as state:
        state.guests.append(
            Guest(vmid=100, node="pve1", config={"net0": "virtio=BC:24:11:00:00:01,bridge=vmbr0"})
        )
        if draw.second_bridge in ("used", "one"):
            state.guests.append(
                Guest(vmid=101, node="pve1", config={"net0": "virtio=BC:24:11:00:00:02,bridge=vmbr1"})
            )
        if draw.lease_owner == "guest":
            nic = f"name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:03,ip={LEASE}/24,type=veth"
            state.guests.append(
                Guest(vmid=140, node="pve1", type="lxc", status="stopped", config={"net0": nic})
            )
        for guest in INHERITED if draw.former == "guests" else ():
            state.guests.append(evolve(guest, status="stopped", config={"onboot": "1"}))
            guest_files.save(world.cluster.pve / "nodes", state.guests[-1])
    if draw.former:
        (world.cluster.pve / "nodes" / FORMER).mkdir(exist_ok=True)
