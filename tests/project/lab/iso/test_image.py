"""A real provd downloads or imports the ISO of a trial, with its own checks."""

from functools import partial
from hashlib import sha256
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest

from deploy.lab import iso_mirror
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.image import import_iso
from deploy.lab.vm_lab.iso.options import Options, Release, Url
from deploy.lab.vm_lab.iso.timeline import Timeline

pytestmark = pytest.mark.full

OLDER = "proxmox-ve_9.1-1"


@pytest.fixture
def mirror(tmp_path):
    """The URL of a mirror, whose files are in `tmp_path`."""
    for name, content in iso_mirror.files().items():
        (tmp_path / name).write_bytes(content)
    with ThreadingHTTPServer(
        ("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)
    ) as server:
        thread = Thread(target=server.serve_forever)
        thread.start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()
        thread.join()


async def imported(directory, **options):
    (directory / "state").mkdir(mode=0o700, exist_ok=True)
    return (await import_iso(Options(**options), directory, "provd_" + "t" * 43, Timeline())).name


async def test_a_release_is_its_newest_iso(tmp_path, mirror):
    assert await imported(tmp_path, source=Release("9"), mirror=mirror) == "proxmox-ve_9.2-1"


async def test_a_url_without_a_published_checksum_works_with_the_option_that_is_named(tmp_path, mirror):
    checksum = sha256((tmp_path / f"{OLDER}.iso").read_bytes()).hexdigest()
    (tmp_path / f"{OLDER}.iso").rename(tmp_path / "own.iso")
    with pytest.raises(Failed, match="add --sha256 HEX"):
        await imported(tmp_path, source=Url(f"{mirror}/own.iso"))
    assert await imported(tmp_path, source=Url(f"{mirror}/own.iso"), sha256=checksum) == OLDER


async def test_a_damaged_download_fails_by_the_checksum_beside_it(tmp_path, mirror):
    iso = tmp_path / f"{OLDER}.iso"
    iso.write_bytes(iso.read_bytes().replace(b"an initrd", b"no initrd"))
    with pytest.raises(Failed, match=r"checksum|SHA-256"):
        await imported(tmp_path, source=Url(f"{mirror}/{iso.name}"))


async def test_a_file_that_is_cut_off_fails(tmp_path):
    iso = tmp_path / "cut.iso"
    iso.write_bytes(iso_mirror.files()[f"{OLDER}.iso"][:-8192])
    with pytest.raises(Failed, match=r"truncated|incomplete"):
        await imported(tmp_path, source=iso)
