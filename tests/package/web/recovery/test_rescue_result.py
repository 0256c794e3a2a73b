"""The page of a rescue names what runs and what is lost, and offers only a step that can help."""

import pytest

from package.web.page_lab import Page, html
from package.web.stored_cluster import open_cluster, see
from provd.domain.guests.guest_orders import Finding, GuestAction
from provd.domain.guests.guest_progress import NOT_STARTED, GuestProgress, GuestStage
from provd.domain.guests.recovery_options import RecoveryOption
from provd.domain.operations import UNEXPLAINED, Kind, Outcome
from provd.store import operations
from provd.store.database import now
from provd.store.guests import guest_orders, guest_progress

RESCUED = (
    GuestProgress(901, GuestStage.DONE, "pve1"),
    GuestProgress(902, GuestStage.DONE, "pve1", NOT_STARTED),
)


async def page_after(folder, outcome, progress, recoveries):
    async with open_cluster(folder, 3) as parts:
        await see(parts, dead=["pve3"])
        host = parts.app_state.host(3)

        def record(db):
            rescue = operations.open_(db, host, Kind.RESCUE, "a test", now())
            guest_progress.put(db, rescue.id, *progress)
            for vmid, recovery_option in enumerate(recoveries, 903):
                actions = (GuestAction.RESCUE,) if recovery_option is RecoveryOption.BACKUP else ()
                found = Finding(
                    name="",
                    node="pve3",
                    recovery_option=recovery_option,
                    message="",
                    is_node_online=False,
                    is_template=False,
                    actions=actions,
                )
                guest_orders.put(db, host.id, vmid, found, now(), provisional=True)
            operations.close(db, rescue.id, outcome, UNEXPLAINED, now())
            return rescue.id

        return Page(await html(parts, f"/ops/{await parts.store.write(record)}"))


@pytest.mark.parametrize(
    "recoveries",
    [
        [RecoveryOption.LOST],
        [RecoveryOption.LOST, RecoveryOption.BACKUP],
        [RecoveryOption.UNKNOWN],
        [RecoveryOption.BACKUP],
    ],
)
async def test_another_rescue_is_offered_unless_no_copy_is_left(tmp_path, recoveries):
    page = await page_after(
        tmp_path, Outcome.FAILED, [*RESCUED, GuestProgress(903, GuestStage.FAILED)], recoveries
    )
    assert "Running again: guest 901. Not rescued: guest 903" in page.text
    assert page.text.count("2 of 3") == page.text.count("Not rescued") == 1
    assert ("903, of which provd found no backup or replica. Keep the old disks" in page.text) == (
        RecoveryOption.LOST in recoveries
    )
    assert ("/hosts/3#rescue" in page.all("href")) == (recoveries != [RecoveryOption.LOST])
    assert ("Next, fix the hardware of pve3" in page.text) == (recoveries == [RecoveryOption.LOST])


async def test_a_lost_guest_that_was_left_out_is_named_too(tmp_path):
    assert (
        "Not rescued: guest 903"
        in (await page_after(tmp_path, Outcome.DONE, RESCUED, [RecoveryOption.LOST])).text
    )
