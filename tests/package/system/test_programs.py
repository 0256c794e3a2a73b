"""A program on provd's machine has a limit on its output."""

import os

import pytest

from provd.system.programs import TooMuchOutput, run_limited


async def test_returns_the_output_and_the_exit_status():
    done = await run_limited(["sh", "-c", "cat; echo error >&2; exit 3"], b"input", os.environ)
    assert (done.returncode, done.stdout, done.stderr) == (3, b"input", b"error\n")


@pytest.mark.parametrize("script", ["exec yes", "exec yes >&2"])
async def test_ends_a_program_that_prints_without_end(script):
    with pytest.raises(TooMuchOutput, match="1 MiB"):
        await run_limited(["sh", "-c", script], b"", os.environ)


async def test_a_missing_program_is_a_plain_error(tmp_path):
    with pytest.raises(FileNotFoundError):
        await run_limited([str(tmp_path / "missing")], b"", os.environ)
