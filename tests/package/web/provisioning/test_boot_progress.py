"""The boot trail in the API and on the host's page, and packet captures."""

import io
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from quart import g
from quart_trio import QuartTrio
from scapy.layers.inet import UDP
from scapy.utils import PcapReader

from provd.baremetal.images.downloads import DownloadProgress
from provd.baremetal.pxe.boot_progress import BootTracker
from provd.baremetal.pxe.capture import PacketRecorder
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import Reason
from provd.domain.hosts import Host, HostId, HostOptions, Mac, OperationId
from provd.domain.lifecycle import Fact
from provd.domain.operations import Kind, Outcome
from provd.provisioning.progress.last_attempt import last_attempt
from provd.store import activity, hosts, operations
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now
from provd.store.host_changes import AppState, Change
from provd.web import rendering
from provd.web.app import IdConverter
from provd.web.http import errors, request_security
from provd.web.http.request_security import Plane
from provd.web.provisioning.boot_progress import blueprint, boot_progress_view, progress_view

MAC = Mac("52:54:00:00:00:01")
UNKNOWN_MACHINE = Mac("52:54:00:00:00:99")
REST = ["report", "phone_home", "ready"]
"""What provd hears of on its web server alone, whatever else it serves."""
EVIL = "<script>alert('1')</script>"


def short_view(operation):
    """Stands for `operation_view`."""
    return {"id": operation.id, "noun": operation.noun}


class World:
    """One host, its boot tracker and packet recorder, in a minimal application."""

    def __init__(self, store: Store, **more: Any) -> None:
        self.store = store
        self.app_state = AppState(store, ChangeSignal())
        urls = {"public_url": "http://provd:8080", "installer_url": "http://provd:8081"}
        self.boot_tracker = BootTracker(self.app_state, **(urls | {"own_images": True} | more))
        self.recorder = PacketRecorder()
        self.app = QuartTrio("test")
        self.app.url_map.converters["id"] = IdConverter
        errors.install(self.app)

        @self.app.before_request
        async def someone() -> None:
            g.actor = "a test"

        self.app.register_blueprint(blueprint(self.app_state, self.boot_tracker, self.recorder, short_view))

    async def host(self, *facts: Fact) -> Host:
        def make(change: Change) -> Host:
            host = hosts.register(change.db, "pve1", MAC, "nuc", HostOptions(), change.at)
            if facts:
                operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
            for fact in facts:
                if fact is Fact.REBUILD_STARTED:
                    change.offer_installer(host.id, change.at + timedelta(hours=1), "a test")
                else:
                    change.fact(host.id, fact, "a test")
            return hosts.get(change.db, host.id)

        return await self.app_state.change(make)

    def contact(self, *hops: Hop, message: str = "was there", address: str = "") -> None:
        for hop in hops:
            self.boot_tracker.on_contact(BootContact(mac=MAC, hop=hop, message=message, address=address))

    async def stations(self) -> dict[str, str]:
        found = await (await self.app.test_client().get("/api/hosts/1/trail")).get_json()
        return {station["hop"]: station["place"] for station in found["stations"]}

    def view(self, host: Host) -> Mapping[str, Any]:
        attempt = self.store.read(lambda db: last_attempt(db, host.id))
        return boot_progress_view(host, self.boot_tracker, self.recorder, attempt, short_view)

    def messages(self) -> list[str]:
        return [line.message for line in self.store.read(lambda db: activity.after(db, 0, 100))]


# --- the stations ---


async def test_shows_all_expected_steps_before_the_boot(store: Store) -> None:
    """Lists all expected steps, without those that only some machines take."""
    world = World(store)
    await world.host(Fact.REBUILD_STARTED)
    expected = ["loader", "ipxe", "script", "kernel", "initrd", "answer", *REST]
    assert await world.stations() == {"discover": "expected"} | dict.fromkeys(expected, "ahead")


async def test_a_boot_in_progress(store: Store) -> None:
    """Skipped steps are omitted. The next one has its deadline."""
    world = World(store)
    await world.host(Fact.REBUILD_STARTED)
    world.contact(Hop.DISCOVER, Hop.BOOT_SERVER, Hop.IPXE, address="192.0.2.9")
    assert await world.stations() == {
        "discover": "done",
        "boot_server": "done",
        "ipxe": "here",
        "script": "expected",
        "kernel": "ahead",
        "initrd": "ahead",
        "answer": "ahead",
    } | dict.fromkeys(REST, "ahead")
    found = await (await world.app.test_client().get("/api/hosts/1/trail")).get_json()
    expected = {station["hop"]: station for station in found["stations"]}["script"]
    ahead = datetime.fromisoformat(expected["expected_by"]) - now()
    assert timedelta(seconds=50) < ahead <= timedelta(seconds=60)
    assert found["last"]["hop"] == "ipxe"
    assert found["last"]["address"] == "192.0.2.9"
    assert [contact["hop"] for contact in found["contacts"]] == ["discover", "boot_server", "ipxe"]


async def test_marks_the_missing_step(store: Store) -> None:
    """With its reasons. After DHCP it is the loader, although port 4011 can come between."""
    world = World(store)
    host = await world.host(Fact.REBUILD_STARTED)
    world.contact(Hop.DISCOVER)
    assert (await world.stations())["loader"] == "expected"
    await world.boot_tracker._report_missing(MAC)
    assert (await world.stations())["loader"] == "missing"
    view: Any = world.view(host)
    assert "UDP 69" in view["missing"]["message"]
    assert view["stations"][1]["message"] == view["missing"]["message"]


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ({"pxe": False, "own_images": False}, ["script", "answer"]),
        ({"pxe": False}, ["script", "kernel", "initrd", "answer"]),
        ({"own_images": False}, ["discover", "loader", "ipxe", "script", "answer"]),
    ],
)
async def test_omits_steps_that_provd_does_not_see(
    store: Store, more: dict[str, Any], expected: list[str]
) -> None:
    """Steps that another DHCP or web server handles are not expected."""
    world = World(store, **more)
    await world.host(Fact.REBUILD_STARTED)
    assert list(await world.stations()) == [*expected, *REST]


async def test_a_boot_from_the_local_disk(store: Store) -> None:
    """Nothing is expected after its last step."""
    world = World(store)
    await world.host()
    assert await world.stations() == {}
    world.contact(Hop.DISCOVER, Hop.LOADER, Hop.SCRIPT)
    assert await world.stations() == {"discover": "done", "loader": "done", "script": "here"}


async def test_a_new_rebuild_resets_the_trail(store: Store) -> None:
    """A rebuild starts again with the first step, also after a boot from the local disk."""
    world = World(store)
    host = await world.host()
    world.contact(Hop.DISCOVER, Hop.LOADER, Hop.SCRIPT)

    def arm(change: Change) -> None:
        operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
        change.fact(host.id, Fact.REBUILD_STARTED, "a test")
        hosts.set_state(
            change.db, host.id, hosts.get(change.db, host.id).state, change.at + timedelta(seconds=1)
        )

    await world.app_state.change(arm)
    found = await world.stations()
    assert found.pop("discover") == "expected"
    assert set(found.values()) == {"ahead"}


async def finish(world: World, outcome: Outcome, detail: str = "") -> None:
    def close(change: Change) -> None:
        [operation] = operations.active(change.db)
        if outcome is not Outcome.DONE:
            change.fact(HostId(1), Fact.BROKEN_OFF, detail)
        operations.close(change.db, operation.id, outcome, Reason(detail), change.at)

    await world.app_state.change(close)


async def tell(world: World, *facts: Fact) -> None:
    for fact in facts:
        await world.app_state.change(lambda change, fact=fact: change.fact(HostId(1), fact, f"told {fact}"))


WHOLE = (Fact.SCRIPT_FETCHED, Fact.ANSWER_SENT, Fact.INSTALL_REPORTED, Fact.PHONED_HOME)


async def test_shows_a_whole_rebuild(store: Store) -> None:
    """Also after later boots from the local disk and a restart of provd."""
    world = World(store)
    host = await world.host(Fact.REBUILD_STARTED)
    await tell(world, *WHOLE, Fact.JOIN_STARTED)
    assert await world.stations() == {
        **dict.fromkeys(["script", "answer", "report", "phone_home"], "done"),
        "join": "here",
        "ready": "expected",
    }
    await tell(world, Fact.COMPLETED)
    await finish(world, Outcome.DONE)
    world.contact(Hop.DISCOVER, Hop.LOADER, Hop.SCRIPT)
    view = world.view(world.app_state.host(host.id))
    stations = {station["hop"]: station for station in view["stations"]}
    assert list(stations) == ["script", "answer", "report", "phone_home", "join", "ready"]
    assert {station["place"] for station in stations.values()} == {"done"}
    assert stations["ready"]["message"] == "told completed"
    assert view["operation"]["id"] == 1
    assert view["last"]["hop"] == "script", "heard last is what it does now"


async def test_a_failed_rebuild_shows_the_missing_step(store: Store) -> None:
    """With the error."""
    world = World(store)
    await world.host(Fact.REBUILD_STARTED)
    await tell(world, Fact.SCRIPT_FETCHED, Fact.ANSWER_SENT)
    await finish(world, Outcome.FAILED, "waited in vain")
    found = await (await world.app.test_client().get("/api/hosts/1/trail")).get_json()
    stations = {station["hop"]: station for station in found["stations"]}
    assert stations["report"]["place"] == "missing"
    assert stations["report"]["message"] == "waited in vain"
    assert [stations[hop]["place"] for hop in ("phone_home", "ready")] == ["ahead", "ahead"]


async def test_a_restart_keeps_the_trail(store: Store) -> None:
    """Completed steps are in the database, and the next one is expected."""
    world = World(store)
    await world.host(Fact.REBUILD_STARTED)
    await tell(world, Fact.SCRIPT_FETCHED)
    assert await world.stations() == {
        "script": "here",
        "kernel": "expected",
        **dict.fromkeys(["initrd", "answer", *REST], "ahead"),
    }


async def test_counts_repeated_steps(store: Store) -> None:
    """The activity log omits quick repetitions, the trail does not."""
    world = World(store)
    await world.host(Fact.REBUILD_STARTED)
    await tell(world, Fact.SCRIPT_FETCHED, Fact.ANSWER_SENT)
    world.contact(*[Hop.SCRIPT] * 3)
    found = await (await world.app.test_client().get("/api/hosts/1/trail")).get_json()
    assert {station["hop"]: station["times"] for station in found["stations"]}["script"] == 3


async def test_expects_nothing_of_a_node_that_waits_to_leave(store: Store) -> None:
    """Its rebuild has started, but its machine does not boot yet."""
    world = World(store)
    host = await world.host()
    await world.app_state.change(
        lambda change: operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
    )
    assert set((await world.stations()).values()) == {"ahead"}


# --- the page ---


async def test_the_page_fragment_is_escaped(store: Store) -> None:
    """It has the same data as the API."""
    world = World(store)
    host = await world.host(Fact.REBUILD_STARTED)
    template = rendering.environment().get_template("hosts/boot-progress.html")
    stamp = f"{now().isoformat(timespec='milliseconds')}"

    def draw() -> str:
        view = world.view(host)
        return template.render(boot_progress=view, now=stamp)

    empty = draw()
    assert empty.count("data-hop=") == 10
    world.contact(Hop.DISCOVER, message=EVIL, address=EVIL)
    world.recorder.record(MAC, source=("0.0.0.0", 68), target=("192.0.2.1", 67), payload=b"x")
    drawn = draw()
    assert EVIL not in drawn
    assert drawn.count("&lt;script&gt;") == 3, "the message twice, and the address"
    assert 'data-place="expected"' in drawn
    assert "data-due" not in drawn, "the status of the host has the only deadline"
    assert "style=" not in drawn


# --- captures ---


async def test_downloads_the_packets_of_a_host(store: Store) -> None:
    """As pcap, with the hostname in the file name."""
    world = World(store)
    await world.host()
    world.recorder.record(MAC, source=("0.0.0.0", 68), target=("255.255.255.255", 67), payload=b"hello")
    response = await world.app.test_client().get("/api/hosts/1/packets.pcap")
    assert response.status_code == 200
    assert response.content_type == "application/vnd.tcpdump.pcap"
    disposition = response.headers["Content-Disposition"]
    assert disposition.startswith('attachment; filename="pve1-')
    assert disposition.endswith('Z.pcap"')
    capture = io.BytesIO(await response.get_data(as_text=False))
    with PcapReader(capture) as packets:  # type: ignore[arg-type]  # its hint forgets files
        assert [bytes(packet[UDP].payload) for packet in packets] == [b"hello"]


@pytest.mark.parametrize("written", [str(UNKNOWN_MACHINE), str(UNKNOWN_MACHINE).upper().replace(":", "-")])
async def test_downloads_the_packets_of_an_unregistered_machine(store: Store, written: str) -> None:
    """By MAC in any format. The file name has no colons, which Windows does not allow."""
    world = World(store)
    world.recorder.record(UNKNOWN_MACHINE, source=("0.0.0.0", 68), target=("192.0.2.1", 67), payload=b"x")
    response = await world.app.test_client().get(f"/api/sightings/{written}/packets.pcap")
    assert response.status_code == 200
    assert 'filename="52-54-00-00-00-99-' in response.headers["Content-Disposition"]


@pytest.mark.parametrize(
    ("path", "status"),
    [
        ("/api/hosts/1/packets.pcap", 404),
        ("/api/hosts/2/packets.pcap", 404),
        ("/api/hosts/2/trail", 404),
        (f"/api/sightings/{UNKNOWN_MACHINE}/packets.pcap", 404),
        ("/api/sightings/nobody/packets.pcap", 422),
    ],
)
async def test_unknown_hosts_and_macs_are_problems(store: Store, path: str, status: int) -> None:
    """With the reason."""
    world = World(store)
    await world.host()
    response = await world.app.test_client().get(path)
    assert response.status_code == status
    assert response.mimetype == "application/problem+json"


def test_all_routes_need_a_sign_in() -> None:
    """By their access class."""
    for rule in (
        "/api/hosts/<id:host_id>/trail",
        "/api/hosts/<id:host_id>/packets.pcap",
        "/api/sightings/<mac>/packets.pcap",
        "/api/sightings/<mac>/ignore",
        "/api/hosts/<id:host_id>/power",
    ):
        route = request_security.class_of(rule)
        assert route is not None
        assert route.plane is Plane.OPERATOR


# --- downloads ---


@pytest.mark.parametrize(("rate", "eta"), [(0.0, None), (50_000_000.4, 18)])
def test_shows_rate_and_remaining_time_of_a_download(rate: float, eta: int | None) -> None:
    """As integers. A stalled download has no remaining time."""
    progress = DownloadProgress(
        host_id=HostId(1),
        operation_id=OperationId(2),
        name="proxmox.iso",
        address="192.0.2.9",
        sent=100_000_000,
        total=1_000_000_000,
        rate=rate,
        since=datetime(2026, 5, 1, tzinfo=UTC),
        complete=False,
    )
    assert progress_view(progress) == {
        "host_id": 1,
        "name": "proxmox.iso",
        "sent": 100_000_000,
        "total": 1_000_000_000,
        "rate": round(rate),
        "eta": eta,
    }
