"""A slow request says what provd is reading, but only at a terminal."""

import io
import json
import sys
import threading
from contextlib import nullcontext

import pytest

from provd.cli import slow_requests
from provd.cli.client import Client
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


def test_the_line_names_a_slow_read_of_a_plan_but_none_of_an_operation_or_from_earlier(monkeypatch):
    def row(number, message, operation=None):
        return {"id": number, "event": "node.slow", "message": message, "operation_id": operation}

    rows = [row(1, "waiting earlier"), row(2, "waiting for pve3"), row(3, "waiting elsewhere", operation=7)]
    terminal = Terminal()
    shown = threading.Event()

    def stream(_client, _path, _seconds, *, limit=None, after=0):
        if after == 3:
            shown.set()
        return nullcontext(io.StringIO(json.dumps({"activity": rows[after:limit]})))

    def send(*_, **__):
        assert shown.wait(TIMEOUT)
        return nullcontext(io.BytesIO())

    monkeypatch.setattr(slow_requests, "QUIET_SECONDS", 0)
    monkeypatch.setattr(slow_requests, "POLL_SECONDS", 1)
    monkeypatch.setattr(sys, "stderr", terminal)
    monkeypatch.setattr(Client, "stream", stream)
    monkeypatch.setattr(Client, "_send", send)

    Client.at("http://127.0.0.1:0", "", "").post("/api/hosts/1/rebuild")

    lines = [line.partition("…")[0] for line in terminal.getvalue().split(slow_requests.CLEAR_LINE) if line]
    assert lines[0].startswith("Reading the cluster")
    assert set(lines[1:]) == {"Waiting for pve3"}


def test_a_quick_request_shows_nothing(monkeypatch):
    monkeypatch.setattr(slow_requests, "QUIET_SECONDS", TIMEOUT)
    monkeypatch.setattr(sys, "stderr", terminal := Terminal())
    with slow_requests.shown_if_slow("/api/cluster"):
        pass
    assert terminal.getvalue() == ""
