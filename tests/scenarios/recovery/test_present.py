"""Banners, cards and alerts follow a cluster that changes without provd, or say that they cannot."""

import re
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial

import pytest
import trio
from attrs import Factory, frozen

from deploy.lab.cluster.state import Guest
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.packages import TOOLS, offer_updates
from deploy.lab.machine.root_directory import write_file
from package.web.page_lab import Page
from provd.cluster import monitor
from provd.domain.errors import ClusterFailed
from provd.monitoring.health import guest_list, watch
from scenarios.cluster.clusters import cluster_with
from scenarios.homelabs import generator
from scenarios.homelabs.builder import build
from scenarios.homelabs.owner import Owner
from support.daemon.command import provd

pytestmark = pytest.mark.simulated

HOST = "/hosts/1"
OPERATION = "/ops/1"
STATUS = "provd status"
UNFINISHED = "provd host unfinished pve3"
WEB = r"VM 100 \(web\)"
MAIL = r"VM 101 \(mail\)"
DNS = r"CT 102 \(dns\)"


@frozen
class Change:
    """Something that provd is not told, with the patterns that each page or command then has and lacks."""

    title: str
    make: Callable[..., Awaitable[None]]
    says: Mapping[str, Sequence[str]]
    never: Mapping[str, Sequence[str]] = Factory(dict)
    seconds: float = 3 * watch.EVERY


def each(places, patterns):
    return dict.fromkeys(places, tuple(patterns))


def guest(vmid, **changes):
    """Return a change that sets these fields of a guest, or deletes it without any."""

    async def make(world):
        with world.cluster.edit() as state:
            [found] = [guest for guest in state.guests if guest.vmid == vmid]
            for name, value in changes.items():
                setattr(found, name, value)
            if not changes:
                state.guests.remove(found)

    return make


async def nothing(world):
    await trio.sleep(2 * monitor.AGAIN)  # The checks that follow an operation are over then.


async def text_of(world, place):
    if place.startswith("/"):
        return Page((await world.client.get(place)).text).text
    said = await provd(*place.split()[1:], config=world.lab.configuration)
    return " ".join(f"{said.out} {said.err}".split())


async def follow(world, changes):
    """Make each change, and read all its places once after its time. No open page makes provd look sooner."""
    for change in changes:
        await change.make(world)
        await trio.sleep(change.seconds)
        for place in {**change.says, **change.never}:
            text = await text_of(world, place)
            missing = [pattern for pattern in change.says.get(place, ()) if not re.search(pattern, text)]
            wrong = [pattern for pattern in change.never.get(place, ()) if re.search(pattern, text)]
            assert (missing, wrong) == ([], []), f"{change.title}, {place}: {text}"


async def with_guests(world, **dns):
    with world.cluster.edit() as state:
        state.guests += [
            Guest(vmid=100, node="pve3", name="web"),
            Guest(vmid=101, node="pve3", name="mail"),
            Guest(vmid=102, node="pve3", name="dns", type="lxc", **dns),
        ]
    await world.call("POST", "/api/cluster")


async def maintain(world):
    started = await world.call("POST", "/api/hosts/1/maintenance", {"restart_guests": True}, expect=202)
    return (await world.until_over(started))["outcome"]


async def refuse_lists(monkeypatch, _world):
    async def refused(*_):
        await trio.lowlevel.checkpoint()
        raise ClusterFailed("the list of guests timed out")

    monkeypatch.setattr(guest_list, "read_guests", refused)
    monkeypatch.setattr("provd.proxmox.read.cluster.survey.read_guests", refused)


async def test_a_maintenance_follows_the_cluster(tmp_path, monkeypatch):
    may = "You can shut pve3 down"
    runs = f"Do not shut pve3 down: {WEB} runs on it"
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        await with_guests(world)
        await world.call("POST", "/api/recovery/check")
        assert "pve3: 3 guests" in await text_of(world, "/recovery")
        assert await maintain(world) == "done"
        changes = [
            Change(
                "the node is empty",
                nothing,
                {HOST: [may], OPERATION: [may], "/recovery": ["pve3: 0 guests out of date"]},
                {"/recovery": ["pve3: 0 guests[^:]*Data loss"], STATUS: ["Do not shut"]},
            ),
            Change(
                "a guest migrates back",
                guest(100, node="pve3"),
                {HOST: [f"In maintenance {runs}", f"Back on pve3: {WEB}", f"Guests {WEB} running"]}
                | each((OPERATION, UNFINISHED, STATUS, "/"), [runs]),
                each((HOST, OPERATION), [f"{may}\\.", f"{WEB} on pve"]),
            ),
            Change(
                "it leaves again, as advised",
                guest(100, node="pve2"),
                {HOST: [may, f"{WEB} on pve2"]},
                {HOST: ["Back on"], STATUS: ["Do not shut"]},
            ),
            Change(
                "another node dies",
                lambda world: world.node_down("pve2"),
                {HOST: ["Do not shut pve3 down: the cluster would have no quorum"]},
            ),
            Change("that node is back", lambda world: world.node_up("pve2"), {HOST: [may]}),
            Change(
                "the node is shut down",
                lambda world: world.power_off(machine),
                {HOST: ["In maintenance pve3 is offline", "Cluster Offline"]},
                {HOST: [may, "End maintenance"]},
            ),
            Change(
                "it runs again",
                lambda world: world.power_on_node(machine),
                {HOST: [may, "End maintenance", "Cluster Online"]},
                {HOST: ["In maintenance pve3 is offline"]},
            ),
            Change(
                "the guests cannot be listed",
                partial(refuse_lists, monkeypatch),
                {HOST: ["cannot tell now whether a guest runs on pve3", "they may have moved since"]},
                {HOST: [may]},
                seconds=guest_list.CURRENT_FOR.total_seconds() + 1,
            ),
        ]
        await follow(world, changes)
        monkeypatch.undo()
        ended = await world.call("DELETE", "/api/hosts/1/maintenance", expect=202)
        assert (await world.until_over(ended))["outcome"] == "done"
        assert {guest.node for guest in world.cluster.read().guests} == {"pve3"}


async def test_of_two_nodes_in_maintenance_neither_may_be_shut_down(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, _, _):
        for number in (1, 2):
            await world.until_over(
                await world.call("POST", f"/api/hosts/{number}/maintenance", {}, expect=202)
            )
        both = (HOST, "/hosts/2")
        await follow(
            world,
            [
                Change(
                    "both",
                    nothing,
                    each(both, ["without it and pve., which is also in maintenance"]),
                    each(both, ["You can shut"]),
                )
            ],
        )
        await world.until_over(await world.call("DELETE", "/api/hosts/1/maintenance", expect=202))
        await follow(
            world, [Change("one", nothing, {"/hosts/2": ["When the maintenance began, provd warned"]})]
        )


async def test_the_card_of_a_move_follows_its_node(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        moved = await world.until_over(await world.call("POST", "/api/hosts/1/move", {}, expect=202))
        assert moved["outcome"] == "done"
        back = "Go back to the old disk"
        changes = [
            Change(
                "it is off",
                nothing,
                {HOST: ["Ready for its new disk"]},
                {HOST: [back, "run again", "Press Install"]},
            ),
            Change(
                "it starts from its old disk",
                lambda world: world.power_on_node(machine),
                {HOST: [back, "It has run again since"]},
            ),
        ]
        await follow(world, changes)
        ended = await world.call("DELETE", "/api/hosts/1/maintenance", expect=202)
        assert (await world.until_over(ended))["outcome"] == "done"


async def test_the_other_cards_follow_the_cluster_or_keep_their_time(tmp_path):
    """provd reads packages, files and backups only now and then, so their cards must not look newer."""
    cards = {
        "/updates": ["Checked"],
        "/recovery": ["Checked"],
        HOST: ["found unchanged", "<dt>Checked</dt><dd>"],
    }

    async def times():
        pages = {path: (await world.client.get(path)).text for path in cards}
        return [
            re.search(rf'{words} ?<time [^>]*datetime="([^"]+)"', pages[path])[1]
            for path in cards
            for words in cards[path]
        ]

    async def change_everything(world):
        offer_updates(machine.root, TOOLS)
        write_file(machine.root / "etc/own.conf", "new")
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=103, node="pve3", name="new"))
        await world.node_down("pve2")

    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        await with_guests(world)
        for path in ("hosts/1/snapshots", "cluster/updates", "recovery/check"):
            await world.call("POST", f"/api/{path}", {})
        await nothing(world)
        before = await times()
        says = {
            "/cluster": [r"pve2 .{0,40}[Oo]ffline"],
            "/": ["2 of 3 nodes online"],
            "/recovery": ["pve3 is out of date"],
        }
        await follow(world, [Change("much changes", change_everything, says)])
        assert await times() == before


async def test_unfinished_steps_and_an_outage_follow_the_cluster(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        await with_guests(world, shuts_down=False)
        assert await maintain(world) == "failed"
        other = {"pve1": "pve2", "pve2": "pve1"}[world.cluster.read().guests[0].node]
        places = (HOST, UNFINISHED, STATUS)
        changes = [
            Change("two guests are away", nothing, {HOST: [f"Unfinished steps .*{WEB} on .*{MAIL} on"]}),
            Change("one moves on", guest(100, node=other), each(places, [f"{WEB} on {other}"])),
            Change(
                "one is deleted",
                guest(101),
                {UNFINISHED: [WEB], HOST: ["101.* will not return"]},
                {UNFINISHED: ["101"]},
            ),
            Change(
                "the last one is back",
                guest(100, node="pve3"),
                {UNFINISHED: ["No step is unfinished"]},
                {HOST: ["Unfinished steps"], STATUS: ["unfinished steps"]},
            ),
            Change(
                "the node dies",
                lambda world: world.power_off(machine),
                each((HOST, STATUS), ["2 guests are down"]) | {"/recovery": ["pve3 is offline"]},
            ),
            Change(
                "a guest starts elsewhere",
                guest(100, node="pve1", status="running"),
                {
                    HOST: [r"offline since [^.]*\. 1 guest is down", f"{WEB} It runs on pve1"],
                    STATUS: [f"1 guest is down: {DNS}. pve1 now runs {WEB}"],
                    "/": ["1 guest down, 1 running"],
                },
            ),
        ]
        await follow(world, changes)


async def test_each_summary_gives_the_older_limit_of_an_uncertain_age(tmp_path):
    nodes = ("pve1", "pve2", "pve3")
    web = generator.Guest(
        vmid=100,
        name="web",
        node="pve3",
        kind="qemu",
        disks=(generator.Disk("scsi0", "local-zfs"),),
        backups=(generator.Backup("nas", generator.HOUR),),
    )
    storages = dict.fromkeys(("local", "local-zfs", "nas"), nodes)
    home = generator.Homelab(
        nodes=nodes, storages=storages, guests=(web,), system="zfs", victim="pve3", failure="system_disk"
    )
    async with build(tmp_path, home) as site:
        owner = Owner(site)
        await owner.connect()

        async def shift_file_time(world):
            with world.cluster.edit() as state:
                [details] = contents.storage_of(state, "nas").backup_details.values()
                details["modified"] -= 8 * generator.HOUR
            await owner.forecast()

        forecast = ["data up to 9 h old", "Up to 9 h", r"between \d+ min and 9 h"]
        dead = (owner.path.removeprefix("/api"), "provd host rescue pve3 --dry-run")
        replacement = "provd host replace pve3 --dry-run"
        changes = [
            Change(
                "a clock contradicts the time of the backup",
                shift_file_time,
                {
                    "/recovery": [*forecast, f"up to 9 h for {WEB}"],
                    "provd recovery check --last": forecast[:1],
                },
                {"/recovery": ["min old"]},
                seconds=0,
            ),
            Change(
                "its node dies",
                lambda _: site.kill(),
                each((*dead, replacement), ["up to 9 h old"]),
                each(dead, ["min old"]),
            ),
        ]
        await follow(site.world, changes)
