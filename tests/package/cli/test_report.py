"""`provd report` while the daemon does not run, and the file that it writes."""

import stat
from pathlib import Path

import pytest

from deploy.lab.homelab import free_port
from provd.cli.main import main
from provd.store.database import migrations, open_store


@pytest.fixture
def config(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    file = tmp_path / "provisioning.yaml"
    port = free_port()
    file.write_text(
        f'server: {{public_url: "http://127.0.0.1:{port}", listen: "127.0.0.1:{port}", '
        f'image_listen: "127.0.0.1:{free_port()}"}}\npxe: {{enabled: false}}\npaths: {{state_dir: state}}\n'
    )
    return file


@pytest.fixture
def database(config: Path) -> Path:
    with open_store(config.parent / "state/provd.db") as store:
        return store.path


def report(config: Path, *arguments: str) -> int:
    return main(["--config", str(config), "report", *arguments])


def printed(config: Path, capsys: pytest.CaptureFixture[str]) -> str:
    assert report(config, "--output", "-") == 0
    return capsys.readouterr().out


def test_works_before_the_first_start(config: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """It creates nothing but the report."""
    assert report(config) == 0
    [file] = set(config.parent.iterdir()) - {config}
    told = capsys.readouterr().err
    assert f"Saved the report to {file.name}" in told
    assert "cannot open the database" in told
    assert "Python: 3." in file.read_text()
    assert "server.public_url" in file.read_text()


def test_leaves_the_state_as_it_is(config: Path, database: Path, capsys: pytest.CaptureFixture[str]) -> None:
    before = {file: file.read_bytes() for file in database.parent.iterdir()}
    assert "Operation: none (provd has no operations yet)" in printed(config, capsys)
    assert {file: file.read_bytes() for file in database.parent.iterdir()} == before


def test_names_a_damaged_database(config: Path, database: Path, capsys: pytest.CaptureFixture[str]) -> None:
    database.write_bytes(b"no database" * 1000)
    text = printed(config, capsys)
    assert "file is not a database" in text.partition("\n\n")[0]
    assert "server.public_url" in text


@pytest.mark.usefixtures("database")
def test_does_not_quote_an_invalid_configuration(config: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Its errors can have a secret. The database is still read."""
    config.write_text(config.read_text() + 'proxmox: {iso_mirror: "http://anna:hunter 2@127.0.0.1/iso"}\n')
    text = printed(config, capsys)
    assert "hunter" not in text
    assert "provd check-config" in text
    assert f"Schema: {len(migrations())}." in text


@pytest.mark.usefixtures("database")
@pytest.mark.parametrize("operation", ["7", "9" * 30, "pve9"])
def test_refuses_an_unknown_operation(config: Path, operation: str) -> None:
    assert report(config, operation) == 1
    assert not list(config.parent.glob("*.txt"))


def test_overwrites_a_file_only_if_confirmed(config: Path) -> None:
    """The new one is private, whatever the old one was."""
    file = config.with_name("fault.txt")
    file.write_text("mine")
    file.chmod(0o644)
    assert report(config, "--output", str(file)) == 2
    assert file.read_text() == "mine"
    assert report(config, "--output", str(file), "--yes") == 0
    assert file.read_text().startswith("provd report")
    assert stat.S_IMODE(file.stat().st_mode) == 0o600


def test_refuses_a_link_and_a_missing_directory(config: Path) -> None:
    link = config.with_name("link")
    link.symlink_to(config)
    assert report(config, "--output", str(link), "--yes") == 2
    assert report(config, "--output", "nowhere/fault.txt") == 1
