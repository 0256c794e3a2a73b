"""Compression of pages and longer documents for signed-in users."""

import gzip
from pathlib import Path

import pytest
import trio

from package.web.page_lab import config_in, get, host_in
from provd.config.provisioning import load_config
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.web.app import create_app
from provd.web.http.compression import SMALLEST
from provd.wiring import open_parts

PACKED = {"Accept-Encoding": "gzip, deflate, br"}


async def many_hosts(parts: Parts) -> None:
    for number in range(1, 31):
        await host_in(parts, State.INSTALLING, f"pve{number}", number)


@pytest.mark.parametrize("path", ["/", "/hosts/1", "/ops/1", "/doctor", "/api/hosts", "/api/activity"])
async def test_compresses_pages_and_documents(parts: Parts, path: str) -> None:
    """If the client accepts gzip. The response has Vary and Content-Length."""
    await many_hosts(parts)
    packed = await get(parts, path, **PACKED)
    body = await packed.get_data(as_text=False)
    assert packed.status_code == 200
    assert packed.headers["Content-Encoding"] == "gzip"
    assert packed.headers["Content-Length"] == str(len(body))
    whole = gzip.decompress(body)
    assert len(body) < len(whole) / 2
    for accepted in ("", "br", "gzip;q=0"):
        plain = await get(parts, path, **{"Accept-Encoding": accepted})
        assert "Content-Encoding" not in plain.headers
        # Each page says when it was drawn.
        assert abs(len(await plain.get_data(as_text=False)) - len(whole)) < 200
        assert "Accept-Encoding" in plain.headers["Vary"]
    assert "Accept-Encoding" in packed.headers["Vary"]


async def test_does_not_compress_small_responses(parts: Parts) -> None:
    """Such as errors."""
    await host_in(parts, State.INSTALLING)
    for path in ("/api/operations/1", "/api/hosts/99"):
        response = await get(parts, path, **PACKED)
        assert "Content-Encoding" not in response.headers
        assert len(await response.get_data(as_text=False)) <= SMALLEST


async def test_does_not_compress_errors(parts: Parts) -> None:
    """Not even long error pages."""
    response = await get(parts, "/hosts/99", **PACKED)
    assert response.status_code == 404
    assert "Content-Encoding" not in response.headers
    assert "Not found" in await response.get_data(as_text=True)


async def test_does_not_compress_without_sign_in(tmp_path: Path) -> None:
    """The sign-in page contains a secret token and text from the URL."""
    config = load_config(config_in(tmp_path, auth="on"), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        host = await host_in(parts, State.PXE_READY)
        for path in (f"/sign-in?token={'x' * 2 * SMALLEST}", f"/ipxe/{host.mac}", "/healthz"):
            response = await get(parts, path, **PACKED)
            assert response.status_code == 200, path
            assert "Content-Encoding" not in response.headers
            assert "Vary" not in response.headers


async def test_does_not_compress_the_event_stream(parts: Parts) -> None:
    """Compression would delay its frames."""
    with trio.CancelScope() as scope:
        async with create_app(parts).test_client().request("/events", headers=PACKED) as connection:
            await connection.send_complete()
            assert b"retry" in await connection.receive()
            assert "Content-Encoding" not in connection.headers
            # Left normally, quart-trio's test connection waits for ever.
            scope.cancel()


async def test_head_has_the_headers_of_get(parts: Parts) -> None:
    """Without a body."""
    await many_hosts(parts)
    response = await create_app(parts).test_client().head("/", headers=PACKED)
    assert response.status_code == 200
    assert response.headers["Content-Encoding"] == "gzip"
