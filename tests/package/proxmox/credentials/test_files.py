"""Reads the cluster credentials from files and from systemd, and rejects invalid ones at the start."""

from pathlib import Path

import pytest

from provd.cli import main
from provd.config.provisioning import CredentialsSection
from provd.domain.errors import ConfigError
from provd.domain.text.secrets import Secret
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.credentials.files import read_cluster_credentials
from provd.system.keys import KeyPair

UUID = "6650a1b2-0000-4000-8000-000000000001"
TOKEN = f"provd@pve!reads={UUID}"
PAIR = KeyPair(bytes(range(32)), "provd")


def section(**files: Path) -> CredentialsSection:
    return CredentialsSection(root_password_hash=Secret("$6$x"), **files)


def credential(file: Path, text: str) -> Path:
    file.touch(mode=0o600)
    file.write_text(text)
    return file


def test_without_credentials(tmp_path: Path) -> None:
    """This is not an error."""
    found = read_cluster_credentials(section(), tmp_path)
    assert found.password is None
    assert found.token is None
    assert found.key is None


def test_files_and_systemds_credentials(tmp_path: Path) -> None:
    """Password, token and key can come from either."""
    credential(tmp_path / "cluster-password", "secret\n")
    credential(tmp_path / "cluster-token", f"{TOKEN}\n")
    credential(tmp_path / "cluster-ssh-key", PAIR.private_openssh())
    named = section(
        cluster_password_file=tmp_path / "cluster-password",
        cluster_token_file=tmp_path / "cluster-token",
        cluster_ssh_key_file=tmp_path / "cluster-ssh-key",
    )
    for found in (read_cluster_credentials(named, None), read_cluster_credentials(section(), tmp_path)):
        assert found.password == Secret("secret")
        assert found.token == ApiToken("provd@pve!reads", Secret(UUID))
        assert found.token.header == f"PVEAPIToken={TOKEN}"
        assert found.key == PAIR
        assert UUID not in repr(found)
        assert "seed" not in repr(found)


@pytest.mark.parametrize(
    "text",
    [
        "secret",
        UUID,
        f"provd@pve={UUID}",
        f"provd!reads={UUID}",
        f"provd@pve!reads {UUID}",
        f"provd@pve!={UUID}",
        "provd@pve!reads=",
        f"PVEAPIToken={TOKEN}",
        f"provd@pve!reads={UUID} and more",
    ],
)
def test_rejects_invalid_tokens(tmp_path: Path, text: str) -> None:
    """The error has the file and the format, not the content."""
    file = credential(tmp_path / "token", text)
    with pytest.raises(ConfigError, match=r"token: this is not an API token.*USER@REALM!ID=SECRET") as caught:
        read_cluster_credentials(section(cluster_token_file=file), None)
    assert UUID not in str(caught.value)


def test_rejects_invalid_keys(tmp_path: Path) -> None:
    """The error has the file and the command that creates a valid key."""
    file = credential(tmp_path / "key", "hello\nworld\n")
    with pytest.raises(ConfigError, match=r"key: this is not an OpenSSH private key.*ssh-keygen -t ed25519"):
        read_cluster_credentials(section(cluster_ssh_key_file=file), None)
    file.chmod(0o644)
    with pytest.raises(ConfigError, match="cluster-ssh-key"):
        read_cluster_credentials(section(cluster_ssh_key_file=file), None)


def test_check_config_reads_them(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Invalid files are reported before the daemon starts."""
    examples = Path(__file__).parents[4] / "deploy" / "examples"
    for name in ("provisioning.yaml", "server-types.yaml"):
        (tmp_path / name).write_text((examples / name).read_text())
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(tmp_path / "given"))
    (tmp_path / "given").mkdir()
    words = ["check-config", "--config", str(tmp_path / "provisioning.yaml")]
    assert main.main(words) == 0
    credential(tmp_path / "given" / "cluster-token", "nonsense")
    assert main.main(words) == 2
    assert "not an API token" in capsys.readouterr().err


def test_one_start_reports_all_files(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    credential(tmp_path / "token", TOKEN).chmod(0o644)
    credential(tmp_path / "key", "nonsense")
    (tmp_path / "provisioning.yaml").write_text(
        "credentials: {cluster_token_file: token, cluster_ssh_key_file: key,\n"
        "  cluster_password_file: password}\n"
        "notify: {phone: {url_file: phone}}\n"
        "paths: {state_dir: state}\n"
    )
    assert main.main(["serve", "--config", str(tmp_path / "provisioning.yaml")]) == 2
    password, token, key, phone = capsys.readouterr().err.splitlines()
    assert f"{tmp_path}/password: " in password
    assert token.endswith(f"run chmod 600 {tmp_path}/token")
    assert "not an OpenSSH private key" in key
    assert f"{tmp_path}/phone: " in phone
