"""A slow request says what provd is reading, but only at a terminal."""

import io
import sys
import threading

import pytest

from provd.cli import slow_requests
from support.timeouts import TIMEOUT


class Terminal(io.StringIO):
    def __init__(self):
        super().__init__()
        self.written = threading.Event()

    def isatty(self):
        return True

    def write(self, text):
        count = super().write(text)
        if text:
            self.written.set()
        return count


@pytest.mark.parametrize(
    ("path", "words"),
    [
        ("/api/hosts/1/recovery/check", "Reading the nodes, their guests and the backups"),
        ("/api/cluster/update", "Reading the nodes' packages"),
        ("/api/settings", "Waiting for provd"),
    ],
)
def test_the_line_names_the_subject_and_goes_away(monkeypatch, path, words):
    monkeypatch.setattr(slow_requests, "QUIET_SECONDS", 0)
    monkeypatch.setattr(sys, "stderr", terminal := Terminal())
    with slow_requests.shown_if_slow(path):
        assert terminal.written.wait(TIMEOUT)
    assert words in terminal.getvalue()
    assert terminal.getvalue().endswith(slow_requests.CLEAR_LINE)


def test_a_quick_request_shows_nothing(monkeypatch):
    monkeypatch.setattr(slow_requests, "QUIET_SECONDS", TIMEOUT)
    monkeypatch.setattr(sys, "stderr", terminal := Terminal())
    with slow_requests.shown_if_slow("/api/cluster"):
        pass
    assert terminal.getvalue() == ""
