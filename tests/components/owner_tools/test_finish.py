"""The function `finish` of the page "From two files to a node", with a `curl` that gives prepared replies."""

import json
import re
import subprocess

import pytest

from provd.admin.manual.pages import pages
from support.tiers import needs
from support.timeouts import TIMEOUT

[FINISH] = re.findall(r"^finish\(\) \{\n.*?^\}\n", pages()["two-files"].text, re.DOTALL | re.MULTILINE)
PRELUDE = """
sleep() { :; }
curl() {
    read -r reply <replies && sed -i 1d replies || kill $$
    [ "$reply" = null ] && return 7
    printf '%s\\n' "$reply"
}
"""
STOPPED = None
RUNNING = {"hostname": "pve2", "outcome": None, "detail": "", "waiting_for": None, "unfinished_steps": []}
DONE = RUNNING | {"outcome": "done"}

pytestmark = needs("jq")


def finish(directory, *replies, operation="1"):
    (directory / "replies").write_text("".join(f"{json.dumps(reply)}\n" for reply in replies))
    script = f"{PRELUDE}{FINISH}finish {operation}"
    return subprocess.run(
        ["bash", "-c", script], cwd=directory, capture_output=True, text=True, timeout=TIMEOUT
    )


def test_waits_across_a_restart_and_prints_each_wait_once(tmp_path):
    waiting = RUNNING | {"waiting_for": {"message": "Confirm it.", "command": "provd machine confirm 5c1f"}}
    unavailable = {"status": 503, "title": "Service Unavailable"}
    ended = finish(tmp_path, RUNNING, STOPPED, unavailable, waiting, STOPPED, waiting, RUNNING, DONE)
    assert (ended.returncode, ended.stdout) == (0, "pve2: done\n")
    assert ended.stderr == "Waiting: Confirm it.\nprovd machine confirm 5c1f\n"


@pytest.mark.parametrize(
    ("reply", "printed"),
    [
        (RUNNING | {"outcome": "cancelled"}, "pve2: cancelled"),
        (RUNNING | {"outcome": "failed", "detail": "No disk."}, "No disk."),
        (DONE | {"unfinished_steps": [{"step": "profile", "message": "No package."}]}, "No package."),
        ({"status": 401, "title": "Unauthorized"}, "error: Unauthorized"),
    ],
    ids=["cancelled", "failed", "unfinished", "expired token"],
)
def test_fails_unless_the_operation_is_completely_done(tmp_path, reply, printed):
    ended = finish(tmp_path, reply)
    assert ended.returncode == 1
    assert printed in ended.stdout + ended.stderr


def test_fails_if_no_operation_has_started(tmp_path):
    assert finish(tmp_path, DONE, operation="").returncode == 2
