"""Who may send the installer's log, and what it does to the rebuild."""

import pytest

from package.provisioning.callbacks.installer_calls import MAC, posted, start_rebuild
from package.provisioning.callbacks.installer_calls import parts as parts
from provd.domain.activity import Event
from provd.domain.errors import MachineRefused
from provd.store import activity, operations

ADDRESS = "192.0.2.9"
START = "==> auto_installer.log <==\nINFO: Starting auto installer\n"
GAVE_UP = (
    "==> fetch_answer.log <==\nINFO: Fetching answer file via HTTP failed: timeout: global\n"
    "ERROR: Aborting: Could not find any answer file!\n"
)


async def send(parts, host, text, address=ADDRESS):
    """Returns the operation afterwards."""
    number = parts.store.read(lambda db: operations.active_on(db, host.id)).id
    token = parts.baremetal.installer_access.live_token(number)
    await parts.provisioning.callbacks.live_reports.report(
        host.id, token, "installer-log", text.encode(), address
    )
    return parts.store.read(lambda db: operations.get(db, number))


async def test_only_the_machine_with_the_answer_file_fails_the_rebuild(parts):
    failed = f"{START}ERROR: Installation failed: no such disk\n"
    host = await start_rebuild(parts)
    assert (await send(parts, host, failed)).active
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), ADDRESS)
    with pytest.raises(MachineRefused):
        await send(parts, host, failed, "192.0.2.66")
    over = await send(parts, host, failed)
    assert over.reason.cause == "The installer failed: no such disk."
    assert "before it wrote to a disk" in over.reason.evidence[0]


async def test_an_answer_file_that_was_sent_but_got_lost_fails_the_rebuild(parts):
    host = await start_rebuild(parts)
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), ADDRESS)
    with pytest.raises(MachineRefused):
        await send(parts, host, GAVE_UP, "192.0.2.66")
    over = await send(parts, host, GAVE_UP)
    assert over.reason.cause == "The installer got no answer file: timeout: global."
    assert "has not touched any disk" in over.reason.evidence[0]


async def test_only_news_become_activity_rows(parts):
    host = await start_rebuild(parts)
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), ADDRESS)
    for percent in (2, 2, 9, 51, 55):
        operation = await send(parts, host, f"{START}INFO: progress {percent:5.1f} % - working")
    rows = parts.store.read(lambda db: activity.milestones(db, operation.id, [Event.INSTALLER_PROGRESS]))
    assert [row.message for row in rows] == [
        "installer at 2%: working",
        "installer at 51%: working",
    ]
