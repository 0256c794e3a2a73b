"""Builds a case on the empty nodes of a homelab."""

import re
import socket
from collections.abc import AsyncIterator, Iterator
from contextlib import ExitStack, asynccontextmanager
from pathlib import Path

from attrs import evolve

from deploy.lab.cluster.commands import backup_jobs, backups, qdevice
from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.cluster.node.machine import Machine as Services
from deploy.lab.cluster.state import ClusterState, Guest, HaResource, HaRule, ReplicationJob, Storage
from deploy.lab.cluster.storage import contents, transfers
from deploy.lab.machine.data_disks import Kind, write_data
from deploy.lab.machine.hardware import Disk
from deploy.lab.machine.root_directory import write_file
from deploy.lab.runtime import true_time
from scenarios.cases.case_file import Case, Node
from scenarios.homelabs import data
from scenarios.homelabs.builder import Site, build
from scenarios.homelabs.furnishing import ADDRESSES
from scenarios.homelabs.generator import DAY, HOUR, Homelab

ROUTER = "127.77.1.1"


@asynccontextmanager
async def build_case(directory: Path, case: Case) -> AsyncIterator[Site]:
    nodes = tuple(case.nodes)
    storages = dict.fromkeys(("local", "local-lvm"), nodes)
    home = Homelab(nodes=nodes, storages=storages, victim=case.dies, failure="system_disk")
    async with build(directory, home) as site:
        cluster = site.world.cluster
        for name, node in case.nodes.items():
            await _set_up_node(site, name, node)
        with cluster.edit() as state:
            _add_storages_and_guests(state, case)
            site.writes[:] = _make_backups(state, case, int(true_time()))
        backup_jobs.write(cluster.pve, {name: job for _, name, job in _sections(case.jobs_cfg)})
        with ExitStack() as stack:
            if case.qdevice:
                qnetd = stack.enter_context(socket.create_server((case.qdevice, 0), backlog=1000))
                qdevice.set_up(cluster, *qnetd.getsockname())
            yield site


def without_cds(state: ClusterState) -> ClusterState:
    """Return the state as writers and judges of data need it. It shares its volumes with the original."""
    guests = [
        evolve(guest, config={key: line for key, line in guest.config.items() if "media=cdrom" not in line})
        for guest in state.guests
    ]
    return evolve(state, guests=guests)


async def _set_up_node(site: Site, name: str, node: Node) -> None:
    machine = site.machines[name]
    number = machine.ip.rpartition(".")[2]
    disks = list(machine.hardware.disks)
    await site.world.power_off(machine)
    for slot, keys in node.disks.items():
        options = {"serial": f"DATA{number}{slot.upper()}", "model": "ST4000VN006"} | keys
        [kind] = (kind for kind in Kind if kind.name.lower() in options)
        write_data(machine, slot, kind, options.pop(kind.name.lower()))
        disks.append(Disk(name=slot, size=4 * 10**12, **options))
    network = (machine.root / "etc/network/interfaces").read_text().replace(ADDRESSES["router"], ROUTER)
    files = {"/etc/network/interfaces": network, "/etc/resolv.conf": f"nameserver {ROUTER}\n"} | node.files
    files |= {f"/var/lib/dpkg/info/{package}.list": "" for package in node.packages}
    for path, text in files.items():
        write_file(machine.root / path[1:], text.replace("<address>", machine.ip).replace("<number>", number))
    card = evolve(
        machine.hardware.nics[0], name=re.search(r"iface (en\w+)", files["/etc/network/interfaces"])[1]
    )
    machine.hardware = evolve(machine.hardware, disks=tuple(disks), nics=(card,), memory=node.memory << 30)
    if node.links:
        with Services(machine.root).edit() as services:
            services.addresses = [address for address in node.links if address != machine.ip]
        with site.world.cluster.edit() as state:
            state.nodes[name].links = {str(link): address for link, address in enumerate(node.links)}
    await site.switch_on(machine)


def _sections(text: str) -> Iterator[tuple[str, str, dict[str, str]]]:
    """Yield the type, name and options of each entry in storage.cfg or jobs.cfg."""
    for kind, name, lines in re.findall(r"(?m)^(\w+): (\S+)\n((?:[ \t]+.*\n)*)", text):
        yield kind, name, dict(re.findall(r"(?m)^\s+(\S+) (.*)", lines))


def _add_storages_and_guests(state: ClusterState, case: Case) -> None:
    contents.storage_of(state, "local").content = "iso,vztmpl,backup"
    for kind, name, options in _sections(case.storage_cfg):
        storage = Storage(
            storage=name,
            type=kind,
            content=options.pop("content"),
            nodes=re.findall("[^,]+", options.pop("nodes", "")),
            shared=options.pop("shared", "") == "1" or "server" in options,
            size=case.sizes.get(name, 1024) << 30,
            options=options,
        )
        state.storages.append(storage)
        for node in storage.nodes or case.nodes if kind == "dir" else ():
            Path(f"{state.nodes[node].root}{options['path']}/dump").mkdir(parents=True, exist_ok=True)
    for name, node in case.nodes.items():
        state.guests += [_guest(case, name, file, text) for file, text in node.guests.items()]
    guests = {guest.vmid: guest for guest in state.guests}
    for name, (vmid, key) in case.served_from.items():
        if not guests[vmid].config[key].startswith("/"):
            contents.storage_of(state, name).kept_in = f"{vmid} {key}"
    for guest in map(guests.get, case.ha):
        sid = f"{'ct' if guest.type == 'lxc' else 'vm'}:{guest.vmid}"
        state.ha_resources.append(HaResource(sid=sid, node=guest.node))
    if case.ha_nodes:
        sids = [resource.sid for resource in state.ha_resources]
        state.ha_rules.append(HaRule(rule="core", nodes=case.ha_nodes, resources=sids))


def _guest(case: Case, node: str, file: str, text: str) -> Guest:
    vmid = int(Path(file).stem)
    config = dict(re.findall(r"(?m)^([\w.-]+): (.*)", text))
    address = [*re.findall(r"\bip=([\d.]+)", text), case.addresses.get(vmid, f"127.77.9.{vmid % 250}")][0]
    name = config.get("hostname") or config.pop("name")
    guest = server(vmid, name, node, address, **{"onboot": "0"} | config)
    guest.config = {key: value.replace("<mac>", guest.mac) for key, value in guest.config.items()}
    guest.status = "running" if guest.config["onboot"] == "1" else "stopped"
    return guest


def _make_backups(state: ClusterState, case: Case, now: int) -> list[float]:
    """Let the guests write and the jobs run. Return the times of the writes."""
    weekly = now - 4 * DAY
    daily = now - 10 * HOUR
    for at in (weekly, daily, now):
        data.work(without_cds(state), at)
        for guest in (guest for guest in state.guests if guest.vmid in case.replicas and at == daily):
            target = case.replicas[guest.vmid]
            replica = ReplicationJob(id=f"{guest.vmid}-0", guest=guest.vmid, source=guest.node, target=target)
            state.replication.append(replica)
            transfers.replicate(state, guest, replica, at)
            contents.describe(state)
        for _, _, job in _sections(case.jobs_cfg):
            if at == (weekly if job["schedule"][0].isalpha() else daily):
                for guest in (guest for guest in state.guests if _selects(job, guest)):
                    backups.add(contents.storage_of(state, job["storage"]), guest, at, is_compressed=True)
        contents.realize(state)
    for foreign in case.foreign_backups:
        [(file, text)] = foreign["guest"].items()
        guest = _guest(case, "", file, text)
        storage = contents.storage_of(state, foreign["storage"])
        guest.config["net0"] = guest.config["net0"].replace(guest.mac, "BC:24:11:FF:FF:01")
        held = dict.fromkeys(contents.named(guest), "foreign")
        for hours in foreign["hours"]:
            volume = backups.add(storage, guest, now - hours * HOUR, is_compressed=True)
            storage.backup_details[volume] = {"config": guest.config, "name": guest.name, "data": held}
    return [weekly, daily, now]


def _selects(job: dict[str, str], guest: Guest) -> bool:
    is_named = str(guest.vmid) in job.get("vmid", job.get("exclude", "")).split(",")
    return is_named != ("all" in job) and job.get("node", guest.node) == guest.node
