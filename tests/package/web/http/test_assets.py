"""The dashboard's static files: served from memory, with validators and compression."""

import gzip
from pathlib import Path

import pytest
from quart import Response
from quart_trio import QuartTrio

from provd.web.http import assets


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    folder = tmp_path / "static"
    folder.mkdir()
    (folder / "page.css").write_text("body { color: red; }\n" * 50)
    (folder / "tiny.js").write_text("1")
    (folder / "photo.png").write_bytes(b"\x89PNG" + bytes(500))
    (folder / "notes.txt").write_text("not for the browser")
    (folder / ".hidden.css").mkdir()
    (tmp_path / "secret.css").write_text("secret")
    return folder


async def get(folder: Path, path: str, **headers: str) -> Response:
    app = QuartTrio("test", static_folder=None)
    app.register_blueprint(assets.blueprint(folder))
    return await app.test_client().get(path, headers={k.replace("_", "-"): v for k, v in headers.items()})


async def test_serves_every_file_with_its_type() -> None:
    """Byte for byte. With nosniff, browsers rely on the type."""
    app = QuartTrio("test", static_folder=None)
    app.register_blueprint(assets.blueprint())
    files = [file for file in assets.static_folder().rglob("*") if file.is_file()]
    assert {file.name for file in files} >= {"base.css", "icon.svg", "hosts.js", "host.js", "operation.js"}
    for file in files:
        response = await app.test_client().get(f"/static/{file.relative_to(assets.static_folder())}")
        assert response.status_code == 200
        assert await response.get_data() == file.read_bytes()
        assert response.content_type == assets.CONTENT_TYPES[file.suffix]


async def test_an_unchanged_file_is_not_sent_again(folder: Path) -> None:
    """Browsers revalidate each time and get 304, separately for the compressed form."""
    first = await get(folder, "/static/page.css")
    assert first.headers["Cache-Control"] == "no-cache"
    again = await get(folder, "/static/page.css", If_None_Match=first.headers["ETag"])
    assert again.status_code == 304
    assert await again.get_data() == b""
    assert again.headers["ETag"] == first.headers["ETag"]
    packed = await get(
        folder, "/static/page.css", If_None_Match=first.headers["ETag"], Accept_Encoding="gzip"
    )
    assert packed.status_code == 200
    (folder / "page.css").write_text("body { color: blue; }\n")
    changed = await get(folder, "/static/page.css", If_None_Match=first.headers["ETag"])
    assert changed.status_code == 200


async def test_compresses_text(folder: Path) -> None:
    """If the client accepts gzip and it saves bytes."""
    whole = (folder / "page.css").read_bytes()
    packed = await get(folder, "/static/page.css", Accept_Encoding="br, gzip")
    assert packed.headers["Content-Encoding"] == "gzip"
    assert packed.headers["Vary"] == "Accept-Encoding"
    body = await packed.get_data(as_text=False)
    assert len(body) < len(whole)
    assert gzip.decompress(body) == whole
    for accepted in ("", "br", "gzip;q=0"):
        plain = await get(folder, "/static/page.css", Accept_Encoding=accepted)
        assert "Content-Encoding" not in plain.headers
        assert await plain.get_data() == whole
        assert plain.headers["ETag"] != packed.headers["ETag"]
    for name in ("tiny.js", "photo.png"):
        assert (
            "Content-Encoding" not in (await get(folder, f"/static/{name}", Accept_Encoding="gzip")).headers
        )


@pytest.mark.parametrize(
    "name",
    [
        "../secret.css",
        "..%2fsecret.css",
        "%2e%2e/secret.css",
        "..\\secret.css",
        "page.css%00.js",
        "page.css/",
        "./page.css/../page.css",
        "PAGE.CSS",
        "notes.txt",
        ".hidden.css",
        "",
    ],
)
async def test_other_names_are_not_found(folder: Path, name: str) -> None:
    """Whatever path they would lead to."""
    assert (await get(folder, f"/static/{name}")).status_code == 404


async def test_files_are_served_from_memory(folder: Path) -> None:
    """Even if the directory was deleted."""
    app = QuartTrio("test", static_folder=None)
    app.register_blueprint(assets.blueprint(folder))
    whole = (folder / "page.css").read_bytes()
    (folder / "page.css").unlink()
    response = await app.test_client().get("/static/page.css")
    assert await response.get_data() == whole


async def test_serves_the_default_icon() -> None:
    """Browsers request it automatically, and would log a 404."""
    app = QuartTrio("test", static_folder=None)
    app.register_blueprint(assets.blueprint())
    response = await app.test_client().get("/favicon.ico")
    assert response.status_code == 200
    assert response.content_type == assets.CONTENT_TYPES[".svg"]
