"""Errors of provd, of a proxy in front of it, and of the connection."""

import socket
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor

import pytest

from provd.cli.client import Client
from provd.cli.errors import Failed, Unreachable
from support.timeouts import TIMEOUT

Answering = Callable[[bytes], tuple[Client, Future[bytes]]]

MISDIRECTED = "421 Misdirected Request\n\nprovd does not accept this host name.\n"


@pytest.fixture
def answering() -> Iterator[Answering]:
    """A client whose server answers once with these bytes, and the start of the request that it gets."""
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool:
        listener.settimeout(TIMEOUT)

        def answer(response: bytes) -> bytes:
            with listener.accept()[0] as connection:
                request = connection.recv(4096)
                connection.sendall(response)
            return request

        url = f"http://127.0.0.1:{listener.getsockname()[1]}/behind/"
        yield lambda response: (Client.at(url, "", ""), pool.submit(answer, response))


def response(status: int, kind: str, body: str) -> bytes:
    return (
        f"HTTP/1.1 {status} -\r\nContent-Type: {kind}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
    )


@pytest.mark.parametrize(
    ("sent", "error", "message"),
    [
        (response(502, "application/json", '{"detail": "the cluster is away"}'), Failed, "The cluster is"),
        (response(502, "text/html", "<h1>Bad</h1>"), Unreachable, "the proxy in front of it answered 502"),
        (response(421, "text/plain", MISDIRECTED), Failed, "provd does not accept this host name."),
        (response(404, "text/html", "<h1>Not Found</h1>"), Failed, "provd answered 404"),
        (b"", Unreachable, "does not respond"),
        (b"SSH-2.0-OpenSSH\r\n", Unreachable, "does not respond"),
    ],
)
def test_errors_that_are_no_problem_documents(
    answering: Answering, sent: bytes, error: type[Failed], message: str
) -> None:
    """While provd restarts behind a proxy, commands wait for it."""
    with pytest.raises(error, match=message):
        answering(sent)[0].get("/api/status")


@pytest.mark.parametrize(
    "rest", [b"Content-Length: 9\r\n\r\nhalf", b"Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n"]
)
def test_half_a_download_is_an_error(answering: Answering, rest: bytes) -> None:
    client, _ = answering(b"HTTP/1.1 200 OK\r\n" + rest)
    with pytest.raises(Unreachable), client.stream("/api/backup") as got:
        list(got.iter_bytes())


def test_an_error_of_the_reader_is_not_one_of_the_connection(answering: Answering) -> None:
    client, _ = answering(response(200, "text/plain", "all"))
    with pytest.raises(OSError, match="disk is full"), client.stream("/api/backup"):
        raise OSError("the disk is full")


def test_shows_why_a_large_upload_was_refused_early(answering: Answering) -> None:
    client, _ = answering(response(413, "text/plain", "too large"))
    with pytest.raises(Failed, match="Too large"):
        client.append("/api/images/uploads/1", 0, bytes(32 << 20), returns=dict)


def test_an_error_keeps_the_spelling_of_a_host(answering: Answering) -> None:
    client, request = answering(
        response(200, "application/json", '{"hosts": [{"hostname": "atlas"}], "next": null}')
    )
    client.hosts()
    request.result()
    answering(response(409, "application/problem+json", '{"detail": "atlas is busy"}'))
    with pytest.raises(Failed, match=r"^atlas is busy"):
        client.get("/api/status")


def test_quotes_names_and_keeps_the_path_of_a_proxy(answering: Answering) -> None:
    client, request = answering(response(200, "application/json", "{}"))
    client.get("/api/images/a ü#", path="/a&b c", source=None)
    assert request.result().startswith(b"GET /behind/api/images/a%20%C3%BC%23?path=%2Fa%26b+c HTTP/1.1\r\n")


@pytest.mark.parametrize("url", ["127.0.0.1:8080", "http://127.0.0.1:port", "https://"])
def test_a_wrong_address_gets_a_message(url: str) -> None:
    with pytest.raises(Unreachable):
        Client.at(url, "", "").get("/api/status")
