"""`provd sign-in` without a running daemon."""

from pathlib import Path

import pytest

from package.web.page_lab import config_in
from provd.cli.main import main


def test_prints_a_sign_in_link_for_a_role(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Roles have the names of the documentation."""
    monkeypatch.setenv("STATE_DIRECTORY", str(tmp_path / "state"))
    config = str(config_in(tmp_path, auth="on"))
    assert main(["--config", config, "sign-in", "--role", "view"]) == 0
    assert capsys.readouterr().out.startswith("http://127.0.0.1:8080/")
    assert main(["--config", config, "sign-in", "--role", "root"]) == 2
    assert "'view', 'operate', 'admin'" in capsys.readouterr().err
