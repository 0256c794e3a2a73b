"""The evidence of a failed trial."""

import os
from types import SimpleNamespace
from unittest.mock import AsyncMock

import trio

from deploy.lab.vm_lab.iso import evidence
from deploy.lab.vm_lab.iso.timeline import Timeline


async def test_ctrl_c_keeps_the_logs_for_the_caller_of_sudo(tmp_path, monkeypatch, autojump_clock):
    monkeypatch.setenv("SUDO_UID", "1000")
    monkeypatch.setenv("SUDO_GID", "100")
    owners = {}
    monkeypatch.setattr(os, "chown", lambda path, *owner: owners.update({path: owner}))
    (tmp_path / "provd.log").write_text("the cause")

    async def hang(*_):
        await trio.sleep_forever()

    provd = AsyncMock(log=tmp_path / "provd.log", directory=tmp_path, provd=hang)
    timeline = Timeline()
    with trio.move_on_after(1):
        await evidence.collect(SimpleNamespace(provd=provd, machines=()), timeline, tmp_path / "new")
    [directory] = (tmp_path / "new").iterdir()
    assert timeline.lines[-1].endswith(f" in {directory}")
    assert (directory / "provd.log").read_text() == "the cause"
    assert owners == dict.fromkeys([tmp_path / "new", directory, *directory.iterdir()], (1000, 100))
