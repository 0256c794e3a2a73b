"""What tiles, host pages and the API say about the system on a host, and the words of pages."""

from ipaddress import ip_address

import pytest
from attrs import evolve

from package.web.page_lab import EVIL, Page, active, app_of, end, get, host_in, html, report_of
from provd.cli.monitoring.status import describe_rollout
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import Reason
from provd.domain.health import Contact, Reading
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.domain.steps import StepRow
from provd.store import hosts, images, operations, steps
from provd.store.database import now
from provd.store.monitoring import node_readings
from provd.store.updates import rollouts
from provd.web.words import prose


def see_node(parts, guests, *, online=True):
    report = report_of("pve1")
    [node] = report.survey.cluster.nodes
    node = evolve(node, address=ip_address("2001:db8::5"), online=online)
    cluster = evolve(report.survey.cluster, nodes=(node,))
    survey = evolve(report.survey, at=now(), cluster=cluster, guests=guests, releases={"pve1": "9.1.4"})
    parts.monitoring.cluster_monitor.last = evolve(report, survey=survey)


async def test_shows_address_release_and_guests(parts):
    host = await host_in(parts, State.READY)
    guest = Guest(vmid=100, kind="qemu", node="pve1", name=EVIL, status="running")
    others = (evolve(guest, vmid=101, node="pve2"), evolve(guest, vmid=102, template=True))
    see_node(parts, (guest, evolve(guest, vmid=103, status="stopped"), *others))
    await parts.store.write(
        lambda db: node_readings.replace_all(db, {"pve1": Reading(contact=Contact.ONLINE)})
    )
    tile = Page(await html(parts, "/?view=table"))
    page = Page(await html(parts, f"/hosts/{host.id}"))
    assert f"{EVIL} {EVIL} stopped Proxmox VE 9.1.4" in tile.text
    assert f"100 ({EVIL}) running" in page.text
    assert "https://[2001:db8::5]:8006/" in set(tile.all("href")) & set(page.all("href"))
    system = (await (await get(parts, f"/api/hosts/{host.id}/system")).get_json())["system"]
    assert [guest["vmid"] for guest in system["guests"]] == [100, 103]


@pytest.mark.parametrize(
    ("contact", "online"), [(Contact.ONLINE, True), (Contact.SILENT, False), (Contact.UNKNOWN, None)]
)
async def test_the_health_counts_and_not_an_old_list_of_nodes(parts, contact, online):
    host = await host_in(parts, State.READY)
    see_node(parts, (Guest(vmid=100, kind="qemu", node="pve1", name="web", status="running"),))
    await parts.store.write(lambda db: node_readings.replace_all(db, {"pve1": Reading(contact=contact)}))
    system = (await (await get(parts, f"/api/hosts/{host.id}/system")).get_json())["system"]
    assert system["online"] == online
    assert system["guests"][0]["status"] == ("running" if online else "unknown")


async def test_unread_guests_are_not_shown_as_none(parts):
    host = await host_in(parts, State.READY)
    see_node(parts, None, online=False)
    tile = Page(await html(parts, "/"))
    assert "No guests" not in tile.text
    assert "proxmox" not in tile.all("data-part")
    assert "Guests unknown" in Page(await html(parts, f"/hosts/{host.id}")).text


async def test_a_cancellation_needs_attention_only_if_a_disk_was_touched(parts):
    await host_in(parts, State.PXE_BOOTED, "pve1", 1)
    await host_in(parts, State.INSTALLING, "pve2", 2)
    await host_in(parts, State.PXE_BOOTED, "pve3", 3)
    outcomes = [Outcome.CANCELLED, Outcome.CANCELLED, Outcome.FAILED]
    for operation, outcome in zip(sorted(active(parts), key=lambda host: host.id), outcomes, strict=True):
        await parts.app_state.change(
            lambda change, arguments=(operation, outcome): end(change, *arguments, Reason("why"))
        )
    assert Page(await html(parts, "/?show=registered")).tiles == ["pve1"]
    assert Page(await html(parts, "/?show=failed")).tiles == ["pve2", "pve3"]
    assert "mark-ready" not in Page(await html(parts, "/hosts/1")).all("id")
    assert (await (await get(parts, "/api/hosts/1")).get_json())["state"] == "failed"


async def test_pages_use_words_for_states(parts):
    for number, state in enumerate((State.PXE_READY, State.PXE_BOOTED, State.FIRST_BOOT), start=1):
        await host_in(parts, state, f"pve{number}", number)
    badges = [text for tag, text in Page(await html(parts, "/")).texts if tag == "span"]
    assert {"waiting for boot", "starting installer", "setting up"} <= set(badges)


def test_backticks_become_code_and_nothing_else_does():
    assert prose("run `a <b>` or ` <i>") == "run <code>a &lt;b&gt;</code> or ` &lt;i&gt;"


async def test_a_rollout_shows_on_the_first_page_and_in_the_status(parts):
    """Its waiting nodes need no attention, but cannot be edited."""
    first, second = [await host_in(parts, State.READY, f"pve{number}", number) for number in (1, 2)]
    assert (await (await get(parts, "/api/status")).get_json())["renewal"] is None
    await parts.store.write(
        lambda db: rollouts.start(
            db, [second.id], started_by="me", restart_guests=False, window=None, at=now()
        )
    )
    page = Page(await html(parts, "/?show=ready"))
    assert page.tiles == ["pve1", "pve2"]
    assert page.text.count("Waits for its turn") == 1
    assert "Still to be erased and rebuilt: pve2." in page.text
    assert (
        describe_rollout((await (await get(parts, "/api/status")).get_json())["renewal"])
        == "rebuild: pve2 waiting"
    )
    for host, status in ((first, 200), (second, 409)):
        body = {"server_type": "mirror"}
        response = await app_of(parts).test_client().post(f"/api/hosts/{host.id}/edit", json=body)
        assert response.status_code == status


async def test_a_host_outside_the_cluster_shows_what_provd_installed(parts):
    host = await host_in(parts, State.READY)

    def install(db):
        facts = {"sha256": "0" * 64, "size": 1, "mode_offset": 0, "prepared_sha256": "0" * 64}
        image = images.add(db, images.NewImage(name="pbs", product="pbs", release="4.1-1", **facts), now())
        [rebuild] = operations.latest(db, 1, host_id=host.id)
        operations.set_image(db, rebuild.id, image.id)
        steps.put(db, rebuild.id, [StepRow(name="install", title="Install", phase="", outcome=Outcome.DONE)])
        hosts.set_address(db, host.id, ip_address("192.0.2.8"), "")

    await parts.store.write(install)
    page = Page(await html(parts, "/"))
    assert "Proxmox Backup Server 4.1-1" in page.text
    assert "https://192.0.2.8:8007/" in page.all("href")
