"""The iPXE builds in a directory: identification, selection and warnings."""

from datetime import date
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from package.baremetal.pxe.ipxe.loader_files import DEBIAN_13, NUMBERS, program
from provd.baremetal.pxe.ipxe.loaders import LARGEST_LOADER, IpxeVersion, identify, load_loaders
from provd.domain.baremetal.architectures import Architecture
from provd.domain.errors import ConfigError

DEBIAN_12 = "1.0.0+git-20190125.36a4c85-5.1"


def fill(directory: Path, *names: str, version: str = DEBIAN_13) -> Path:
    for name in names:
        path = directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        word = next((a for a in NUMBERS if a in name), Architecture.X64)
        path.write_bytes(program(word, version) if path.suffix == ".efi" else b"\x1f compressed")
    return directory


@pytest.mark.parametrize(
    ("text", "release", "committed", "merges"),
    [
        (DEBIAN_12, (1, 0), date(2019, 1, 25), False),
        ("1.21.1+git-20210531.d5f3bd9-1", (1, 21), date(2021, 5, 31), True),
        ("1.21.1+git-20220113.fbbdc3926-0ubuntu1", (1, 21), date(2022, 1, 13), True),
        (DEBIAN_13, (1, 21), date(2025, 5, 1), True),
        ("20240119.gitde8a0821-4.fc41", None, date(2024, 1, 19), True),
        ("2.0.0+dfsg-5", (2, 0), None, True),
        ("2.0.0+ (g1a2b3)", (2, 0), None, True),
        # The tag is of December 2020, and every build until March 2026 bears it.
        ("1.21.1", (1, 21), None, False),
        ("1.21.1+ (g20240119)", (1, 21), None, False),
        ("1.21.1+git20251399.x", (1, 21), None, False),
    ],
)
def test_the_version_decides_the_features(
    text: str,
    release: tuple[int, int] | None,
    committed: date | None,
    merges: bool,
) -> None:
    """By the date of the commit. Version 2 has all features; a version without a date counts as old."""
    version = IpxeVersion.of_user_agent(f"iPXE/{text}")
    assert version is not None
    assert version.text == text
    assert version.release == release
    assert version.committed == committed
    assert version.merges_initrds == merges


@pytest.mark.parametrize("header", [None, "", "iPXE", "iPXE/", "iPXE/new", "UefiHttpBoot/1.0", "curl/8.1.2"])
def test_others_have_no_version(header: str | None) -> None:
    """Only the User-Agent of iPXE has a version."""
    assert IpxeVersion.of_user_agent(header) is None


@given(st.text() | st.from_regex(r"[0-9]{0,4}\.[0-9]{0,4}.*git-?[0-9]{6,9}.*"))
def test_accepts_any_user_agent(text: str) -> None:
    """Without errors. The kept text fits into a log line."""
    version = IpxeVersion.of_user_agent(f"iPXE/{text}")
    if version is not None:
        assert len(version.text) <= 80
        assert version.text.isascii()
        assert version.text.isprintable()


@given(st.binary(max_size=300) | st.binary(max_size=200).map(lambda tail: b"MZ" + tail))
def test_accepts_files_with_any_content(content: bytes) -> None:
    """Without errors. An .efi file that is not a UEFI program is rejected."""
    assert identify("x.kpxe", Path("x.kpxe"), content) is not None
    loader = identify("x.efi", Path("x.efi"), content)
    assert loader is None or content.startswith(b"MZ")


@given(st.integers(0, 511), st.integers(0, 255))
def test_accepts_a_damaged_header(at: int, value: int) -> None:
    """Without errors, for any changed byte."""
    content = bytearray(program())
    content[at] = value
    identify("x.efi", Path("x.efi"), bytes(content))


def test_debian_13(tmp_path: Path) -> None:
    """Every architecture gets its build, preferably with the firmware's network driver, without warnings."""
    names = ["ipxe.efi", "ipxe-amd64.efi", "ipxe-arm64.efi", "ipxe-riscv64.efi", "ipxe-loong64.efi"]
    fill(tmp_path, *names, "snponly.efi", "undionly.kpxe", "ipxe.pxe", "ipxe.iso", "ipxe.lkrn")
    loaders = load_loaders(tmp_path, {})
    assert {kind: loader.name for kind, loader in loaders.usual.items()} == {
        Architecture.BIOS: "undionly.kpxe",
        Architecture.X64: "snponly.efi",
        Architecture.ARM64: "ipxe-arm64.efi",
        Architecture.RISCV64: "ipxe-riscv64.efi",
        Architecture.LOONG64: "ipxe-loong64.efi",
    }
    assert set(loaders.by_name) == {*names, "snponly.efi", "undionly.kpxe", "ipxe.pxe"}
    assert loaders.problems() == ()
    assert loaders.by_name["snponly.efi"].version == IpxeVersion.parse(DEBIAN_13)


@pytest.mark.parametrize(
    ("names", "expected"),
    [
        (["ipxe.efi", "ipxe-amd64.efi"], "ipxe.efi"),
        (["ipxe-snponly-x86_64.efi", "ipxe-x86_64.efi"], "ipxe-snponly-x86_64.efi"),
        (["x86_64/snponly.efi", "x86_64/ipxe.efi", "x86_64-sb/snponly.efi"], "x86_64/snponly.efi"),
        (["snponly.efi", "ipxe.efi", "shimx64.efi", "snponly-shim.efi"], "snponly-shim.efi"),
        (["arm64-efi/snponly.efi"], None),
        (["something-else.efi"], None),
    ],
)
def test_default_builds_for_x64(tmp_path: Path, names: list[str], expected: str | None) -> None:
    """For the file names of distributions and upstream. A shim comes first."""
    loader = load_loaders(fill(tmp_path, *names), {}).pick(Architecture.X64)
    assert (loader.name if loader is not None else None) == expected


def test_the_content_decides_the_architecture(tmp_path: Path) -> None:
    """Not the file name."""
    (tmp_path / "snponly.efi").write_bytes(program(Architecture.ARM64))
    loaders = load_loaders(tmp_path, {})
    assert set(loaders.usual) == {Architecture.ARM64}


def test_a_host_can_use_another_build(tmp_path: Path) -> None:
    """No fallback if it is missing; the default if it is for another architecture."""
    loaders = load_loaders(fill(tmp_path, "snponly.efi", "ipxe.efi", "undionly.kpxe"), {})
    for architecture, wanted, expected in (
        (Architecture.X64, None, "snponly.efi"),
        (Architecture.X64, "ipxe.efi", "ipxe.efi"),
        (Architecture.X64, "ipxe-debug.efi", None),
        (Architecture.BIOS, "ipxe.efi", "undionly.kpxe"),
        (Architecture.ARM64, None, None),
    ):
        loader = loaders.pick(architecture, wanted)
        assert (loader.name if loader is not None else None) == expected


def test_overrides(tmp_path: Path) -> None:
    """The configured file replaces the default."""
    fill(tmp_path, "snponly.efi", "ipxe.efi", "undionly.kpxe")
    (tmp_path / "own.bin").write_bytes(b"\x1f mine")
    wanted = {Architecture.X64: "ipxe.efi", Architecture.BIOS: "own.bin"}
    loaders = load_loaders(tmp_path, wanted)
    assert {kind: loader.name for kind, loader in loaders.usual.items()} == wanted


@pytest.mark.parametrize("name", ["missing.efi", "undionly.kpxe", "broken.efi", "folder.efi", "arm64.efi"])
def test_rejects_an_invalid_override(tmp_path: Path, name: str) -> None:
    """If the file is missing or for another architecture."""
    fill(tmp_path, "undionly.kpxe", "arm64.efi")
    (tmp_path / "broken.efi").write_text("no program")
    (tmp_path / "folder.efi").mkdir()
    with pytest.raises(ConfigError, match=rf"pxe\.loaders\.x64.*{name}"):
        load_loaders(tmp_path, {Architecture.X64: name})


def test_unpacked_builds_complete_only_the_default_directory(tmp_path, monkeypatch):
    for name in ("UNPACKED_IPXE", "INSTALLED_IPXE"):
        (tmp_path / name).mkdir()
        monkeypatch.setattr(f"provd.baremetal.pxe.ipxe.loaders.{name}", tmp_path / name)
    fill(tmp_path / "UNPACKED_IPXE", "undionly.kpxe")
    fill(tmp_path / "INSTALLED_IPXE", "snponly.efi")
    assert set(load_loaders(tmp_path / "INSTALLED_IPXE", {}).by_name) == {"undionly.kpxe", "snponly.efi"}
    assert not load_loaders(tmp_path / "other", {}).by_name


def test_rejects_a_file_as_loader_dir(tmp_path: Path) -> None:
    """pxe.loader_dir must be a directory."""
    (tmp_path / "ipxe.efi").write_bytes(program())
    with pytest.raises(ConfigError, match=r"pxe\.loader_dir"):
        load_loaders(tmp_path / "ipxe.efi", {})


def test_reports_missing_builds(tmp_path: Path) -> None:
    """With the name of the Debian package. provd starts without them."""
    loaders = load_loaders(tmp_path / "none", {Architecture.X64: "ipxe.efi"})
    assert not loaders.by_name
    (problem,) = loaders.problems()
    assert "BIOS and UEFI x64" in problem
    assert "provd setup" in problem


def test_warns_about_old_builds(tmp_path: Path) -> None:
    """Also about builds without a version. Only for UEFI, and only for builds in use."""
    fill(tmp_path, "snponly.efi", "ipxe.efi", "undionly.kpxe", version=DEBIAN_12)
    (old,) = load_loaders(tmp_path, {}).problems()
    assert old.startswith(f"snponly.efi is iPXE {DEBIAN_12} of 2019-01-25")
    (tmp_path / "snponly.efi").write_bytes(program(version="own build"))
    (nameless,) = load_loaders(tmp_path, {}).problems()
    assert "has no version" in nameless


def test_skips_unusable_files(tmp_path: Path) -> None:
    """Empty files, huge files, and files with a wrong suffix. Each is reported."""
    fill(tmp_path, "snponly.efi", "undionly.kpxe")
    (tmp_path / "empty.kpxe").touch()
    (tmp_path / "text.efi").write_text("no program")
    with (tmp_path / "huge.efi").open("wb") as huge:
        huge.truncate(LARGEST_LOADER + 1)
    loaders = load_loaders(tmp_path, {})
    assert set(loaders.by_name) == {"snponly.efi", "undionly.kpxe"}
    assert len(loaders.problems()) == 3
    for name in ("empty.kpxe", "text.efi", "huge.efi"):
        assert any(name in problem for problem in loaders.problems())


def test_detects_signatures(tmp_path: Path) -> None:
    """From the certificate table in the PE header."""
    (tmp_path / "ipxe.efi").write_bytes(program(signed=True))
    fill(tmp_path, "snponly.efi")
    loaders = load_loaders(tmp_path, {})
    assert {name: loader.signed for name, loader in loaders.by_name.items()} == {
        "ipxe.efi": True,
        "snponly.efi": False,
    }


@pytest.mark.full
def test_the_package_of_this_machine() -> None:
    """Identifies the installed Debian files: architecture, version, and defaults for BIOS and x64."""
    directory = Path("/usr/lib/ipxe")
    if not (directory / "snponly.efi").exists():
        pytest.skip("needs Debian's package ipxe")
    loaders = load_loaders(directory, {})
    assert loaders.usual[Architecture.BIOS].name == "undionly.kpxe"
    assert loaders.usual[Architecture.X64].name == "snponly.efi"
    for loader in loaders.by_name.values():
        assert (loader.version is not None) == (loader.path.suffix == ".efi")
        assert not loader.signed
