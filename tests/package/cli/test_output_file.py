"""Who can read the files that commands save."""

import os
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from provd.cli.admin import login
from provd.cli.admin.database_dump import backup
from provd.cli.admin.self_backup import download
from provd.cli.errors import Failed


@pytest.mark.parametrize(("command", "mode"), [(download, 0o644), (backup, 0o600)])
def test_a_backup_job_of_another_user_can_read_only_the_encrypted_copy(tmp_path, command, mode):
    response = SimpleNamespace(iter_bytes=lambda: [b"content"])
    client = SimpleNamespace(is_offline=False, stream=lambda *_: nullcontext(response))
    file = tmp_path / "saved"
    before = os.umask(0o022)
    try:
        CliRunner().invoke(command, [str(file)], obj=client, catch_exceptions=False)
    finally:
        os.umask(before)
    assert file.read_bytes() == b"content"
    assert file.stat().st_mode & 0o777 == mode


def test_a_login_is_private_and_leaves_no_draft_with_its_token(tmp_path, monkeypatch):
    file = tmp_path / "login.json"
    monkeypatch.setattr(login, "login_file", lambda: file)
    file.mkdir()
    with pytest.raises(Failed, match="Cannot write"):
        login.save({"token": "secret"})
    assert list(tmp_path.iterdir()) == [file]
    file.rmdir()
    login.save({"token": "secret"})
    assert file.read_text() == '{"token": "secret"}'
    assert file.stat().st_mode & 0o777 == 0o600
