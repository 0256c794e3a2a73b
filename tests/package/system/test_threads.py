"""A thread that blocks delays only what needs the same thing."""

import gc
import os
from pathlib import Path

import trio

import provd
from provd.system.threads import lane


async def test_a_stuck_thread_gets_no_successor_and_takes_no_shared_place(tmp_path):
    os.mkfifo(pipe := tmp_path / "pipe")
    attempts = []

    def read():
        attempts.append(True)
        trio.from_thread.run_sync(first.cancel)
        pipe.read_bytes()

    with trio.CancelScope() as first:
        await lane(pipe).run(read)
    gc.collect()
    for _ in range(50):
        with trio.move_on_after(0.001):
            await lane(pipe).run(read)
    assert attempts == [True]
    assert lane(pipe).is_stuck is True
    assert trio.to_thread.current_default_thread_limiter().borrowed_tokens == 0
    assert await lane("another").run(lambda: 1) == 1

    await trio.Path(pipe).write_bytes(b"")
    assert await lane(pipe).run(lambda: 2) == 2
    assert lane(pipe).is_stuck is False


def test_only_one_module_abandons_threads():
    sources = Path(provd.__file__).parent.rglob("*.py")
    assert [source.name for source in sources if "abandon_on_cancel" in source.read_text()] == ["threads.py"]
