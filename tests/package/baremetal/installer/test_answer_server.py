"""Whether the installer requests its answer file over HTTPS."""

from pathlib import Path

import pytest
from attrs import evolve

from provd.baremetal.installer.answer_server import AnswerServer, answer_server
from provd.system import own_machine
from support.example_config import example_config


@pytest.mark.parametrize(
    ("public_url", "listen", "url"),
    [
        ("http://127.0.0.1:8080", "0.0.0.0:8080", "https://127.0.0.1:8080"),
        ("http://127.0.0.1", "0.0.0.0:80", "https://127.0.0.1"),
        ("http://127.0.0.1:80", "127.0.0.1:8080", ""),  # something forwards the port
        ("http://192.0.2.1:8080", "0.0.0.0:8080", ""),  # the address of another machine
        ("http://provd.example.org:8080", "0.0.0.0:8080", ""),
        ("http://[::1]:8080", "[::]:8080", ""),
        ("https://127.0.0.1:8080", "0.0.0.0:8080", ""),  # a proxy with a certificate of its own
    ],
)
def test_https_is_used_if_provd_certainly_receives_the_requests(
    tmp_path: Path, public_url: str, listen: str, url: str
) -> None:
    config = example_config(tmp_path)
    config = evolve(config, server=evolve(config.server, public_url=public_url, listen=listen))
    assert answer_server(config) == AnswerServer(public_url), "without a certificate"
    config = evolve(config, certificate_fingerprint="AB")
    assert answer_server(config) == (AnswerServer(url, "AB") if url else AnswerServer(public_url))


def test_https_is_used_as_soon_as_the_address_exists(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """As after a power failure, if the network starts later than provd."""
    config = example_config(tmp_path)
    server = evolve(config.server, public_url="http://192.0.2.1:8080", listen="0.0.0.0:8080")
    config = evolve(config, server=server, certificate_fingerprint="AB")
    assert answer_server(config).fingerprint == ""
    monkeypatch.setattr(own_machine, "is_own", lambda address: str(address) == "192.0.2.1")
    assert answer_server(config) == AnswerServer("https://192.0.2.1:8080", "AB")


def test_an_ipv6_address_gets_no_https_although_provd_serves_it(tmp_path: Path) -> None:
    config = example_config(tmp_path)
    config = evolve(config, server=evolve(config.server, public_url="http://[fd00::5]:8080"))
    config = evolve(config, certificate_fingerprint="AB", direct_https_url="https://[fd00::5]:8080")
    assert answer_server(config) == AnswerServer("http://[fd00::5]:8080")
