"""provd's own HTTPS certificate."""

import ssl
import subprocess
from pathlib import Path

import pytest

from provd.domain.errors import ConfigError
from provd.system.http.certificate import FILE_NAME, expiry, fingerprint, own_certificate, server_context


def test_creates_a_certificate_once_for_each_host(tmp_path: Path) -> None:
    """Private, and with the fingerprint that OpenSSL shows."""
    path = own_certificate(tmp_path, "192.168.1.100")
    before = path.read_bytes()
    assert path == tmp_path / FILE_NAME
    assert path.stat().st_mode & 0o777 == 0o600
    command = ["openssl", "x509", "-noout", "-fingerprint", "-sha256", "-enddate", "-in", str(path)]
    shown, end = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
    assert shown.endswith(f"={fingerprint(before)}")
    assert end == f"notAfter={expiry(path):%b %e %H:%M:%S %Y} GMT"
    assert own_certificate(tmp_path, "192.168.1.100").read_bytes() == before
    assert own_certificate(tmp_path, "provd.lan").read_bytes() != before
    assert [file.name for file in tmp_path.iterdir()] == [FILE_NAME]


def test_keeps_the_certificate_of_an_ipv6_address(tmp_path: Path) -> None:
    """Browsers trust its fingerprint. The address in the configuration may have superfluous zeros."""
    before = own_certificate(tmp_path, "fd00:0::01").read_bytes()
    assert own_certificate(tmp_path, "fd00:0::01").read_bytes() == before


def test_rejects_unusable_files(tmp_path: Path) -> None:
    """Without asking for a password."""
    good = own_certificate(tmp_path, "a.lan")
    assert isinstance(server_context(good), ssl.SSLContext)
    (tmp_path / "other").mkdir()
    foreign = own_certificate(tmp_path / "other", "b.lan")
    for certificate, key in ((good, foreign), (tmp_path / "missing", None), (Path(__file__), None)):
        with pytest.raises(ConfigError, match="cannot use the HTTPS certificate"):
            server_context(certificate, key)
    good.write_text("damaged")
    with pytest.raises(ConfigError, match="Delete it"):
        own_certificate(tmp_path, "a.lan")
