"""Hosts in the API: delays, usual times and earlier operations."""

from datetime import timedelta

from attrs import evolve

from package.web.page_lab import active, end, get, host_in, register
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.store import activity, hosts
from provd.store.host_changes import Change
from provd.web.app import create_app
from provd.web.hosts.host_views import record_page, single_host_view
from provd.web.json_views import View


def all_hosts(parts: Parts) -> list[View]:
    return [record.view(parts) for record in parts.store.read(lambda db: record_page(db, hosts.ALL))]


async def test_selects_hosts_by_id(parts: Parts) -> None:
    """Unknown ids are skipped. Invalid ids, or too many, are an error."""
    for number in range(1, 4):
        await register(parts, f"pve{number}", number)
    found = await (await get(parts, "/api/hosts?id=3&id=1&id=99")).get_json()
    assert [host["id"] for host in found["hosts"]] == [1, 3]
    assert len((await (await get(parts, "/api/hosts")).get_json())["hosts"]) == 3
    for query in ("id=x", "id=-1", "&".join(["id=1"] * 101)):
        refused = await get(parts, f"/api/hosts?{query}")
        assert refused.status_code == 422
        assert (await refused.get_json())["field"] == "id"


async def test_paginates_the_hosts(parts: Parts) -> None:
    """200 per page. `next` leads to all others, each once, even if some are removed meanwhile."""

    def add(change: Change, numbers: range) -> None:
        for number in numbers:
            mac = Mac.parse(f"52:54:00:00:{number // 256:02x}:{number % 256:02x}")
            hosts.register(change.db, f"pve{number:03}", mac, "compute", HostOptions(), change.at)

    await parts.app_state.change(lambda change: add(change, range(200)))
    whole = await (await get(parts, "/api/hosts")).get_json()
    assert len(whole["hosts"]) == 200
    assert whole["next"] is None
    await parts.app_state.change(lambda change: add(change, range(200, 450)))
    names: list[str] = []
    sizes: list[int] = []
    path: str | None = "/api/hosts"
    while path is not None:
        page = await (await get(parts, path)).get_json()
        names += [host["hostname"] for host in page["hosts"]]
        sizes.append(len(page["hosts"]))
        path = page["next"]
        await parts.provisioning.registry.remove(page["hosts"][-1]["id"], "a test")
    assert names == [f"pve{number:03}" for number in range(450)]
    assert sizes == [200, 200, 50]
    two = await (await get(parts, "/api/hosts?limit=2&after=PVE100")).get_json()
    assert [host["hostname"] for host in two["hosts"]] == ["pve101", "pve102"]
    assert two["next"] == "/api/hosts?limit=2&after=pve102"


async def test_a_host_is_the_same_alone_and_in_the_list(parts: Parts) -> None:
    """For every state."""
    for number, state in enumerate(State, start=1):
        await host_in(parts, state, f"pve{number}", number)
    for view in all_hosts(parts):
        host = next(host for host in parts.store.read(hosts.everyone) if host.id == view["id"])
        assert single_host_view(parts, host) == view


async def test_hosts_that_need_attention_have_a_reason(parts: Parts) -> None:
    """A failure, a missing password, or a delay."""
    parts.proxmox.passwords.configured = Secret("known")
    for number, state in enumerate(State, start=1):
        await host_in(parts, state, f"pve{number}", number)
    marked = {view["state"]: view["attention"] for view in all_hosts(parts)}
    assert {state: why for state, why in marked.items() if why} == {State.FAILED: "failed"}
    parts.proxmox.passwords.configured = None
    marked = {view["state"]: view["attention"] for view in all_hosts(parts)}
    assert marked[State.JOINING] == "password"
    assert marked[State.READY] is None


async def test_the_wait_for_a_pxe_request_counts_from_the_reboot(parts: Parts) -> None:
    host = await host_in(parts, State.PXE_READY)
    [operation] = active(parts)
    await parts.app_state.note(NewActivity(event=Event.HOST_RESTARTED, message="rebooted", host_id=host.id))
    [reboot] = parts.store.read(lambda db: activity.milestones(db, operation.id, [Event.HOST_RESTARTED]))
    earlier = evolve(host, state_since=reboot.at - timedelta(minutes=1))
    assert parts.baremetal.boot_tracker.observed(earlier, operation).at == reboot.at


async def test_a_late_host_has_reasons(parts: Parts) -> None:
    """The cause with the next step and its time, and then the other guesses."""
    parts.proxmox.passwords.configured = Secret("known")
    host = await host_in(parts, State.PXE_READY)
    path = f"/api/hosts/{host.id}/lateness"
    assert await (await get(parts, path)).get_json() == {"late": False, "reasons": []}
    parts.baremetal.boot_policy.on_contact(
        BootContact(mac=host.mac, hop=Hop.LOADER, message="downloaded snponly.efi by TFTP")
    )
    [operation] = active(parts)
    await parts.baremetal.boot_tracker._report_missing(host.mac)
    first, *guesses = (await (await get(parts, path)).get_json())["reasons"]
    assert "downloaded iPXE, but did not start it" in first["message"]
    assert first["at"] is not None
    assert [guess["at"] for guess in guesses] == [None]
    await parts.app_state.change(lambda change: end(change, operation, Outcome.CANCELLED))
    assert await (await get(parts, path)).get_json() == {"late": False, "reasons": []}
    assert (await create_app(parts).test_client().get("/api/hosts/99/lateness")).status_code == 404


async def test_shows_earlier_operations(parts: Parts) -> None:
    """The latest is last. Their durations are the usual time of the next one."""
    done = await host_in(parts, State.READY)
    running = await host_in(parts, State.INSTALLING, "pve2", 2)
    first, second = all_hosts(parts)
    assert first["id"] == done.id
    assert second["id"] == running.id
    assert [build["outcome"] for build in first["builds"]] == [Outcome.DONE]  # type: ignore[attr-defined]
    assert first["usual"] is None
    assert [build["outcome"] for build in second["builds"]] == [None]  # type: ignore[attr-defined]
    assert second["usual"].keys() == {  # type: ignore[attr-defined]
        "samples",
        "state_seconds",
        "before_seconds",
        "total_seconds",
    }
