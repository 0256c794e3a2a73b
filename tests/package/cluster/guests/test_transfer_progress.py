"""Whether a restore or backup makes progress, with real processes and with a clock that jumps."""

import subprocess
from unittest.mock import AsyncMock, Mock

import pytest
import trio

from provd.cluster.guests import transfer_progress
from provd.cluster.guests.stalls import reporting_stall
from provd.cluster.guests.transfer_progress import (
    BACKUP_PROBE,
    read_progress,
    restore_probe,
    wait_until_stalled,
)
from provd.domain.errors import SshFailed
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot

WORKER = "echo; read _; head -c 40000000 /dev/zero >/dev/null; echo; read _"


async def test_the_silent_work_of_a_descendant_counts(tmp_path):
    node = FakeRoot(tmp_path)
    node.put("run/provd-backup/lock", "")
    script = ["sh", "-c", 'exec 9>"$0"; sh -c "$1" 9>&-; true', node.root / "run/provd-backup/lock", WORKER]
    backup = await trio.lowlevel.open_process(script, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    async with backup.stdio:
        await backup.stdout.receive_some()
        before = await read_progress(node.run, BACKUP_PROBE)
        assert not (await read_progress(node.run, BACKUP_PROBE)).differs_from(before)
        await backup.stdin.send_all(b"\n")
        await backup.stdout.receive_some()
        assert (await read_progress(node.run, BACKUP_PROBE)).differs_from(before)
    await backup.wait()
    assert await read_progress(node.run, BACKUP_PROBE) is None


async def test_the_polls_of_the_script_are_no_progress_of_its_restore(tmp_path):
    node = FakeRoot(tmp_path)
    probe = restore_probe(100)
    files = ("var/lock/provd-guest-100", "var/lib/provd-restore/100/pid")
    for file in files:
        node.put(file, "")
    hangs = f'exec 9>"$0"; sleep 3600 9>&- >&- & echo $! >"$1"; {WORKER}; kill $!'
    script = ["sh", "-c", hangs, *(node.root / file for file in files)]
    restore = await trio.lowlevel.open_process(script, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    async with restore.stdio:
        await restore.stdout.receive_some()
        before = await read_progress(node.run, probe)
        await restore.stdin.send_all(b"\n")
        await restore.stdout.receive_some()
        assert not (await read_progress(node.run, probe)).differs_from(before)
    await restore.wait()


@pytest.mark.parametrize(
    ("data_rate", "log_rate", "stalls_at"), [(1 << 20, 0, 3600), (0, 1, 3600), (1000, 0, 0)]
)
async def test_a_transfer_stalls_without_data_log_or_answer(autojump_clock, data_rate, log_rate, stalls_at):
    async def run(_):
        if (seconds := int(trio.current_time())) > 3600:
            raise SshFailed("no route to host")
        return Completed(0, f"progress {seconds * data_rate} {seconds * log_rate}\n", "")

    await wait_until_stalled(run, BACKUP_PROBE)
    assert trio.current_time() == stalls_at + transfer_progress.STALLED_SECONDS


async def test_a_stall_is_published_while_it_lasts(autojump_clock):
    moved = 0

    async def run(_):
        return Completed(0, f"progress {moved} 0\n", "")

    context, on_stall = Mock(), AsyncMock()
    stalls = context.app_state.stalls = []
    async with reporting_stall(context, run, BACKUP_PROBE, "the backup", on_stall):
        await trio.sleep(transfer_progress.STALLED_SECONDS + 1)
        assert len(stalls) == 1
        moved = 1 << 40
        await trio.sleep(transfer_progress.POLL_SECONDS + 1)
        assert stalls == []
        await trio.sleep(2 * transfer_progress.STALLED_SECONDS)
        assert len(stalls) == 1
    assert stalls == []
    assert (on_stall.await_count, context.app_state.note_soon.call_count) == (1, 1)
