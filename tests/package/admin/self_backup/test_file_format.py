"""The recovery key, and the format of a copy."""

import io
import os
import re
import subprocess
import sys
import tarfile
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from provd.admin.self_backup import file_format
from provd.admin.self_backup.file_format import BadCopy, Summary, file_name
from provd.admin.self_backup.key import key_file, new_recovery_key, parse_recovery_key
from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret

TEXT = new_recovery_key()
KEY = parse_recovery_key(TEXT)
AT = datetime(2026, 1, 1, tzinfo=UTC)
SUMMARY = Summary(taken_at=AT, cluster="x" * 15, ssh_key=bytes(32))


def written(path, content):
    with path.open("wb") as file:
        file_format.write_copy(file, KEY, SUMMARY, {"files/etc/one": content})
    return path


def test_finds_the_key_as_people_type_and_paste_it():
    key = TEXT.reveal()
    for text in (
        key_file(TEXT).replace("\n", "\r\n"),
        f' "{key.lower()}" ',
        key.translate({79: "0", 73: "1"}),
    ):
        assert parse_recovery_key(Secret(text)) == KEY
    for text in ("", key[1:], ("A" if key[0] != "A" else "B") + key[1:]):
        with pytest.raises(Invalid):
            parse_recovery_key(Secret(text))


def test_a_large_copy_comes_back_and_its_start_has_the_summary(tmp_path):
    content = os.urandom(3 * file_format.PIECE)
    path = written(tmp_path / "copy", content)
    assert file_format.read_summary(path.read_bytes()[: file_format.HEAD_BYTES], KEY) == SUMMARY
    assert file_format.unpack(path, KEY, tmp_path / "state") == SUMMARY
    assert (tmp_path / "state/files/etc/one").read_bytes() == content


def test_notices_every_changed_byte_and_every_cut(tmp_path):
    path = written(tmp_path / "copy", b"text")
    whole = path.read_bytes()
    for at in range(len(whole)):
        for damaged in (whole[:at], whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1 :]):
            path.write_bytes(damaged)
            with pytest.raises(BadCopy):
                file_format.unpack(path, KEY, tmp_path / "state")
    assert not (tmp_path / "state").exists()


def test_the_script_of_the_manual_reads_a_copy(tmp_path):
    manual = (Path(__file__).parents[4] / "deploy/contributing/backup-format.md").read_text()
    [script] = re.findall(r"```python\n(.*?)```", manual, re.DOTALL)
    command = [sys.executable, "-c", script, written(tmp_path / "copy", b"text")]
    done = subprocess.run(command, input=TEXT.reveal().encode(), capture_output=True, check=True)
    with tarfile.open(fileobj=io.BytesIO(done.stdout)) as archive:
        assert archive.getnames() == ["files/etc/one"]


def test_only_its_own_old_copies_are_outdated():
    own = [file_name(AT + timedelta(days=day), "aaaaaaaa") for day in range(5)]
    names = [*own, file_name(AT, "bbbbbbbb"), "notes-aaaaaaaa.copy"]
    assert file_format.obsolete_files(names, own[4], AT) == own[:2]
    assert file_format.obsolete_files(names, own[4], AT + timedelta(days=4)) == own[:4]
