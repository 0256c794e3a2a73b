"""provd uses the system's files, whichever Python it runs on."""

import ssl
import zoneinfo

import pytest

from provd.cli.main import main
from provd.system import time_zone
from provd.system.small_files import exists


def test_certificates_are_those_of_debian_unless_the_owner_names_others(monkeypatch, tmp_path):
    monkeypatch.setenv("SSL_CERT_FILE", "restored after the test")
    monkeypatch.delenv("SSL_CERT_FILE")
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path))
    main(["--version"])
    assert ssl.get_default_verify_paths()[:2] == ("/etc/ssl/certs/ca-certificates.crt", str(tmp_path))


def test_time_zones_are_those_of_debian():
    assert time_zone.zone_named("UTC")
    assert zoneinfo.TZPATH[0] == "/usr/share/zoneinfo"


def test_a_file_that_cannot_be_looked_up_is_not_absent(tmp_path):
    (tmp_path / "loop").symlink_to("loop")
    assert exists(tmp_path)
    assert not exists(tmp_path / "missing")
    with pytest.raises(OSError, match="symbolic links"):
        exists(tmp_path / "loop")
