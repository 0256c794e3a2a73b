"""Validation and preparation of Proxmox VE ISOs."""

import io
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pycdlib
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from package.baremetal.images.iso_maker import INITRD, KERNEL, XORRISO, contents, make_hybrid_iso, make_iso
from provd.baremetal.images.iso import (
    MODE_FILE_SIZE,
    PLACEHOLDER,
    ProxmoxIso,
    inspect,
    mode_file_offset,
    patched,
)
from provd.baremetal.images.iso9660 import SECTOR, IsoVolume
from provd.domain.errors import BadImage


@pytest.fixture(scope="session")
def plain(tmp_path_factory: pytest.TempPathFactory) -> bytes:
    return make_iso(tmp_path_factory.mktemp("iso") / "a.iso").read_bytes()


def look(data: bytes) -> ProxmoxIso:
    return inspect(io.BytesIO(data))


def prepared(data: bytes, found: ProxmoxIso) -> bytes:
    return patched(0, data.ljust(found.prepared_size, b"\0"), found.patches)


def read(data: bytes, path: str) -> bytes:
    volume = IsoVolume(io.BytesIO(data))
    entry = volume.find(path)
    assert entry is not None, path
    return b"".join(volume.pieces(entry))


def read_elsewhere(data: bytes, path: str) -> bytes:
    """Read with pycdlib."""
    image = pycdlib.PyCdlib()
    content = io.BytesIO()
    image.open_fp(io.BytesIO(data))
    image.get_file_from_iso_fp(content, rr_path=path)
    image.close()
    return content.getvalue()


Maker = Callable[[Path], bytes]
MAKERS: dict[str, Maker] = {
    "pycdlib": lambda tmp: make_iso(tmp / "a.iso").read_bytes(),
    "pycdlib, Joliet": lambda tmp: make_iso(tmp / "a.iso", joliet=True).read_bytes(),
    "xorriso": lambda tmp: make_hybrid_iso(tmp / "a.iso", tmp / "tree").read_bytes(),
    "xorriso, Joliet": lambda tmp: make_hybrid_iso(tmp / "a.iso", tmp / "tree", joliet=True).read_bytes(),
}
needs_xorriso = pytest.mark.skipif(XORRISO is None, reason="xorriso is not installed")


@pytest.mark.parametrize(
    "maker", [pytest.param(name, marks=[needs_xorriso] if "xorriso" in name else []) for name in MAKERS]
)
def test_adds_one_file_and_changes_nothing_else(tmp_path: Path, maker: str) -> None:
    """Existing files keep their position and content. Other readers find the new file."""
    data = MAKERS[maker](tmp_path)
    found = look(data)
    after = prepared(data, found)
    assert found.name == "proxmox-ve_9.2-1"
    assert found.product == "pve"
    assert found.release == "9.2-1"
    assert found.mode_offset % SECTOR == 0
    assert after[found.mode_offset : found.mode_offset + MODE_FILE_SIZE] == PLACEHOLDER
    assert mode_file_offset(io.BytesIO(after)) == found.mode_offset
    assert read_elsewhere(after, "/auto-installer-mode.toml") == PLACEHOLDER
    old = IsoVolume(io.BytesIO(data))
    new = IsoVolume(io.BytesIO(after))
    for path, content in contents().items():
        before = old.find(path)
        now = new.find(path)
        assert before is not None
        assert now is not None
        assert now.offset == before.offset
        assert now.size == before.size
        if path != "/boot/eltorito.img":  # xorriso writes the boot information table into it
            assert read(after, path) == read_elsewhere(after, path) == content
    changed = sum(1 for a, b in zip(data, after, strict=False) if a != b)
    assert 0 < changed < 200, "the descriptor, two path tables and the way up from a few directories"


def test_updates_all_references_to_the_root_directory(plain: bytes) -> None:
    """Descriptor, path tables, "." and "..", and ".." in subdirectories; in both byte orders."""
    after = prepared(plain, look(plain))
    descriptor = after[16 * SECTOR : 17 * SECTOR]
    place = descriptor[158:166]
    root = int.from_bytes(place[:4], "little")
    assert root == int.from_bytes(place[4:], "big") == len(after) // SECTOR - 2
    assert int.from_bytes(descriptor[80:84], "little") == len(after) // SECTOR
    little = int.from_bytes(descriptor[140:144], "little")
    big = int.from_bytes(descriptor[148:152], "big")
    assert after[little * SECTOR + 2 :][:4] == place[:4]
    assert after[big * SECTOR + 2 :][:4] == place[4:]
    at = root * SECTOR
    for identifier in (b"\0", b"\1"):
        assert after[at + 2 : at + 10] == place
        assert after[at + 33 : at + 34] == identifier
        at += after[at]
    folder = IsoVolume(io.BytesIO(after)).find("/boot")
    assert folder is not None
    parent = folder.offset + after[folder.offset]
    assert after[parent + 2 : parent + 10] == place


def test_preparing_an_image_twice_replaces_the_mode_file(plain: bytes) -> None:
    """There is still only one mode file."""
    once = prepared(plain, look(plain))
    again = prepared(once, look(once))
    volume = IsoVolume(io.BytesIO(again))
    assert [e.name for e in volume._entries(volume._root)].count("auto-installer-mode.toml") == 1
    assert mode_file_offset(io.BytesIO(again)) == look(once).mode_offset


@needs_xorriso
@pytest.mark.parametrize("remainder", [0, 1])
def test_xorriso_opens_an_image_of_any_size(tmp_path: Path, remainder: int) -> None:
    """xorriso reads 32 sectors at a time and cannot read a directory at the end of the last ones."""

    def image(sectors: int) -> bytes:
        more = {"/padding": bytes(sectors * SECTOR)}
        data = make_iso(tmp_path / "a.iso", more=more).read_bytes()
        return prepared(data, look(data))

    missing = (remainder - len(image(1)) // SECTOR) % 32
    path = tmp_path / "prepared.iso"
    path.write_bytes(image(1 + missing))
    assert path.stat().st_size // SECTOR % 32 == remainder
    found = subprocess.run(
        [XORRISO, "-indev", path, "-find", "/auto-installer-mode.toml"], capture_output=True, text=True
    )
    assert found.stdout == "'/auto-installer-mode.toml'\n", found.stderr


def test_replaces_the_mode_file_of_the_proxmox_tool(tmp_path: Path) -> None:
    """An ISO prepared with `prepare-iso` gets its answer from provd."""
    foreign = {"/auto-installer-mode.toml": b'mode = "http"\n[http]\nurl = "http://elsewhere/"\n'}
    data = make_iso(tmp_path / "a.iso", more=foreign).read_bytes()
    assert read_elsewhere(prepared(data, look(data)), "/auto-installer-mode.toml") == PLACEHOLDER


@pytest.mark.parametrize("count", [15, 60])
def test_a_root_directory_of_several_sectors(tmp_path: Path, count: int) -> None:
    """Records do not cross sector boundaries. With 15 files, the new record moves others to the next."""
    more = {f"/{'x' * 40}{number:02}": b"%d" % number for number in range(count)}
    data = make_iso(tmp_path / "a.iso", more=more).read_bytes()
    after = prepared(data, look(data))
    assert read_elsewhere(after, "/auto-installer-mode.toml") == PLACEHOLDER
    for path, content in more.items():
        assert read(after, path) == read_elsewhere(after, path) == content


def test_kernel_and_initrd_are_found(plain: bytes) -> None:
    """At the offsets reported by `inspect`."""
    found = look(plain)
    for entry, content in ((found.kernel, KERNEL), (found.initrd, INITRD)):
        assert plain[entry.offset : entry.offset + entry.size] == content


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"product": "pbs", "release": "3.3"}, r"Proxmox Backup Server 3\.3-1 has no unattended"),
        (
            {"more": {"/.cd-info": b"PRODUCT='pom'"}},
            "contains pom. provd installs Proxmox VE, Proxmox Backup",
        ),
        ({"release": "8.1", "without": ["/auto-installer-capable"]}, "8.1-1 has no unattended installation"),
        ({"without": ["/.cd-info"]}, "not from Proxmox"),
        ({"without": ["/boot/initrd.img"]}, "no /boot/initrd.img"),
        ({"without": ["/boot/linux26"]}, "no /boot/linux26"),
        ({"more": {"/boot/initrd.img": b""}}, "/boot/initrd.img in the image is not bootable"),
        ({"release": "nine"}, "invalid Proxmox VE release"),
        ({"more": {"/.cd-info": b"x" * 5000}}, ".cd-info in the image is too large: 5000 bytes"),
        ({"more": {"/.cd-info": b"PRODUCT=\xff\x1b[2J"}}, r"\\x1b"),
    ],
)
def test_rejects_images_that_provd_cannot_install(
    tmp_path: Path, options: dict[str, object], words: str
) -> None:
    """The error names the reason and has no control characters."""
    path = make_iso(tmp_path / "a.iso", **options)  # type: ignore[arg-type]
    with pytest.raises(BadImage, match=words):
        look(path.read_bytes())


def test_reports_a_truncated_image(plain: bytes) -> None:
    """One missing sector is detected. The error has both sizes."""
    with pytest.raises(BadImage, match=f"truncated: {len(plain) - SECTOR} of {len(plain)} bytes"):
        look(plain[:-SECTOR])


def test_rejects_other_isos_and_other_files(tmp_path: Path) -> None:
    """Empty files, text, zeros, and ISOs not from Proxmox."""
    image = pycdlib.PyCdlib()
    image.new(rock_ridge="1.09")
    image.write(str(tmp_path / "other.iso"))
    with pytest.raises(BadImage, match="not from Proxmox"):
        look((tmp_path / "other.iso").read_bytes())
    image = pycdlib.PyCdlib()
    image.new()
    image.write(str(tmp_path / "bare.iso"))
    with pytest.raises(BadImage, match="no Rock Ridge"):
        look((tmp_path / "bare.iso").read_bytes())
    for data in (b"", b"text", bytes(100_000), b"<html>" * 20_000):
        with pytest.raises(BadImage, match="not an ISO image"):
            look(data)


def try_it(data: bytes) -> None:
    try:
        found = look(data)
    except BadImage:
        return
    after = prepared(data, found)
    assert len(after) == found.prepared_size < len(data) + 2 * 1024 * 1024
    try:
        mode_file_offset(io.BytesIO(after))
    except BadImage:
        return


@settings(max_examples=300)
@given(changes=st.lists(st.tuples(st.integers(0, 1 << 20), st.binary(min_size=1, max_size=8)), max_size=20))
def test_a_damaged_image_raises_only_bad_image(plain: bytes, changes: list[tuple[int, bytes]]) -> None:
    """For changed bytes in descriptors, directories, names or contents."""
    data = bytearray(plain)
    for at, junk in changes:
        # Most of the places that matter are near the beginning.
        where = 16 * SECTOR + at % (20 * SECTOR) if at % 4 else at % len(data)
        data[where : where + len(junk)] = junk
    try_it(bytes(data))


@settings(max_examples=100)
@given(length=st.integers(0, 1 << 20))
def test_rejects_an_image_truncated_anywhere(plain: bytes, length: int) -> None:
    """At any length."""
    if length < len(plain):
        with pytest.raises(BadImage):
            look(plain[:length])


@given(data=st.binary(max_size=3000), at=st.sampled_from([0, 16 * SECTOR, 16 * SECTOR + 1]))
def test_random_bytes_raise_only_bad_image(data: bytes, at: int) -> None:
    """At any offset, including the unused first sectors."""
    try_it(bytes(at) + data)


@pytest.mark.parametrize("size", [b"\xff" * 8, b"\0" * 8])
def test_rejects_huge_and_empty_sizes(plain: bytes, size: bytes) -> None:
    """In the volume size and root directory: rejected without allocating memory."""
    for at in (80, 158, 166):
        data = bytearray(plain)
        data[16 * SECTOR + at : 16 * SECTOR + at + 8] = size
        started = time.process_time()  # other processes do not matter
        try_it(bytes(data))
        assert time.process_time() - started < 2


def test_rejects_endless_names(plain: bytes) -> None:
    """A continuation area that refers to itself is rejected quickly."""
    data = bytearray(plain)
    root = int.from_bytes(data[16 * SECTOR + 158 : 16 * SECTOR + 162], "little")
    at = root * SECTOR + data[root * SECTOR]
    at += data[at]  # the third record: a file's
    use = at + 33 + data[at + 32] + (1 - data[at + 32] % 2)
    here = (root).to_bytes(4, "little") + bytes(4)
    offset = (use - root * SECTOR).to_bytes(4, "little") + bytes(4)
    data[use : use + 28] = b"CE\x1c\x01" + here + offset + (28).to_bytes(4, "little") + bytes(4)
    with pytest.raises(BadImage, match="endless file names"):
        look(bytes(data))
