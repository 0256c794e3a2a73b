"""After a stop, each button and alert names its effect."""

import pytest

from package.web.page_lab import Page, active, end, host_in, html
from provd.domain.cluster.old_system import OldSystem
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import Reason
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.recovery.repair.label import repair_label
from provd.status.alerts import all_alerts
from provd.store.cluster import way_back
from provd.web.operations import unfinished_steps


@pytest.mark.parametrize(
    ("steps", "label"),
    [
        (["return_guests", "resume_replication", "start_again"], "Return the guests"),
        (["end_maintenance"], "Return the guests"),
        (["start_again", "arm_ha"], "Start the guests"),
        (["return_guests", "return_old_system"], "Bring the old system back"),
        (["return_guests", "profile"], "Finish these steps"),
        (["plan_downloads"], "Finish these steps"),
        (["resume_replication"], "Complete the replication"),
    ],
)
def test_the_label_of_a_repair_hides_no_larger_change(steps, label):
    assert repair_label(steps) == label


@pytest.mark.parametrize("refusal", ["", "provd cannot log in"])
async def test_a_host_whose_old_system_is_back_has_one_button_that_marks_it(parts, monkeypatch, refusal):
    host = await host_in(parts, State.FAILED)
    record = WayBack(operation_id=1, node="pve1", state=OldSystem.BACK)
    await parts.store.write(lambda db: way_back.put(db, host.id, record))
    monkeypatch.setattr(unfinished_steps, "why_no_repair", lambda *_: refusal)
    page = Page(await html(parts, "/hosts/1"))
    assert [text.rstrip("…") for tag, text in page.texts if tag == "button"].count("Mark as ready") == 1
    assert ("mark-ready" in page.all("id")) == bool(refusal)


@pytest.mark.parametrize(
    ("state", "wrong", "command"),
    [
        (State.PXE_BOOTED, "did not finish", "show"),
        (State.INSTALLING, "half written", "rebuild"),
        (State.INSTALLED, "has not contacted provd", "rebuild"),
        (State.JOINING, "not fully set up", "rebuild"),
    ],
)
async def test_the_alert_of_a_failed_host_says_what_is_wrong(parts, state, wrong, command):
    await host_in(parts, state)
    [operation] = active(parts)
    await parts.app_state.change(lambda change: end(change, operation, Outcome.FAILED, Reason("no luck")))
    [alert] = [alert for alert in all_alerts(parts) if alert.name == "failed"]
    assert alert.message.startswith("The rebuild of pve1 did not finish.")
    assert wrong in alert.message
    assert alert.action.command == f"provd host {command} pve1"
