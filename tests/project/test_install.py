"""deploy/install.sh, run into a folder: no root, no network, nothing outside."""

import os
import pty
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest

from provd.admin.manual.pages import attachments, pages

CHECKOUT = Path(__file__).parents[2]
EXAMPLE = CHECKOUT / "deploy/examples/provisioning.yaml"
SCRIPT = CHECKOUT / "deploy" / "install.sh"


def install(
    *arguments: str, cwd: str | Path = "/", stdin: int = subprocess.DEVNULL
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["sh", str(SCRIPT), *arguments],
        stdin=stdin,
        capture_output=True,
        text=True,
        check=False,
        env={**os.environ, "PYTHON": sys.executable},
        cwd=cwd,
    )


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with provd installed in it, once for all tests here."""
    root = tmp_path_factory.mktemp("root")
    result = install("--root", str(root), "--no-deps")
    assert result.returncode == 0, result.stderr
    assert "systemctl enable --now provd" in result.stdout
    return root


def test_everything_is_where_the_unit_looks(root: Path) -> None:
    """Program and unit lie where systemd expects them. No example is active."""
    assert os.access(root / "usr/local/bin/provd", os.X_OK)
    unit = root / "usr/local/lib/systemd/system/provd.service"
    assert unit.read_text() == (CHECKOUT / "systemd" / "provd.service").read_text()
    assert list((root / "etc/provd").iterdir()) == []
    assert (root / "etc/provd").stat().st_mode & 0o777 == 0o750
    assert (root / "opt/provd/current/lib/static").is_dir()


def test_the_installed_copy_has_the_whole_manual(root: Path) -> None:
    files = root / "opt/provd/current/lib/provd/admin/manual/files"
    wanted = [*(page.path for page in pages().values()), *attachments()]
    assert [path for path in wanted if not (files / path).is_file()] == []


def test_the_installed_copy_runs(root: Path) -> None:
    """The installed interpreter finds the copied package, which loads a configuration."""
    program = (
        "import sys, provd.config.provisioning as c; from pathlib import Path; print(c.__file__);"
        "c.load_config(Path(sys.argv[1]), {})"
    )
    result = subprocess.run(
        [root / "opt/provd/1/venv/bin/python", "-P", "-c", program, EXAMPLE],
        capture_output=True,
        text=True,
        check=True,
        env={**os.environ, "PYTHONPATH": sysconfig.get_path("purelib")},  # because of --no-deps
        cwd="/",
    )
    assert result.stdout.strip() == str(root / "opt/provd/1/lib/provd/config/provisioning.py")


def test_the_current_directory_is_not_imported(root: Path, tmp_path: Path) -> None:
    """Neither by the script, which runs as root, nor by the programs that it starts."""
    imported = tmp_path / "imported"
    for name in ("sys", "venv", "ensurepip", "pip", "compileall", "sysconfig", "encodings", "struct", "re"):
        (tmp_path / f"{name}.py").write_text(f"open({str(imported)!r}, 'a').write('{name} ')\n")
    result = install("--root", str(root), "--no-deps", cwd=tmp_path)
    assert result.returncode == 0, result.stderr
    assert not imported.exists()


def test_an_update_keeps_the_configuration_and_replaces_the_program(root: Path) -> None:
    """A second run changes no file of the operator. The previous version stays, for a rollback."""
    own = root / "etc/provd/provisioning.yaml"
    before = EXAMPLE.read_text()
    own.write_text("# mine\n" + before)
    unit = root / "etc/systemd/system/provd.service"
    unit.parent.mkdir(parents=True)
    unit.write_text("[Service]\n")
    for _ in range(2):
        (root / "opt/provd/current/lib/provd/removed_long_ago.py").touch()
        result = install("--root", str(root), "--no-deps")
        assert result.returncode == 0, result.stderr
    assert own.read_text() == "# mine\n" + before
    assert unit.read_text() == "[Service]\n"
    assert f"{unit} is kept" in result.stdout
    assert "provd is up to date" in result.stdout
    new = int(str((root / "opt/provd/current").readlink()))
    assert {path.name for path in (root / "opt/provd").iterdir()} == {str(new - 1), str(new), "current"}
    assert not (root / "opt/provd/current/lib/provd/removed_long_ago.py").exists()
    unit.unlink()


@pytest.mark.parametrize(("typed", "is_kept"), [(b"\n", True), (b"y\n", False), (None, False)])
def test_purge_asks_only_on_a_terminal(tmp_path: Path, typed: bytes | None, is_kept: bool) -> None:
    (state := tmp_path / "var/lib/provd").mkdir(parents=True)
    keys, terminal = pty.openpty()
    with open(keys, "wb", buffering=0) as keyboard, open(terminal, "rb"):
        keyboard.write(typed or b"")
        result = install("--root", str(tmp_path), "--purge", stdin=terminal if typed else subprocess.DEVNULL)
    assert state.exists() == is_kept, result.stderr
    assert result.returncode == int(is_kept), result.stderr


def test_an_unknown_option_is_refused(tmp_path: Path) -> None:
    """A mistyped option installs nothing and shows the usage."""
    result = install("--root", str(tmp_path), "--purgee")
    assert result.returncode == 64
    assert "--purge" in result.stdout
    assert list(tmp_path.iterdir()) == []
