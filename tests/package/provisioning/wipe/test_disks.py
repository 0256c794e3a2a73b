"""Which machine is told to erase its disks, and how often."""

import json
from collections.abc import AsyncIterator, Mapping
from datetime import timedelta
from pathlib import Path

import pytest
import trio
import trio.testing
from attrs import evolve

from deploy.lab.installer_image import write_programs
from package.baremetal.images.iso_maker import make_iso
from provd.baremetal.images.drivers import DRIVERS
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.domain.activity import Event
from provd.domain.baremetal.hardware import Disk, Hardware
from provd.domain.baremetal.identity import parse_label
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.baremetal.wipe import DiskState
from provd.domain.errors import MachineRefused
from provd.domain.hosts import Host, Mac
from provd.domain.operations import Operation
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.wipe import disks as wipe
from provd.provisioning.wipe.start import WipeRequest
from provd.store import activity, operations
from provd.store.baremetal import hardware, wipes
from provd.store.database import now
from provd.wiring import open_parts
from support.example_config import example_config
from support.timeouts import TIMEOUT

MAC = Mac("02:00:00:00:00:01")
SERVER_TYPES = """
server_types:
  compute:
    display_name: Compute
    boot_disk: /dev/sda
    hostname_prefix: pve
    power: [{driver: command, on: [/bin/true], state: [/bin/echo, "off"]}]
"""
ONE_DISK = {"/dev/sda": "WX1"}


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    """With an image that can start the live system."""
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    write_programs(tmp_path / "programs")
    environ = {"PROVD_LIVE_PROGRAMS": str(tmp_path / "programs")}
    async with open_parts(evolve(config, proxmox=evolve(config.proxmox, installer_url="")), environ) as parts:
        library = parts.baremetal.image_jobs.library
        image = await library.import_iso(make_iso(tmp_path / "pve.iso"), by="a test")
        (library.files.of(image.name) / DRIVERS).write_bytes(b"drivers")
        yield parts


async def begin(parts: Parts) -> tuple[Host, Operation]:
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=MAC, server_type="compute", hostname="pve1", serial=parse_label("G6TN1234")),
        "a test",
    )
    return host, await parts.provisioning.wipe_starter.start(
        host.id, WipeRequest(hostname="pve1", force=True), "a test"
    )


async def ask(
    parts: Parts,
    operation: Operation,
    *,
    boot: str = "1",
    serial: str = "G6TN1234",
    disks: Mapping[str, str] = ONE_DISK,
) -> str:
    """What the live system sends until it is told which disks to erase."""
    body = {
        "boot": boot,
        "dmi": {"system": {"serial": serial}},
        "network_interfaces": [{"link": "eno1", "mac": str(MAC)}],
        "disks": [
            {"device": device, "model": "", "serial": number, "wwid": "", "size": 1 << 30, "usb": False}
            for device, number in disks.items()
        ],
    }
    return await report(parts, operation, "disks", json.dumps(body))


async def order(parts: Parts, operation: Operation, disks: Mapping[str, str] = ONE_DISK) -> str:
    """What it gets if it asks until provd has decided."""
    with trio.fail_after(TIMEOUT):
        while (answer := await ask(parts, operation, disks=disks)) == "wait\n":
            await trio.testing.wait_all_tasks_blocked()
        return answer


async def report(parts: Parts, operation: Operation, kind: str, body: str) -> str:
    assert operation.host_id is not None
    token = parts.baremetal.installer_access.live_token(operation.id)
    return await parts.provisioning.callbacks.live_reports.report(
        operation.host_id, token, kind, body.encode(), "192.0.2.9"
    )


async def test_disks_are_erased_by_one_start_of_the_right_machine(parts: Parts) -> None:
    """The order can be sent again to the same start. Afterwards the machine boots its local disk."""
    _, operation = await begin(parts)
    assert "live.img" in await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)
    with pytest.raises(MachineRefused):
        await ask(parts, operation, serial="ANOTHER-1")
    with pytest.raises(MachineRefused):
        await report(parts, operation, "erasing", "sda erased 100 overwrite")
    assert await ask(parts, operation) == "wait\n"
    await parts.provisioning.wipe_starter.select_disks(operation.id, "pve1", ["WX1"], "a test")
    assert await order(parts, operation) == await ask(parts, operation) == "erase sda\n"
    with pytest.raises(MachineRefused):
        await ask(parts, operation, boot="2")
    assert "live.img" not in await parts.provisioning.callbacks.boot_scripts.script(
        str(MAC), "192.0.2.9", None
    )
    await report(parts, operation, "erasing", "sda erasing 10 overwrite")
    with pytest.raises(MachineRefused):
        await ask(parts, operation)


async def test_disks_with_the_same_serial_number_are_selected_separately(parts: Parts) -> None:
    """Each has its own box on the page."""
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=MAC, server_type="compute", hostname="pve1"), "a test"
    )
    disks = [
        Disk(device=f"/dev/sd{letter}", serial="0000", wwn=f"0x{letter}", wwn_id=f"0x{letter}")
        for letter in "ab"
    ]
    known = Hardware(identity="", product="", installer=(9, 2), links=(), disks=tuple(disks))
    await parts.app_state.change(lambda change: hardware.keep(change.db, host.id, known, change.at))
    request = WipeRequest(hostname="pve1", force=True, disks=("0xa",))
    operation = await parts.provisioning.wipe_starter.start(host.id, request, "a test")
    found = parts.store.read(lambda db: wipes.get(db, operation.id))
    assert [disk.state for disk in found.disks] == [DiskState.WAITING, DiskState.KEPT]


async def test_the_order_is_not_repeated_for_other_disks(parts: Parts) -> None:
    """It has the names of the disks, which can change."""
    _, operation = await begin(parts)
    before = {"/dev/sda": "OLD", "/dev/sdb": "KEEP"}
    await ask(parts, operation, disks=before)
    await parts.provisioning.wipe_starter.select_disks(operation.id, "pve1", ["OLD"], "a test")
    assert await order(parts, operation, before) == "erase sda\n"
    with pytest.raises(MachineRefused):
        await ask(parts, operation, disks={"/dev/sda": "KEEP", "/dev/sdb": "OLD"})


async def test_a_machine_that_reports_is_not_reset(parts: Parts) -> None:
    """provd may not know that it has started it already. Nothing is erased until this is certain."""
    host, operation = await begin(parts)
    await parts.app_state.found(
        host.id, lambda db: activity.has_in(db, operation.id, [Event.HOST_POWER]) or None
    )
    assert parts.app_state.starting == {host.id}
    await ask(parts, operation)
    with trio.fail_after(TIMEOUT):
        while parts.app_state.starting:
            await parts.app_state.change_signal.next().wait()
    await parts.provisioning.wipe_starter.select_disks(operation.id, "pve1", ["WX1"], "a test")
    parts.app_state.starting.add(host.id)
    assert await ask(parts, operation) == "wait\n"
    parts.app_state.starting.clear()
    assert await ask(parts, operation) == "erase sda\n"


async def test_a_machine_that_does_not_boot_in_time(parts: Parts, monkeypatch: pytest.MonkeyPatch) -> None:
    """The time can end while provd is not running."""
    monkeypatch.setattr(HostDeadlines, "installer_end", lambda *_: now() - timedelta(minutes=1))
    host, operation = await begin(parts)
    await parts.app_state.found(host.id, lambda db: operations.get(db, operation.id).outcome)
    ended = parts.store.read(lambda db: operations.get(db, operation.id))
    assert ended.reason.cause.startswith("No live system has reported")
    assert ended.reason.cause.endswith("No disk was changed.")
    assert "cable" in ended.reason.advice[0]


async def test_a_restart_ends_the_wipe(parts: Parts, monkeypatch: pytest.MonkeyPatch) -> None:
    """If the machine sends no reports after it. What was erased so far is lost."""
    monkeypatch.setattr(wipe, "RESTARTED_FOR", timedelta())
    host, operation = await begin(parts)
    await ask(parts, operation)
    await parts.provisioning.wipe_starter.select_disks(operation.id, "pve1", ["WX1"], "a test")
    await order(parts, operation)
    await report(parts, operation, "erasing", "sda erasing 10 overwrite")
    await trio.testing.wait_all_tasks_blocked()
    parts.baremetal.boot_tracker.on_contact(
        BootContact(mac=MAC, hop=Hop.DISCOVER, message="asked for a boot server")
    )
    await parts.app_state.write_pending()

    await parts.app_state.found(host.id, lambda db: operations.get(db, operation.id).outcome)
    ended = parts.store.read(lambda db: operations.get(db, operation.id))
    assert ended.reason.cause == "The machine was rebooted before all disks were erased."
    assert "was erased to 10%" in ended.reason.evidence[0]
