"""How `deploy/try --vm` reports a failure."""

import sys
from contextlib import asynccontextmanager

import pytest
import trio

from deploy.lab.vm_guest.packages import CannotFetch
from deploy.lab.vm_lab import __main__ as vm_demo


@pytest.mark.parametrize("error", [CannotFetch("no mirror"), RuntimeError("provd has ended")])
def test_a_failure_in_a_task_is_printed_as_one_line(tmp_path, monkeypatch, capsys, error):
    @asynccontextmanager
    async def open_failing_lab(directory, **options):
        async with trio.open_nursery():
            raise error
        yield

    monkeypatch.setattr(vm_demo, "open_vm_lab", open_failing_lab)
    monkeypatch.setattr(sys, "argv", ["try", str(tmp_path)])

    assert vm_demo.main() == 1
    (line,) = capsys.readouterr().out.splitlines()
    assert line.endswith(f"stopped: {error}")
