"""The page of a host: state, actions, and the last installation."""

import json
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address, ip_interface
from pathlib import Path

import pytest
from attrs import evolve

from package.web import node
from package.web.hosts.host_samples import a_host
from package.web.page_lab import EVIL, TYPES, Page, active, end, get, host_in, html, note, register, report_of
from package.web.stored_cluster import open_cluster, see
from provd.domain.activity import Level, NewActivity
from provd.domain.baremetal.hardware import Disk, Hardware, Link
from provd.domain.checks import Check, Result
from provd.domain.disks.selection import DiskSelection
from provd.domain.errors import Reason
from provd.domain.hosts import Discovery, HostId, HostOptions, Mac, OperationId, StaticAddress
from provd.domain.lifecycle import Fact, State
from provd.domain.operations import Kind, Operation, Outcome
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.preflight.plan import check_views, plan_view
from provd.status.waits import delay_of
from provd.store import hosts, operations
from provd.store.baremetal import hardware
from provd.store.database import timestamp
from provd.store.host_changes import Change
from provd.web.app import create_app
from provd.web.hosts.host import note_of
from provd.web.hosts.host_status import StatusFacts, blocked_actions, status_line
from provd.web.json_views import rfc3339
from provd.web.rendering import RECENT, duration, environment

# --- what is happening now --------------------------------------------------------------------------


def an_operation(number: int, kind: Kind, outcome: Outcome | None, detail: str = "") -> Operation:
    begun = datetime(2026, 3, 1, number, tzinfo=UTC)
    return Operation(
        id=OperationId(number),
        host_id=HostId(1),
        hostname="pve1",
        kind=kind,
        started_by="me",
        started_at=begun,
        outcome=outcome,
        reason=Reason(detail),
        finished_at=begun + timedelta(minutes=9, seconds=3) if outcome is not None else None,
    )


BUILT = an_operation(2, Kind.REBUILD, Outcome.DONE)


@pytest.mark.parametrize(
    ("facts", "by", "why", "ahead"),
    [
        (StatusFacts(host=a_host(State.REGISTERED)), None, "", "Press Install"),
        (StatusFacts(host=a_host(State.REGISTERED), plan_problem="no such disk"), None, "", ""),
        (
            StatusFacts(
                host=a_host(State.REGISTERED),
                past=(an_operation(1, Kind.REBUILD, Outcome.CANCELLED, "cancelled by me"),),
            ),
            None,
            "rebuild 1 cancelled by me",
            "Press Install",
        ),
        (
            StatusFacts(
                host=a_host(State.REGISTERED), past=(an_operation(3, Kind.WIPE, Outcome.DONE), BUILT)
            ),
            3,
            "",
            "Press Install",
        ),
        (StatusFacts(host=a_host(State.READY), past=(BUILT,)), 2, "", ""),
        (
            StatusFacts(
                host=a_host(State.READY),
                past=(an_operation(3, Kind.DECOMMISSION, Outcome.FAILED, "no quorum"), BUILT),
            ),
            2,
            "removal 3 failed: no quorum",
            "",
        ),
        (StatusFacts(host=a_host(State.READY)), None, "", ""),
        (
            StatusFacts(
                host=a_host(State.FAILED),
                past=(an_operation(4, Kind.REBUILD, Outcome.FAILED, "no power"),),
            ),
            4,
            "no power",
            "press Rebuild",
        ),
        (
            StatusFacts(
                host=a_host(State.FAILED, datetime(2026, 3, 2, tzinfo=UTC)),
                past=(an_operation(4, Kind.REJOIN, Outcome.CANCELLED, "cancelled by me"),),
            ),
            4,
            "cancelled by me",
            "“Finish the setup”",
        ),
        (
            StatusFacts(host=a_host(State.READY), past=(an_operation(5, Kind.DECOMMISSION, None), BUILT)),
            5,
            "",
            "forgets it",
        ),
        (
            StatusFacts(
                host=a_host(State.INSTALLING),
                past=(an_operation(5, Kind.REBUILD, None),),
                lacks_password=True,
            ),
            5,
            "",
            "on the page of rebuild 5",
        ),
    ],
)
def test_shows_the_operation_and_the_next_step(
    facts: StatusFacts, by: int | None, why: str, ahead: str
) -> None:
    """For ready, failed and busy hosts. Also the last failure, even if it changed nothing."""
    found = status_line(facts)
    assert (found.operation.id if found.operation is not None else None) == by
    assert why in found.why
    assert bool(why) == bool(found.why)
    assert ahead in found.next
    assert bool(ahead) == bool(found.next)


def test_the_duration_is_that_of_the_build() -> None:
    """Not that of a later operation."""
    found = status_line(StatusFacts(host=a_host(State.READY), past=(BUILT,)))
    assert "9 min 3 s" in found.text
    assert found.at == BUILT.finished_at


async def test_a_late_host_has_reasons(parts: Parts) -> None:
    """Each once, with its time. Also on the page of its operation."""
    host = await host_in(parts, State.PXE_READY)

    def age(change: Change) -> None:
        since = timestamp(change.at - timedelta(hours=1))
        change.db.execute("UPDATE hosts SET state_since = ?", (since,))

    paths = (f"/hosts/{host.id}", f"/ops/{active(parts)[0].id}")
    for path in paths:
        assert "late" not in Page(await html(parts, path)).all("id")
    await parts.app_state.change(age)
    late = delay_of(parts, parts.app_state.host(host.id), active(parts)[0])
    for path in paths:
        page = Page(await html(parts, path))
        assert "late" in page.all("id")
        for sentence in (late.diagnosis.cause, late.diagnosis.next_step, late.diagnosis.guesses[0]):
            assert page.text.count(sentence) == 1
        assert rfc3339(late.at) in page.all("datetime")


async def test_boot_once_without_tools(parts: Parts) -> None:
    """The dialog says so, and cannot be sent."""
    host = await register(parts, "pve1")
    assert "no-tools" in Page(await html(parts, f"/hosts/{host.id}")).all("id")
    directory = parts.baremetal.image_jobs.library.tools.directory
    directory.mkdir(parents=True)
    (directory / "memtest").write_bytes(bytes(0x202) + b"HdrS")
    page = Page(await html(parts, f"/hosts/{host.id}"))
    assert "no-tools" not in page.all("id")
    assert "boot-once-program" in page.all("id")


async def test_a_running_node_that_provd_has_not_installed(parts: Parts) -> None:
    """Is not shown like a machine without a system."""
    host = await register(parts, "pve1")
    assert "Not installed by provd yet." in Page(await html(parts, f"/hosts/{host.id}")).text
    parts.monitoring.cluster_monitor.last = report_of("pve1", "pve2")
    page = Page(await html(parts, f"/hosts/{host.id}"))
    assert "A node of the cluster. provd has not installed it. A rebuild installs it" in page.text
    assert "Not installed" not in page.text
    assert "Online in the cluster" in Page(await html(parts, "/")).text


async def test_the_progress_bar(parts: Parts) -> None:
    """From earlier rebuilds. Without them there is none."""
    first = await host_in(parts, State.INSTALLING)
    assert "usually" not in Page(await html(parts, f"/hosts/{first.id}")).text
    await host_in(parts, State.READY, "pve2", 2)

    def spread(change: Change) -> None:
        """The other's rebuild was begun an hour ago, and entered a state every ten minutes."""
        rows = change.db.execute(
            "SELECT id FROM activity WHERE operation_id = 2 AND before IS NOT after ORDER BY id"
        ).fetchall()
        for number, row in enumerate(rows):
            at = timestamp(change.at - timedelta(minutes=60 - 10 * number))
            change.db.execute("UPDATE activity SET at = ? WHERE id = ?", (at, row["id"]))
        since = timestamp(change.at - timedelta(minutes=4))
        change.db.execute("UPDATE hosts SET state_since = ? WHERE id = ?", (since, first.id))

    await parts.app_state.change(spread)
    page = Page(await html(parts, f"/hosts/{first.id}"))
    assert "usually 10 min" in page.text
    [bar] = [
        attributes for tag, attributes in page.elements if tag == "progress" and "data-begun" in attributes
    ]
    assert [float(bar[name]) for name in ("max", "data-before", "data-usual")] == [3600, 1200, 600]


# --- what can be pressed ----------------------------------------------------------------------------


def test_blocked_actions_have_reasons() -> None:
    """An active operation, or an invalid configuration."""
    assert blocked_actions(StatusFacts(host=a_host(State.READY), past=(BUILT,))) == {}
    busy = blocked_actions(
        StatusFacts(host=a_host(State.INSTALLING), past=(an_operation(5, Kind.REBUILD, None),))
    )
    assert list(busy) == ["busy"]
    assert "rebuild 5" in busy["busy"]
    other = blocked_actions(StatusFacts(host=a_host(State.READY), plan_problem="no such disk"))
    assert list(other) == ["rebuild"]
    assert "no such disk" in other["rebuild"]


async def test_blocked_buttons_can_be_focused(parts: Parts) -> None:
    """Their reason is visible and linked with aria-describedby."""
    busy = await host_in(parts, State.INSTALLING)
    page = Page(await html(parts, f"/hosts/{busy.id}"))
    for name in ("open-rebuild", "open-remove"):
        button = page.by_id(name)
        assert button["aria-disabled"] == "true"
        assert "disabled" not in button
        assert set(button["aria-describedby"].split()) <= set(page.all("id"))
    assert "running" in page.all("id")
    orphan = await register(parts, "m1", 2, "mirror")
    assert "aria-disabled" not in Page(await html(parts, f"/hosts/{orphan.id}")).by_id("open-rebuild")
    parts.server_types.path.write_text(TYPES.replace("mirror:", "other:"))
    assert parts.server_types.reload()
    page = Page(await html(parts, f"/hosts/{orphan.id}"))
    assert "aria-disabled" in page.by_id("open-rebuild")
    assert "aria-disabled" not in page.by_id("open-remove")
    assert "server type 'mirror' not found" in page.text


def test_shows_the_details_of_disks() -> None:
    """Model and serial number, also for disks selected by WWN."""
    disks = (
        Disk(device="/dev/sda", model="WDC", serial="WX1"),
        Disk(device="/dev/sdb", serial="WX2", wwn_id="0x5000c500a1b2c3d4"),
    )
    for name, shown in (
        ("/dev/sda", ["/dev/sda (WDC, serial WX1)"]),
        ("/dev/nvme0n1", []),
        ("/dev/disk/by-id/wwn-0x5000c500a1b2c3d4", ["/dev/sdb (serial WX2)"]),
    ):
        assert [disk.detailed for disk in DiskSelection.shown([name], disks).chosen] == shown


async def test_the_rebuild_dialog_waits_for_the_checks(parts: Parts) -> None:
    """The button is disabled until they are complete."""
    host = await register(parts, "pve1")
    page = Page(await html(parts, f"/hosts/{host.id}"))
    assert page.by_id("plan-verdict")["role"] == "status"
    assert {"disabled", "data-blocked"} <= page.by_id("plan-go").keys()
    assert "data-start" not in page.by_id("plan-form")


@pytest.mark.parametrize(
    ("results", "is_final", "can_start"),
    [
        ([Result.OK], False, True),
        ([Result.OK, Result.WARNING], False, True),
        (list(Result), False, True),
        (list(Result), True, False),
    ],
)
def test_the_checks_decide_what_to_confirm(results, is_final, can_start) -> None:
    """The hostname confirms, and each check that blocks needs a tick. Blocking checks come first."""
    checks = [
        Check(result.name, result, f"about {result}", advice="Look.", final=is_final) for result in results
    ]
    plan = plan_view(check_views(checks), "", override={"force": "pve1"})
    form = {"title": "Rebuild?", "button": "Erase", "start": "POST /", "typed": "pve1"}
    page = Page(environment().get_template("plans/plan.html").render(plan=plan, **form))
    assert page.all("data-check") == [result.name for result in Result if result in results]
    assert ("disabled" not in page.by_id("plan-go")) == can_start == ("To erase, type pve1" in page.text)
    overrides = can_start and Result.BLOCKED in results
    ticks = [name for name in page.all("id") if name.startswith("plan-override-")]
    assert len(ticks) == 2 * overrides
    assert ("force" in page.by_id("plan-form").get("data-shown", "")) == overrides


async def test_the_api_sends_the_checks_as_a_form(parts: Parts) -> None:
    """To the page's script. Other clients get JSON."""
    host = await register(parts, "pve1")
    client = create_app(parts).test_client()
    path = f"/api/hosts/{host.id}/rebuild?dry_run=true"
    form = await client.post(path, json={}, headers={"X-Fragment": "part"})
    assert Page(await form.get_data(as_text=True)).elements[0][1]["id"] == "plan-form"
    assert (await client.post(path, json={})).content_type == "application/json"


DURATIONS = (0, 1, 59.4, 60, 89.4, 90, 91, 150, 3_599, 3_600, 5_369, 5_400, 86_400, 90_000)


@node.needs_node
def test_browser_and_server_format_durations_identically(tmp_path: Path) -> None:
    """The browser updates them every second."""
    expected = json.dumps([duration(seconds) for seconds in DURATIONS])
    code = f"""
import assert from "node:assert";
import {{ duration }} from "./durations.js";
assert.deepEqual({list(DURATIONS)}.map((seconds) => duration(1000 * seconds)), {expected});
console.log("checked");
"""
    node.check(tmp_path, code, "common/durations.js")


# --- what stands beside -----------------------------------------------------------------------------


async def test_shows_what_a_rebuild_installs(parts: Parts) -> None:
    """With the settings of its server type."""
    types = TYPES.replace("hostname_prefix: pve", "hostname_prefix: pve, installer_arguments: [nomodeset]")
    parts.server_types.path.write_text(types)
    assert parts.server_types.reload()
    host = await register(parts, "pve1")
    page = Page(await html(parts, f"/hosts/{host.id}"))
    assert "Disks /dev/nvme0n1" in page.text
    assert "Kernel arguments nomodeset" in page.text


async def test_shows_the_hardware(parts: Parts) -> None:
    """Disks and NICs, escaped. A host that was never installed has no table."""
    host = await register(parts, "pve1")
    path = f"/hosts/{host.id}"
    assert "machine" not in Page(await html(parts, path)).all("id")
    machine = Hardware(identity="x", product=EVIL, installer=(9, 2), links=(Link("eno1", host.mac),))
    await parts.app_state.change(lambda change: hardware.keep(change.db, host.id, machine, change.at))
    page = Page(await html(parts, path))
    assert {"machine", "no-disks"} <= set(page.all("id"))
    assert f"eno1 {host.mac}, registered here" in page.text
    assert "evil" not in [tag for tag, _ in page.elements]
    disk = Disk(device="/dev/sda", model="WDC", serial="WX1")

    def report(change: Change, memory_mib: int) -> None:
        complete = evolve(machine, disks=(disk,), memory_mib=memory_mib)
        hardware.update(change.db, host.id, lambda _: complete, change.at)
        hardware.remember(change.db, host.id, change.at)

    await parts.app_state.change(lambda change: report(change, 32_029))
    page = Page(await html(parts, path))
    assert "/dev/sda WDC, serial WX1" in page.text
    assert "hardware-changes" not in page.all("id")
    await parts.app_state.change(lambda change: report(change, 15_893))
    assert "16 GiB less memory" in Page(await html(parts, path)).text


async def test_boot_options(parts: Parts) -> None:
    """The API accepts the options that it returns. The page shows the current ones."""
    options = HostOptions(
        address=StaticAddress(
            cidr=ip_interface("192.0.2.21/24"), gateway=ip_address("192.0.2.1"), dns=ip_address("192.0.2.1")
        ),
        disks=("/dev/nvme0n1",),
        loader="ipxe.efi",
    )
    mac = Mac.parse("52:54:00:00:00:01")
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=mac, server_type="compute", hostname="pve1", options=options), "a test"
    )
    client = create_app(parts).test_client()
    path = f"/api/hosts/{host.id}"
    said = (await (await client.get(path)).get_json())["options"]
    changed = await client.patch(path, json={"options": said | {"discovery": "boot-server", "loader": None}})
    assert changed.status_code == 200
    assert parts.app_state.host(host.id).options == evolve(
        options, discovery=Discovery.BOOT_SERVER, loader=None
    )
    page = Page(await html(parts, f"/hosts/{host.id}"))
    chosen = [attributes["value"] for _, attributes in page.elements if "selected" in attributes]
    assert chosen == ["compute", "auto", "boot-server", "", ""]  # and the default power driver
    refused = await client.patch(path, json={"options": {"loader": "../etc/passwd"}})
    assert refused.status_code == 422
    assert (await refused.get_json())["field"] == "options.loader"


async def test_operations_are_a_table_at_any_width(parts: Parts) -> None:
    """With explicit roles, because CSS for narrow screens removes the implicit ones."""
    host = await host_in(parts, State.FAILED)
    page = Page(await html(parts, f"/hosts/{host.id}"))
    table = [attributes.get("role") for tag, attributes in page.elements if tag in ("tr", "th", "td")]
    assert page.by_id("operations-table")["role"] == "table"
    assert None not in table
    assert table.count("rowheader") == 1
    assert "rebuild 1 failed" in page.text


async def test_the_answer_preview_is_loaded_on_demand(parts: Parts) -> None:
    """The page itself contains neither its text nor a masked secret."""
    host = await register(parts, "pve1")
    source = await html(parts, f"/hosts/{host.id}")
    page = Page(source)
    assert "open" not in page.by_id("answer")
    assert "root-password-hashed" not in source
    told = await get(parts, f"/api/hosts/{host.id}/answer", **{"X-Fragment": "part"})
    assert "root-password-hashed" in Page(await told.get_data(as_text=True)).text


async def test_the_page_of_a_removed_host(parts: Parts) -> None:
    """A 404 page says that it was removed."""
    host = await host_in(parts, State.READY)
    assert {"hidden", "role"} <= Page(await html(parts, f"/hosts/{host.id}")).by_id("removed").keys()
    await parts.provisioning.registry.remove(host.id, "a colleague")
    gone = await get(parts, f"/hosts/{host.id}")
    assert gone.status_code == 404
    assert gone.mimetype == "text/html"


async def test_shows_the_last_warning(parts: Parts) -> None:
    """Until the state changes. The reason of a failure stays."""
    host = await host_in(parts, State.INSTALLED)
    [operation] = active(parts)

    def shown() -> str:
        return parts.store.read(lambda db: note_of(db, hosts.get(db, host.id)))

    await note(parts, "look here", host, Level.WARNING)
    await note(parts, "by the way", host)
    assert shown() == "look here"
    await parts.app_state.change(lambda change: change.fact(host.id, Fact.PHONED_HOME, "home"))
    assert shown() == ""

    def fail(change: Change) -> None:
        end(change, operation, Outcome.FAILED, Reason("no power"))
        for _ in range(RECENT + 1):
            change.note(NewActivity(event="x", message="noise", host_id=host.id))

    await parts.app_state.change(fail)
    assert shown() == "rebuild failed: no power"


async def test_protect_and_unprotect_by_api(parts: Parts) -> None:
    """The page says why a rebuild is blocked, and offers the other action."""
    host = await register(parts, "pve1")
    client = create_app(parts).test_client()
    path = f"/api/hosts/{host.id}/protection"
    for body in ({}, {"reason": " "}, {"reason": "two\nlines"}, {"reason": "x" * 201}):
        answer = await client.put(path, json=body)
        assert answer.status_code == 422
        assert (await answer.get_json())["field"] == "reason"
    assert "open-protect" in Page(await html(parts, f"/hosts/{host.id}")).all("id")
    answer = await client.put(path, json={"reason": EVIL})
    assert answer.status_code == 200
    assert (await answer.get_json())["protected"] == EVIL
    page = Page(await html(parts, f"/hosts/{host.id}"))
    assert "unprotect" in page.all("id")
    assert page.by_id("open-rebuild")["aria-disabled"] == "true"
    assert f"pve1 is protected: {EVIL}." in page.text
    assert "Protected" in Page(await html(parts, "/")).text
    answer = await client.delete(path)
    assert (await answer.get_json())["protected"] is None


async def test_the_operations_follow_the_status_and_the_earlier_ones_are_folded(tmp_path: Path) -> None:
    def fail_twice(change: Change) -> None:
        for _ in range(2):
            update = operations.open_(change.db, hosts.get(change.db, 1), Kind.UPDATE, "me", change.at)
            operations.close(change.db, update.id, Outcome.FAILED, Reason("no luck"), change.at)

    async with open_cluster(tmp_path, 1) as parts:
        await parts.app_state.change(fail_twice)
        page = Page(await html(parts, "/hosts/1"))
    assert [attributes.get("id") for tag, attributes in page.elements if tag == "section"][:2] == [
        "status",
        "operations",
    ]
    assert "1 earlier operation" in page.text
    assert "open" not in page.by_id("earlier-operations")
    assert page.all("data-operation") == ["4", "3", "2", "1"]


async def test_the_menu_hides_what_does_not_apply(tmp_path: Path) -> None:
    async def hidden_entries(host_id: int) -> set[str]:
        buttons = (attributes for _, attributes in Page(await html(parts, f"/hosts/{host_id}")).elements)
        return {
            button["id"]
            for button in buttons
            if {"data-opens", "data-plan"} & button.keys() and "hidden" in button
        }

    async with open_cluster(tmp_path, 3) as parts:
        await see(parts, dead=["pve3"])
        new = await register(parts, "new", 9)
        assert await hidden_entries(1) == {"open-boot-once", "open-replace", "open-wipe"}
        assert "open-replace" not in await hidden_entries(3)
        assert await hidden_entries(new.id) == {"open-boot-once"}
