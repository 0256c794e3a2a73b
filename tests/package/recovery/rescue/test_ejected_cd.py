"""A CD image that a rescue ejects is no loss."""

from package.recovery.rescue.rescue_facts import LOCAL, ON_NAS, facts, guest, rows
from provd.domain.recovery.rescue import RescueRequest
from provd.recovery.rescue.decide import decide
from provd.web.recovery.rescue import rescue_view

CD = "ide2: local:iso/a.iso,media=cdrom"


def test_a_client_waits_for_the_newer_backup_on_its_server():
    client = rows(facts(guest(100, LOCAL, unsearched=["pbs"], backup=900), guest(200, ON_NAS, CD)))[100]
    assert client.after == (200,)
    assert client.backup == ""


def test_its_server_is_not_said_to_lack_data():
    client = rows(facts(guest(100, LOCAL, unsearched=["pbs"]), guest(200, ON_NAS, CD)))[100]
    assert "may lack" not in client.message


def test_it_is_no_reason_to_stay():
    reason = rows(facts(guest(100, ON_NAS, CD, "usb0: host=1-2")))[100].why_it_stays
    assert "usb0" in reason
    assert "ide2" not in reason


def test_the_api_marks_it():
    [row] = rescue_view(decide(facts(guest(100, ON_NAS, CD)), RescueRequest()))["guests"]
    assert [loss["needs_consent"] for loss in row["losses"]] == [False]


def test_the_guest_is_not_left_to_ha_which_ejects_nothing():
    assert rows(facts(guest(100, ON_NAS, CD, ha_state="started")))[100].verdict == "comes"
