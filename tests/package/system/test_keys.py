"""SSH key pairs in OpenSSH's format, and encryption bound to a context."""

import os
import subprocess
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from nacl.exceptions import CryptoError

from provd.domain.errors import ConfigError, StoreError
from provd.system.keys import KeyPair, Seal, load_master_key

MASTER = bytes(range(32))
seeds = st.binary(min_size=32, max_size=32)


def ssh_keygen(*args: str) -> str:
    return subprocess.run(["ssh-keygen", *args], check=True, capture_output=True, text=True).stdout.strip()


def test_openssh_reads_the_private_key_and_derives_the_same_public_key(tmp_path: Path) -> None:
    pair = KeyPair.generate("provd operation 17")
    path = tmp_path / "key"
    path.touch(mode=0o600)
    path.write_text(pair.private_openssh())
    assert ssh_keygen("-y", "-P", "", "-f", str(path)) == f"ssh-ed25519 {pair.body}"


def test_openssh_reads_the_public_line(tmp_path: Path) -> None:
    """`ssh-keygen -l` shows an ed25519 key with the comment."""
    pair = KeyPair.generate("provd operation 17")
    path = tmp_path / "key.pub"
    path.write_text(pair.public_line + "\n")
    listed = ssh_keygen("-l", "-f", str(path))
    assert listed.startswith("256 SHA256:")
    assert listed.endswith("provd operation 17 (ED25519)")


def test_body_is_the_middle_of_the_public_line() -> None:
    """The part between type and comment, which is used to find the key in `authorized_keys`."""
    pair = KeyPair.generate("a comment")
    assert pair.public_line.split(" ", 2) == ["ssh-ed25519", pair.body, "a comment"]


def test_pairs_differ_and_hide_their_seed() -> None:
    """Keys are random, and `repr` does not show the secret."""
    one = KeyPair.generate("x")
    other = KeyPair.generate("x")
    assert one != other
    assert one.body != other.body
    assert "seed" not in repr(one)
    assert one.seed.hex() not in repr(one)
    assert str(one.seed) not in repr(one)


@given(seeds, st.binary(max_size=200), st.text(max_size=40))
def test_decrypts_with_the_same_key_and_context(master: bytes, plain: bytes, context: str) -> None:
    """The encrypted value does not contain the plain text."""
    sealed = Seal(master).seal(plain, context)
    assert Seal(master).open(sealed, context) == plain
    assert len(plain) < 8 or plain not in sealed


def test_a_sealed_value_cannot_be_moved() -> None:
    """Another context, another key or a changed byte raise `StoreError` with the context."""
    sealed = Seal(MASTER).seal(b"seed", "operations/17/key")
    attempts = [
        (Seal(MASTER), sealed, "operations/18/key"),
        (Seal(bytes(32)), sealed, "operations/17/key"),
        (Seal(MASTER), sealed[:-1] + bytes([sealed[-1] ^ 1]), "operations/17/key"),
    ]
    for seal, value, context in attempts:
        with pytest.raises(StoreError, match=context) as caught:
            seal.open(value, context)
        assert isinstance(caught.value.__cause__, CryptoError)


@given(st.binary(max_size=100))
def test_rejects_other_bytes(value: bytes) -> None:
    """With `StoreError`."""
    with pytest.raises(StoreError):
        Seal(MASTER).open(value, "operations/1/key")


def test_equal_values_are_sealed_differently() -> None:
    """The database does not reveal which rows have the same secret."""
    seal = Seal(MASTER)
    assert seal.seal(b"same", "a") != seal.seal(b"same", "a")


def test_the_first_start_creates_the_key(tmp_path: Path) -> None:
    """With 32 bytes and mode 0600. Later starts use the same key."""
    first = load_master_key(tmp_path, None)
    assert load_master_key(tmp_path, None) == first
    assert len(first) == 32
    assert [path.name for path in tmp_path.iterdir()] == ["sealing.key"]
    assert (tmp_path / "sealing.key").stat().st_mode & 0o777 == 0o600


def test_two_directories_have_two_keys(tmp_path: Path) -> None:
    """Keys are random."""
    (tmp_path / "a").mkdir()
    (tmp_path / "b").mkdir()
    assert load_master_key(tmp_path / "a", None) != load_master_key(tmp_path / "b", None)


@pytest.mark.parametrize("content", [MASTER, MASTER.hex().encode(), MASTER.hex().upper().encode() + b"\n"])
def test_prefers_the_systemd_credential(content: bytes, tmp_path: Path) -> None:
    """Raw or hexadecimal. No key file is created then."""
    credentials = tmp_path / "credentials"
    credentials.mkdir()
    (credentials / "sealing-key").write_bytes(content)
    (credentials / "sealing-key").chmod(0o440)
    assert load_master_key(tmp_path, credentials) == MASTER
    assert not (tmp_path / "sealing.key").exists()


def test_without_the_credential_the_state_file_is_used(tmp_path: Path) -> None:
    """Also if the credentials directory has other files."""
    credentials = tmp_path / "credentials"
    credentials.mkdir()
    assert load_master_key(tmp_path, credentials) == load_master_key(tmp_path, None)


@pytest.mark.parametrize(
    "content", [b"", b"\n", MASTER[:-1], MASTER + b"\n", b"0" * 63, b"g" * 64, b"\xff" * 64]
)
@pytest.mark.parametrize("as_credential", [True, False])
def test_rejects_an_invalid_key_file(content: bytes, as_credential: bool, tmp_path: Path) -> None:
    """Empty, short, long or not decodable. The file is not changed."""
    path = tmp_path / ("sealing-key" if as_credential else "sealing.key")
    path.touch(mode=0o600)
    path.write_bytes(content)
    with pytest.raises(ConfigError, match="32 raw bytes or 64 hex") as caught:
        load_master_key(tmp_path, tmp_path if as_credential else None)
    assert str(path) in str(caught.value)
    assert path.read_bytes() == content


@pytest.mark.parametrize(
    ("name", "mode"), [("sealing.key", 0o640), ("sealing.key", 0o604), ("sealing-key", 0o444)]
)
def test_rejects_a_key_that_others_can_read(name: str, mode: int, tmp_path: Path) -> None:
    """Even if the key is valid."""
    path = tmp_path / name
    path.write_bytes(MASTER)
    path.chmod(mode)
    with pytest.raises(ConfigError, match=f"mode {mode:04o}"):
        load_master_key(tmp_path, tmp_path)


def test_rejects_a_directory_fifo_or_broken_link(tmp_path: Path) -> None:
    """Without blocking."""
    path = tmp_path / "sealing.key"
    path.mkdir()
    with pytest.raises(ConfigError):
        load_master_key(tmp_path, None)
    path.rmdir()
    os.mkfifo(path, 0o600)
    with pytest.raises(ConfigError, match="not a regular file"):
        load_master_key(tmp_path, None)
    path.unlink()
    path.symlink_to(tmp_path / "nowhere")
    with pytest.raises(ConfigError, match="cannot read"):
        load_master_key(tmp_path, None)


def test_fails_if_the_key_cannot_be_saved(tmp_path: Path) -> None:
    """provd never uses a key that is not on disk."""
    with pytest.raises(ConfigError, match="cannot create"):
        load_master_key(tmp_path / "missing", None)
