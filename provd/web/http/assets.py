"""The dashboard's CSS, JavaScript and icon, read once at the start and served from memory.

Requests select an entry of a dictionary. They never become a path, so path traversal is impossible.
"""

import gzip
from collections.abc import Mapping
from functools import cache, cached_property
from hashlib import blake2b
from pathlib import Path

from attrs import frozen
from quart import Blueprint, Response, abort, request

import provd
from provd.domain.errors import ConfigError

CONTENT_TYPES: Mapping[str, str] = {
    ".css": "text/css; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".svg": "image/svg+xml; charset=utf-8",
    ".png": "image/png",
    ".woff2": "font/woff2",
}
"""The served file types. Other files in the directory are not public."""

TEXT = ("text/", "image/svg")
"""The types that are worth compressing."""


@frozen(kw_only=True)
class Asset:
    """A static file in memory."""

    body: bytes
    content_type: str

    @cached_property
    def etag(self) -> str:
        return blake2b(self.body, digest_size=12).hexdigest()

    @cached_property
    def gzipped(self) -> bytes | None:
        """The body compressed with gzip. None if it is not text, or if compression saves nothing."""
        if not self.content_type.startswith(TEXT):
            return None
        # No timestamp in the header, so that the bytes are the same after every restart.
        gzipped = gzip.compress(self.body, mtime=0)
        return gzipped if len(gzipped) < len(self.body) else None


def static_folder() -> Path:
    """Return the folder of the dashboard's static files. Raises `ConfigError` if it is missing.

    It is in the package if provd is installed from a wheel, and beside it in a checkout.
    """
    package = Path(provd.__file__).parent
    # In this order, because `static` beside an installed package could belong to another one.
    for folder in (package / "static", package.parent / "static"):
        if folder.is_dir():
            return folder
    raise ConfigError(f"the dashboard's files are missing: {package / 'static'}; install provd again")


def read_assets(folder: Path) -> Mapping[str, Asset]:
    """Read all files of a served type below `folder`, and return them by their relative path."""
    return {
        file.relative_to(folder).as_posix(): Asset(
            body=file.read_bytes(), content_type=CONTENT_TYPES[file.suffix]
        )
        for file in sorted(folder.rglob("*"))
        if file.suffix in CONTENT_TYPES and file.is_file()
    }


@cache
def dashboard_assets() -> Mapping[str, Asset]:
    """Return the dashboard's static files by path. They are read once, at the first call."""
    return read_assets(static_folder())


@cache
def version() -> str:
    """Return a digest of all static files, so that pages of different versions do not share a worker."""
    digest = blake2b(digest_size=8)
    for name, asset in dashboard_assets().items():
        digest.update(f"{name} {asset.etag}\n".encode())
    return digest.hexdigest()


def blueprint(folder: Path | None = None) -> Blueprint:
    """Return the routes that serve `/static/…` and the favicon from `folder`, or from provd's own files."""
    assets = Blueprint("assets", __name__)
    known = read_assets(folder) if folder else dashboard_assets()

    @assets.get("/static/<path:name>")
    async def show(name: str) -> Response:
        asset = known.get(name)
        if asset is None:
            abort(404)
        use_gzip = asset.gzipped is not None and request.accept_encodings.quality("gzip") > 0
        # The compressed form needs its own strong validator (RFC 9110 §8.8.1).
        etag = f"{asset.etag}-gzip" if use_gzip else asset.etag
        if etag in request.if_none_match:
            # An explicit body, because otherwise Quart needs the loop of asyncio.
            response = Response(b"", status=304)
        else:
            response = Response(asset.gzipped if use_gzip else asset.body, content_type=asset.content_type)
            if use_gzip:
                response.content_encoding = "gzip"
        response.set_etag(etag)
        response.vary.add("Accept-Encoding")
        # Revalidated at each load, so that a page never mixes modules of two versions.
        response.cache_control.no_cache = True
        return response

    @assets.get("/favicon.ico")
    async def icon() -> Response:
        """Browsers request it for pages without an icon."""
        return await show("icon.svg")

    return assets
