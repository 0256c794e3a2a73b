"""The HTTP client: certificate fingerprints are checked before sending, and errors have short messages."""

import datetime
import gc
import hashlib
import socket
import ssl
from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path

import pytest
import trio
from attrs import frozen
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID
from hypothesis import given
from hypothesis import strategies as st

from package.system.http.canned_server import serving
from provd.system.http.certificate import server_context
from provd.system.http.http_client import (
    CertificateMismatch,
    HTTPError,
    describe_failure,
    find_mismatch,
    open_client,
)
from support.own_authority import signed_by_an_owner
from support.timeouts import TIMEOUT

Handler = Callable[[trio.abc.Stream], Awaitable[None]]
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"


@frozen
class Certificate:
    pem: Path
    der: bytes

    @property
    def digits(self) -> str:
        return hashlib.sha256(self.der).hexdigest()

    @property
    def fingerprint(self) -> str:
        return ":".join(f"{byte:02X}" for byte in hashlib.sha256(self.der).digest())

    def context(self) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.pem)
        return context


@pytest.fixture(scope="module")
def certificate(tmp_path_factory: pytest.TempPathFactory) -> Certificate:
    """Self-signed, for another name, and expired. A pinned fingerprint ignores all of this."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "somewhere.else")])
    day = datetime.timedelta(days=1)
    yesterday = datetime.datetime.now(datetime.UTC) - day
    made = (
        x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number())
        .not_valid_before(yesterday - day)
        .not_valid_after(yesterday)
        .sign(key, hashes.SHA256())
    )
    path = tmp_path_factory.mktemp("tls") / "server.pem"
    pem = serialization.Encoding.PEM
    no_password = serialization.NoEncryption()
    path.write_bytes(
        key.private_bytes(pem, serialization.PrivateFormat.PKCS8, no_password) + made.public_bytes(pem)
    )
    return Certificate(path, made.public_bytes(serialization.Encoding.DER))


async def failure(url: str, fingerprint: str | None = None) -> HTTPError:
    """The error of a request that must fail."""
    with trio.fail_after(TIMEOUT), pytest.raises(HTTPError) as caught:
        async with open_client(fingerprint=fingerprint) as client:
            await client.get(url, headers={"Authorization": "Bearer secret"})
    return caught.value


@pytest.mark.parametrize("write", [str.upper, str.lower, lambda text: text.replace(":", "")])
async def test_the_pinned_certificate_is_enough(
    certificate: Certificate, write: Callable[[str], str]
) -> None:
    """A fingerprint in any spelling replaces the checks of CA, name and dates."""
    pinned = open_client(fingerprint=write(certificate.fingerprint))
    async with serving(OK, certificate.context()) as server, pinned as client:
        assert (await client.get(f"https://127.0.0.1:{server.port}/")).text == "ok"


@pytest.mark.parametrize("pin", ["00" * 32, "", "AA", "zz" * 32, "ü" * 64])
async def test_sends_nothing_to_a_server_with_another_certificate(certificate: Certificate, pin: str) -> None:
    """The TLS handshake fails, and the error has both fingerprints."""
    async with serving(OK, certificate.context()) as server:
        error = await failure(f"https://127.0.0.1:{server.port}/", fingerprint=pin)
    assert server.received == b""
    mismatch = find_mismatch(error)
    assert isinstance(mismatch, CertificateMismatch)
    assert mismatch.actual == certificate.fingerprint
    described = describe_failure(error)
    assert f"fingerprint {mismatch.actual}, expected was {mismatch.expected}" in described


async def test_uses_certificate_authorities_without_a_fingerprint(certificate: Certificate) -> None:
    """A self-signed certificate is rejected."""
    async with serving(OK, certificate.context()) as server:
        error = await failure(f"https://127.0.0.1:{server.port}/")
    assert server.received == b""
    assert "certificate is not trusted" in describe_failure(error)
    assert find_mismatch(error) is None


async def test_trusts_the_authorities_of_the_system(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Which an operator can extend, see update-ca-certificates(8)."""
    authority, path = signed_by_an_owner(tmp_path)
    monkeypatch.setenv("SSL_CERT_FILE", str(authority))
    async with serving(OK, server_context(path)) as server, open_client() as client:
        assert (await client.get(f"https://127.0.0.1:{server.port}/")).text == "ok"


async def test_does_not_follow_redirects() -> None:
    """Credentials are never sent to the target of a redirect."""
    answer = b"HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: 0\r\n\r\n"
    async with serving(answer) as server, open_client() as client:
        assert (await client.get(f"http://127.0.0.1:{server.port}/")).status_code == 302


async def test_ignores_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    """Such as a configured proxy."""
    for name in ("http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"):
        monkeypatch.setenv(name, "http://127.0.0.1:1")
    async with serving(OK) as server, open_client() as client:
        assert (await client.get(f"http://127.0.0.1:{server.port}/")).text == "ok"


@pytest.mark.parametrize("scheme", ["http", "https"])
async def test_reports_a_refused_connection(scheme: str) -> None:
    """With a short message."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    assert describe_failure(await failure(f"{scheme}://127.0.0.1:{port}/", "00")) == "Connection refused"


@pytest.mark.parametrize(
    ("answer", "phrase"),
    [
        (b"", "Server disconnected without sending a response."),
        (b"nonsense\r\n\r\n", "illegal status line"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nok", "peer closed connection"),
    ],
)
async def test_rejects_invalid_responses(answer: bytes, phrase: str) -> None:
    """With an `HTTPError` whose message does not quote the request."""
    async with serving(answer) as server:
        described = describe_failure(await failure(f"http://127.0.0.1:{server.port}/"))
    assert phrase in described
    assert "secret" not in described


async def test_plain_http_on_a_tls_port() -> None:
    """Raises an `HTTPError` with a reason."""
    async with serving(b"HTTP/1.1 400 Bad Request\r\n\r\n") as server:
        server.received.extend(b"\r\n\r\n")  # it need not wait for a request
        error = await failure(f"https://127.0.0.1:{server.port}/", "00")
    assert describe_failure(error) == "TLS failed: wrong version number"


@given(st.lists(st.text(max_size=30), min_size=1, max_size=4), st.booleans())
def test_nested_errors_become_one_line(texts: list[str], explicit: bool) -> None:
    """With a limited length, for any chain of causes."""
    error: Exception = OSError(texts[0])
    for text in texts[1:]:
        outer = ValueError(text)
        outer.__cause__ = error if explicit else ExceptionGroup("all attempts failed", [error])
        error = outer
    described = describe_failure(error)
    assert 0 < len(described) <= 300
    assert len(described.splitlines()) == 1


def test_handles_errors_that_cause_each_other() -> None:
    """Each one is used once."""
    one = ValueError("one")
    other = ValueError("other")
    one.__cause__ = other
    other.__cause__ = one
    assert describe_failure(one) == "other"


async def test_a_cancelled_handshake_leaves_no_connection() -> None:
    """The socket is closed at once, not by the garbage collector."""
    silent: list[trio.SocketStream] = []

    async def say_nothing(stream: trio.SocketStream) -> None:
        silent.append(stream)
        await trio.sleep_forever()

    gc.disable()
    try:
        async with trio.open_nursery() as nursery:
            [listener] = await nursery.start(partial(trio.serve_tcp, say_nothing, 0, host="127.0.0.1"))
            port = listener.socket.getsockname()[1]
            async with open_client(fingerprint="AB" * 32) as client:
                async with trio.open_nursery() as asking:
                    asking.start_soon(client.get, f"https://127.0.0.1:{port}/")
                    while not silent:
                        await trio.sleep(0.01)
                    hello = await silent[0].receive_some()
                    asking.cancel_scope.cancel()
                assert hello
                with trio.fail_after(TIMEOUT):
                    assert await silent[0].receive_some() == b""
            nursery.cancel_scope.cancel()
    finally:
        gc.enable()


async def test_a_request_that_is_cancelled_while_it_sends_leaves_no_connection() -> None:
    """The body is larger than the buffers of both sockets, so the client still sends when it is cancelled."""
    body = bytes(64 << 20)
    [listener] = await trio.open_tcp_listeners(0, host="127.0.0.1")
    url = f"http://127.0.0.1:{listener.socket.getsockname()[1]}/"
    with trio.fail_after(TIMEOUT):
        async with listener, open_client() as client, trio.open_nursery() as asking:
            asking.start_soon(partial(client.post, url, content=body))
            server = await listener.accept()
            async for received in server:
                if received.endswith(b"\0"):
                    break
            asking.cancel_scope.cancel()
        async with server:
            rest = sum([len(chunk) async for chunk in server])
    assert rest + received.count(0) < len(body)
