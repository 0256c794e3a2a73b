"""How the owner of a trial follows an operation of provd."""

import subprocess
from types import SimpleNamespace
from unittest.mock import AsyncMock

import httpx
import pytest

from deploy.lab.vm_lab.daemon import Provd, Refused
from deploy.lab.vm_lab.iso import used_disk
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.options import BootMode
from deploy.lab.vm_lab.iso.owner import Owner
from deploy.lab.vm_lab.iso.provd_warnings import ProvdWarnings
from deploy.lab.vm_lab.iso.timeline import Timeline
from support.tiers import needs

DONE = {"id": 7, "host_id": 2, "noun": "rebuild", "active": False, "paused": None, "outcome": "done"}
DONE |= {"waiting_for": None, "unfinished_steps": []}
CONFIRM = {"method": "POST", "path": "/api/hosts/2/machine", "body": {"key": "abc"}}
FAILED = DONE | {"outcome": "failed", "cause": "no disk", "evidence": ["its log"], "advice": ["Add one."]}


def row(event="host.changed", before=None, after=None, level="info", message="news"):
    return {
        "id": 1,
        "event": event,
        "before": before,
        "after": after,
        "level": level,
        "message": message,
        "hostname": None,
    }


def waiting(message):
    return DONE | {
        "active": True,
        "waiting_for": {"reason": "machine", "message": message, "request": CONFIRM},
    }


@pytest.fixture
def scene(tmp_path):
    """An owner, a machine, and what provd replies, by the end of a request's path."""
    replies = {
        "machine": {},
        "hosts": {"id": 2, "hosts": [{"id": 2, "mac": "02:00:00:00:03:12"}]},
        "rebuild": DONE,
        "rehearse": DONE,
        "7": DONE,
        "activity": {"activity": []},
        "rehearsal": {"reached_installer_at": "2026-01-05T00:00:00Z", "problem": None},
    }

    def respond(request):
        reply = replies[request.url.path.rpartition("/")[2]]
        return httpx.Response(reply.get("status", 200), json=reply)

    client = httpx.AsyncClient(base_url="http://127.0.0.1", transport=httpx.MockTransport(respond))
    provd = Provd(directory=tmp_path, launcher=(), client=client, token="")
    timeline = Timeline()
    warnings = ProvdWarnings(provd, timeline)
    machine = AsyncMock(mac="02:00:00:00:03:12", serial="TRIAL-PVE2", system_serial="SYSTEM", is_used=False)
    machine.name = "pve2"
    return SimpleNamespace(
        owner=Owner(provd=provd, timeline=timeline, warnings=warnings, boot_mode=BootMode.AUTO),
        machine=machine,
        replies=replies,
    )


async def test_a_failure_has_the_cause_and_the_state_before_it(scene):
    rows = [row(before="pxe_booted", after="installing"), row(before="installing", after="failed")]
    scene.replies |= {"7": FAILED, "activity": {"activity": rows}}
    with pytest.raises(Failed, match=r"^no disk\nits log\nAdd one\.$"):
        await scene.owner.rebuild(scene.machine)
    assert scene.owner.timeline.state == "installing"


@pytest.mark.parametrize(
    ("replies", "message"),
    [
        ({"rehearse": {"status": 409, "detail": "quorum: pve1 is off"}}, "409: quorum: pve1 is off$"),
        ({"7": DONE | {"active": True, "paused": "the clock has jumped"}}, "the clock has jumped"),
        (
            {"7": DONE | {"active": True}, "activity": {"activity": [row("disks.undecided")]}},
            "asks a question",
        ),
        ({"7": waiting("This one: serial TRIAL-PVE2")}, "asks a question"),
        (
            {"7": DONE | {"unfinished_steps": [{"message": "no storage"}]}},
            "left a step unfinished: no storage",
        ),
        ({"rehearsal": {"reached_installer_at": None, "problem": None}}, "has not reached the installer"),
        ({"rehearsal": {"reached_installer_at": "now", "problem": "no such disk"}}, "no such disk"),
    ],
)
async def test_anything_but_a_whole_success_fails_at_once(scene, replies, message):
    scene.replies |= replies
    with pytest.raises((Failed, Refused), match=message):
        await scene.owner.rehearse(scene.machine)


async def test_a_missing_report_of_the_installer_fails(scene):
    scene.replies["activity"] = {"activity": [row(before="installing", after="first_boot")]}
    with pytest.raises(Failed, match="webhook"):
        await scene.owner.rebuild(scene.machine)


async def test_presses_reset_when_provd_asks_for_it(scene):
    request = row("rehearsal.reset_needed", level="warning", message="Reset \x1b[2Jit")
    scene.replies["activity"] = {"activity": [request]}
    await scene.owner.rehearse(scene.machine)
    scene.machine.reset.assert_awaited_once()
    assert "    warning: Reset [2Jit" in scene.owner.timeline.lines


@pytest.mark.parametrize(
    ("operation", "message"),
    [
        (DONE, "has let pve2 join without a confirmation"),
        (waiting("This one: serial OTHER"), "asks about another machine"),
        (waiting("This one: serial TRIAL-PVE2"), "asks a question that it should not need"),
    ],
)
async def test_the_second_node_needs_one_confirmation_of_its_own_machine(
    scene, operation, message, autojump_clock
):
    scene.replies["7"] = operation
    with pytest.raises(Failed, match=message):
        await scene.owner.install(scene.machine)


SELECT = {"method": "POST", "path": "/api/operations/7/system-disks", "body": {"hostname": "pve2"}}
ASKS = DONE | {"active": True, "waiting_for": {"reason": "disks", "message": "Which?", "request": SELECT}}


@pytest.mark.parametrize(
    ("replies", "message"),
    [
        ({}, "without a confirmation of its machine and disks"),
        ({"activity": {"activity": [row(before="pxe_booted", after="installing")]}}, "without a question"),
        ({"7": ASKS, "system-disks": {"disks": [{"serial": "SYSTEM", "contents": []}]}}, "has not seen"),
        (
            {"7": ASKS, "system-disks": {"disks": [{"key": "a", "serial": "SYSTEM", "contents": ["ext4"]}]}},
            "asks a question that it should not need",
        ),
    ],
)
async def test_a_used_disk_needs_exactly_one_question(scene, replies, message, autojump_clock):
    scene.machine.is_used = True
    scene.replies |= replies
    with pytest.raises(Failed, match=message):
        await scene.owner.install(scene.machine)


@needs("blkid")
def test_the_used_disk_has_a_partition_with_ext4(tmp_path):
    used_disk.write(file := tmp_path / "disk", 1 << 30)

    def probe(offset):
        command = ["blkid", "-p", "-o", "export", "-O", str(offset), file]
        return set(subprocess.run(command, capture_output=True, text=True, check=True).stdout.split())

    assert "PTTYPE=dos" in probe(0)
    assert {"TYPE=ext4", f"LABEL={used_disk.LABEL}"} <= probe(used_disk.START)
