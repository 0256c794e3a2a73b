"""The hosts page: search, filters, order and layout from its URL."""

import re
from collections.abc import Mapping
from pathlib import Path
from unittest.mock import AsyncMock

import pytest
import trio.testing
from werkzeug.datastructures import MultiDict

from package.web.page_lab import EVIL, Page, get, host_in, html, note, planned_host_in, register
from provd.domain.activity import Level
from provd.domain.baremetal.identity import HostIdentity, Identity, parse_label
from provd.domain.cluster.cluster import Cluster
from provd.domain.lifecycle import Fact, State
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.proxmox.admin import ClusterAdmin
from provd.store import hosts
from provd.store.baremetal import identities
from provd.store.database import Db
from provd.web import rendering
from provd.web.app import create_app
from provd.web.hosts.host import note_of, notes_of
from provd.web.json_views import View
from provd.web.overview import page as hosts_page
from provd.web.overview.page import SORTS, HostFilter, natural_sort_key


def a_host(number: int, name: str, kind: str, state: str, attention: str | None = None) -> View:
    return {
        "hostname": name,
        "mac": f"52:54:00:00:00:{number:02x}",
        "ip": f"192.0.2.{number}" if number % 2 else None,
        "server_type": kind,
        "state": state,
        "attention": attention,
        "state_since": f"2026-03-{number:02}T12:00:00.000Z",
    }


HOSTS = (
    a_host(1, "pve10", "nuc", "ready"),
    a_host(2, "pve2", "nuc", "ready"),
    a_host(3, "new", "big", "registered"),
    a_host(5, "busy", "big", "joining"),
    a_host(6, "slow", "nuc", "pxe_ready", "late"),
    a_host(7, "mute", "nuc", "first_boot", "password"),
    a_host(8, "zz", "nuc", "failed", "failed"),
)


@pytest.mark.parametrize(
    ("choice", "names"),
    [
        ({}, "zz mute slow busy pve2 pve10 new"),
        ({"sort": "name"}, "busy mute new pve2 pve10 slow zz"),
        ({"sort": "state"}, "zz mute busy slow pve2 pve10 new"),
        ({"sort": "since"}, "pve10 pve2 new busy slow mute zz"),
        ({"sort": "type"}, "busy new mute pve2 pve10 slow zz"),
        ({"show": "waiting"}, "mute slow"),
        ({"show": "working"}, "busy"),
        ({"show": "ready", "sort": "since"}, "pve10 pve2"),
        ({"q": "PVE"}, "pve2 pve10"),
        ({"q": "192.0.2.5"}, "busy"),
        ({"q": "00:08"}, "zz"),
        ({"q": " nuc  pve "}, "pve2 pve10"),
        ({"q": "nowhere"}, ""),
        ({"type": "big", "show": "working", "q": "bus"}, "busy"),
    ],
)
def test_a_choice_selects_and_orders(choice: Mapping[str, str], names: str) -> None:
    """By state, text and type, with pve2 before pve10."""
    assert [host["hostname"] for host in HostFilter.read(MultiDict(choice)).of(HOSTS)] == names.split()


@pytest.mark.parametrize("name", ["pve2", "10", "a-1-b", "PVE", ""])
def test_any_names_can_be_sorted(name: str) -> None:
    """Digits and letters are never compared with each other."""
    assert sorted([name, "pve10", "7", "x"], key=natural_sort_key)


def test_unknown_choices_fall_back_to_defaults() -> None:
    """The last layout is remembered."""
    assert HostFilter.read(MultiDict({"show": "x", "sort": "y", "view": "z"}), "table") == HostFilter(
        view="table"
    )
    assert HostFilter.read(MultiDict({"view": "tiles"}), "table").view == "tiles"
    assert HostFilter.read(MultiDict(), "<evil>").view == "tiles"
    assert set(SORTS) >= {HostFilter().sort}


async def test_the_url_selects_the_hosts(parts: Parts) -> None:
    """The counts include all hosts, and the controls show the selection."""
    parts.proxmox.passwords.configured = Secret("known")
    states = {"pve10": State.READY, "pve2": State.READY, "busy": State.JOINING, "zz": State.FAILED}
    for number, (name, state) in enumerate(states.items(), start=1):
        await host_in(parts, state, name, number)
    page = Page(await html(parts, "/?show=ready&q=pve&sort=name&view=table"))
    assert page.tiles == ["pve2", "pve10"]
    assert "failed 1 waiting 0 working 1 ready 2 registered 0" in page.text
    assert page.by_id("search")["value"] == "pve"
    assert page.by_id("hosts")["data-view"] == "table"
    chosen = [attributes for _, attributes in page.elements if attributes.get("aria-current") == "true"]
    assert [attributes["data-group"] for attributes in chosen] == ["ready"]
    assert "none-shown" not in page.all("id")
    assert "none-shown" in Page(await html(parts, "/?q=nobody")).all("id")


async def test_many_open_pages_are_rendered_once(
    mock_clock: trio.testing.MockClock, parts: Parts, monkeypatch: pytest.MonkeyPatch
) -> None:
    """For each choice, until something is committed or a second has passed."""
    rendered: list[str] = []
    render = rendering.Page.render

    def count(page: rendering.Page, **context: object) -> str:
        rendered.append(page.template)
        return render(page, **context)

    monkeypatch.setattr(rendering.Page, "render", count)
    client = create_app(parts).test_client()
    fragment = {"X-Fragment": "main"}
    await register(parts, "pve1")
    for path, times in (("/", 1), ("/", 1), ("/?q=x", 2), ("/?q=x", 2)):
        await client.get(path, headers=fragment)
        assert len(rendered) == times
    await register(parts, "pve2", 2)
    again = await client.get("/", headers=fragment)
    assert Page(await again.get_data(as_text=True)).tiles == ["pve1", "pve2"]


async def test_many_hosts_are_shown_in_pages(parts: Parts, monkeypatch: pytest.MonkeyPatch) -> None:
    """The counts include all of them, and links to other pages keep the choice."""
    monkeypatch.setattr(hosts_page, "ON_A_PAGE", 2)
    for number in range(1, 6):
        await register(parts, f"pve{number}", number)
    first = Page(await html(parts, "/?sort=name"))
    assert first.tiles == ["pve1", "pve2"]
    assert "registered 5" in first.text
    assert "/?sort=name&view=tiles&page=3" in first.all("href")
    assert Page(await html(parts, "/?sort=name&page=3")).tiles == ["pve5"]
    assert "pages" not in Page(await html(parts, "/?q=pve1&page=x")).all("id")


async def test_links_keep_the_selection(parts: Parts) -> None:
    """Changing the group keeps search, order and layout, also without JavaScript."""
    await register(parts, "pve1")
    page = Page(await html(parts, '/?q=a%26"b&sort=name&view=table&show=ready'))
    links = {
        attributes["data-group"]: attributes["href"]
        for tag, attributes in page.elements
        if tag == "a" and "data-group" in attributes
    }
    assert links["failed"] == "/?show=failed&q=a%26%22b&sort=name&view=table"
    assert links[""] == "/?q=a%26%22b&sort=name&view=table"
    assert HostFilter().address("") == "/?view=tiles"


async def test_a_request_for_the_fragment(parts: Parts) -> None:
    """An open page gets only its content, or 304 if nothing has changed."""
    await register(parts, "pve1")
    whole = await html(parts, "/")
    first = await get(parts, "/", **{"X-Fragment": "main"})
    content = Page(await first.get_data(as_text=True))
    assert content.tiles == ["pve1"]
    assert [tag for tag, _ in content.elements][:2] == ["title", "main"]
    assert set(content.all("id")) - {"navigation"} == set(
        Page(whole[whole.index("<main") : whole.index("</main>") + 7]).all("id")
    )
    again = {"X-Fragment": "main", "If-None-Match": first.headers["ETag"]}
    unchanged = await get(parts, "/", **again)
    assert unchanged.status_code == 304
    assert await unchanged.get_data() == b""
    await register(parts, "pve2", 2)
    assert (await get(parts, "/", **again)).status_code == 200


async def test_the_filter_for_server_types(parts: Parts, tmp_path: Path) -> None:
    """Only if there are several, including removed ones that hosts still use."""
    await register(parts, "pve1", 1, "mirror")
    alone = "server_types:\n  compute: {display_name: Box, boot_disk: /dev/sda, hostname_prefix: pve}\n"
    (tmp_path / "server-types.yaml").write_text(alone)
    parts.server_types.reload()
    assert offered(await html(parts, "/")) == ["", "compute", "mirror"]
    assert offered(await html(parts, "/?type=gone")) == ["", "compute", "gone", "mirror"]
    await parts.provisioning.registry.remove(parts.store.read(hosts.everyone)[0].id, "a test")
    page = await html(parts, "/")
    assert offered(page) == ["", "compute"]
    assert "hidden" in type_filter(page)


async def test_the_note_of_a_host(parts: Parts) -> None:
    """The reason of a failure, or the last warning since the state changed."""
    for number, state in enumerate(State, start=1):
        host = await host_in(parts, state, f"pve{number}", number)
        await note(parts, f"first of {host.hostname}", host, Level.WARNING)
        await note(parts, f"<b>last</b> of {host.hostname}", host, Level.ERROR)
        await note(parts, "nothing to mind", host)
    moved = await host_in(parts, State.INSTALLING, "moved", 50)
    await note(parts, "over by now", moved, Level.WARNING)
    await parts.app_state.change(lambda change: change.fact(moved.id, Fact.INSTALL_REPORTED, "done"))

    def both(db: Db) -> tuple[dict[int, str], dict[int, str]]:
        everyone = hosts.everyone(db)
        single_notes = {host.id: note_of(db, host) for host in everyone}
        return {key: note for key, note in single_notes.items() if note}, dict(notes_of(db, everyone))

    given_single_notes, together = parts.store.read(both)
    assert given_single_notes == together
    assert (
        len(given_single_notes) == len(State) - 2
    )  # neither those that are registered only, nor those that are ready
    assert "rebuild failed: no luck" in given_single_notes.values()
    assert moved.id not in given_single_notes
    page = await html(parts, "/")
    assert "&lt;b&gt;last&lt;/b&gt; of pve" in page
    assert "<b>last" not in page
    assert parts.store.read(lambda db: notes_of(db, [])) == {}


def type_filter(source: str) -> dict[str, str]:
    [found] = [
        attributes
        for tag, attributes in Page(source).elements
        if tag == "select" and attributes.get("name") == "type"
    ]
    return found


def offered(source: str) -> list[str]:
    [select] = re.findall(r'<select name="type".*?</select>', source, re.DOTALL)
    return ["" if value == "All types" else value for value in re.findall(r"<option[^>]*>([^<]*)", select)]


async def test_the_last_view_is_remembered(parts: Parts) -> None:
    """In a cookie, unless the URL has a view."""
    await register(parts, "pve1")
    client = create_app(parts).test_client()
    client.set_cookie("localhost", "view", "table")
    page = Page(await (await client.get("/")).get_data(as_text=True))
    assert page.by_id("hosts")["data-view"] == "table"


async def test_an_introduction_without_hosts(parts: Parts) -> None:
    """The guide asks for the nodes of the configured cluster, until there is a host."""
    page = Page(await html(parts, "/"))
    assert "hidden" in page.by_id("hosts-section")
    assert Page(await html(parts, "/add")).by_id("step-cluster")["aria-current"] == "step"
    await register(parts, "pve1")
    page = Page(await html(parts, "/"))
    assert "first-steps" not in Page(await html(parts, "/add")).all("id")
    assert "hidden" not in page.by_id("hosts-section")


async def test_the_tile_of_a_host(parts: Parts) -> None:
    """Earlier operations have a text alternative, and hosts that need attention are marked."""
    await host_in(parts, State.READY)
    await host_in(parts, State.FIRST_BOOT, "pve2", 2)
    page = Page(await html(parts, "/"))
    assert {"Last operations: done", "Last operations: running"} <= set(page.all("aria-label"))
    assert page.all("data-attention") == ["password"]
    assert "usually" in page.text
    assert (await get(parts, "/")).headers["Content-Type"].startswith("text/html")


async def test_paused_operations_are_listed_with_their_effect(parts: Parts) -> None:
    """Only those that have not erased the disk yet warn about it."""
    for number, state in enumerate((State.PXE_READY, State.JOINING, State.READY), start=1):
        await planned_host_in(parts, state, f"pve{number}", number)
    assert 'id="paused"' not in await html(parts, "/")
    await parts.operations.pause("the database is old")
    text = Page(await html(parts, "/")).text
    assert "2 operations are paused: resume or cancel The database is old." in text
    assert text.count("its disk will be erased") == 1
    page = Page(await html(parts, "/"))
    assert page.by_id("paused-1")
    assert page.by_id("paused-2")
    for number, erases in ((1, True), (2, False)):
        operation = await html(parts, f"/ops/{number}")
        assert 'id="resume-form"' in operation
        assert ("all data on its disk will be lost" in operation) == erases
        assert "It is paused: the database is old." in await html(parts, f"/hosts/{number}")
    found = await (await get(parts, "/api/hosts/1")).get_json()
    assert found["attention"] == "paused"
    assert found["expected"] is None
    assert found["armed_until"] is None
    wait = (await (await get(parts, "/api/operations/1")).get_json())["waiting_for"]
    assert (wait["reason"], wait["command"]) == ("paused", "provd operation resume 1")
    assert wait["request"] == {"method": "POST", "path": "/api/operations/1/resume", "body": None}


async def test_asks_about_other_hardware_until_an_operator_decides(parts: Parts) -> None:
    """On all pages of the host, with both identities. The decision is about the machine that was shown."""
    host = await host_in(parts, State.PXE_BOOTED)
    known = HostIdentity(known=parse_label("G6TN001"), confirmed=True)
    machine = Identity(product=EVIL, serials=("G6TN002",))
    await parts.store.write(lambda db: identities.put(db, host.id, known.after_request(machine)))
    for path in ("/", "/hosts/1", "/ops/1"):
        page = Page(await html(parts, path))
        assert page.by_id(f"machine-{machine.key}")
        assert "G6TN001" in page.text
        assert "G6TN002" in page.text
    assert (await (await get(parts, "/api/hosts/1")).get_json())["attention"] == "machine"
    client = create_app(parts).test_client()
    assert (await client.post("/api/hosts/1/machine", json={"key": "other"})).status_code == 409
    [asked] = (await (await get(parts, "/api/machines")).get_json())["machines"]
    assert (await client.delete("/api/hosts/1/machine", json={"key": asked["key"]})).status_code == 200
    assert f"machine-{machine.key}" not in await html(parts, "/")


async def test_asks_about_new_machines(parts: Parts) -> None:
    """Several can be confirmed at once. An installed machine cannot be dismissed, only cancelled."""
    for number in (1, 2):
        host = await host_in(parts, State.FIRST_BOOT, f"pve{number}", number)
        new = HostIdentity().after_request(Identity(serials=(f"G6TN00{number}",)))
        await parts.store.write(lambda db, host=host, new=new: identities.put(db, host.id, new))
    page = Page(await html(parts, "/"))
    assert page.all("data-question") == ["new", "new"]
    assert page.by_id("confirm-all")
    assert "an operator to confirm the machine" in page.text
    client = create_app(parts).test_client()
    for machine in (await (await get(parts, "/api/machines")).get_json())["machines"]:
        path = f"/api/hosts/{machine['host_id']}/machine"
        body = {"key": machine["key"]}
        assert (await client.delete(path, json=body)).status_code == 409
        assert (await client.post(path, json=body)).status_code == 200
    assert Page(await html(parts, "/")).all("data-question") == []


async def test_resume_by_api(parts: Parts, monkeypatch) -> None:
    """A conflict if the operation is not paused, or if provd cannot compare it with the cluster."""
    await host_in(parts, State.PXE_READY)
    client = create_app(parts).test_client()
    assert (await client.post("/api/operations/1/resume")).status_code == 409
    await parts.operations.pause("the database is old")
    assert (await (await get(parts, "/api/operations/1")).get_json())["paused"] == "the database is old"
    refused = await client.post("/api/operations/1/resume")
    assert refused.status_code == 409
    assert "provd operation password 1" in await refused.get_data(True)
    cluster = Cluster(name="lab", version=1, quorate=True, nodes=())
    monkeypatch.setattr(ClusterAdmin, "cluster", AsyncMock(return_value=cluster))
    answer = await client.post("/api/operations/1/resume")
    assert answer.status_code == 200
    assert (await answer.get_json())["paused"] is None
    assert (await (await get(parts, "/api/hosts/1")).get_json())["armed_until"] is not None
