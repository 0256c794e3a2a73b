"""The steps on a terminal."""

from provd.cli.errors import Failed
from provd.cli.wait import Steps

RUNNING = {"active": True, "host_id": 5}


class EndingDaemon:
    """The operation ends between two requests, and its host with it."""

    def get(self, path, returns):
        if path == "/api/hosts/5":
            raise Failed("Host 5 not found")
        return {"steps": ["last"], "guests": []} if path.endswith("/progress") else RUNNING


def test_a_host_that_ends_with_its_operation_is_no_error():
    shown = Steps(EndingDaemon(), RUNNING)
    shown.update(1)
    assert shown.steps == ["last"]
    assert shown.notes == []
