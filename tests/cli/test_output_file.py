"""Who can read the files that commands save."""

import os
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from provd.cli.backup import backup
from provd.cli.onboarding.recovery import download


@pytest.mark.parametrize(("command", "mode"), [(download, 0o644), (backup, 0o600)])
def test_a_backup_job_of_another_user_can_read_only_the_encrypted_copy(tmp_path, command, mode):
    response = SimpleNamespace(iter_bytes=lambda: [b"content"])
    client = SimpleNamespace(is_offline=False, stream=lambda *_: nullcontext(response))
    file, before = tmp_path / "saved", os.umask(0o022)
    try:
        CliRunner().invoke(command, [str(file)], obj=client, catch_exceptions=False)
    finally:
        os.umask(before)
    assert (file.read_bytes(), file.stat().st_mode & 0o777) == (b"content", mode)
