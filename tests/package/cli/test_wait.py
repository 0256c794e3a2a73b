"""The steps on a terminal."""

from provd.cli.errors import Failed
from provd.cli.wait import Steps

RUNNING = {"id": 1, "active": True, "host_id": 5, "waiting_for": None}


class EndingDaemon:
    """The operation ends between two requests, and its host with it."""

    def get(self, path, returns):
        if path == "/api/hosts/5":
            raise Failed("Host 5 not found")
        return {"steps": ["last"], "guests": []}


def test_a_host_that_ends_with_its_operation_is_no_error():
    shown = Steps(EndingDaemon(), RUNNING)
    shown.update(RUNNING)
    assert shown.steps == ["last"]
    assert shown.notes == []


def test_shows_what_the_operation_waits_for():
    wait = {"reason": "disks", "message": "Select the disks.", "command": "provd operation disks 1"}
    shown = Steps(EndingDaemon(), RUNNING)
    shown.update(RUNNING | {"waiting_for": wait})
    assert shown.notes == ["It waits for you. Select the disks.", "To answer: provd operation disks 1"]
