"""The table of downloadable boot files."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from provd.baremetal.pxe.grub.scripts import start_script
from provd.baremetal.pxe.ipxe.boot_files import BootFiles, ContentType
from provd.baremetal.pxe.ipxe.loaders import Loader, Loaders
from provd.baremetal.pxe.ipxe.scripts import autoexec_script
from provd.domain.baremetal.architectures import Architecture
from provd.domain.baremetal.machine_contacts import Hop

BASE = "http://192.0.2.5:8080"


def loader(name: str, architecture: Architecture | None, directory: Path = Path("/nowhere")) -> Loader:
    return Loader(name=name, path=directory / name, architecture=architecture, version=None, signed=False)


BUILDS = {
    "undionly.kpxe": Architecture.BIOS,
    "snponly.efi": Architecture.X64,
    "ipxe-arm64.efi": Architecture.ARM64,
    "arm64/snponly.efi": Architecture.ARM64,
}
NAMES = {*BUILDS, "undionly.kpxe.0", "autoexec.ipxe", "arm64/autoexec.ipxe"}


@pytest.fixture(scope="module")
def files(tmp_path_factory: pytest.TempPathFactory) -> BootFiles:
    """The content of each build is its name."""
    directory = tmp_path_factory.mktemp("builds")
    (directory / "arm64").mkdir()
    for name in BUILDS:
        (directory / name).write_text(name)
    by_name = {name: loader(name, architecture, directory) for name, architecture in BUILDS.items()}
    return BootFiles(Loaders(directory=directory, by_name=by_name, usual={}))


@pytest.mark.parametrize(
    ("name", "content", "content_type"),
    [
        ("undionly.kpxe", b"undionly.kpxe", ContentType.OTHER),
        ("undionly.kpxe.0", b"undionly.kpxe", ContentType.OTHER),
        ("snponly.efi", b"snponly.efi", ContentType.EFI),
        ("/snponly.efi", b"snponly.efi", ContentType.EFI),
        ("ipxe-arm64.efi", b"ipxe-arm64.efi", ContentType.EFI),
        ("arm64\\snponly.efi", b"arm64/snponly.efi", ContentType.EFI),
    ],
)
def test_finds_a_build_by_name(
    files: BootFiles, name: str, content: bytes, content_type: ContentType
) -> None:
    """Including the spellings of some boot ROMs, with the content type for HTTP boot."""
    file = files.find(name, base_url=BASE)
    assert file is not None
    assert file.content == content
    assert file.content_type == content_type
    assert file.hop == Hop.LOADER
    assert files.read(name, base_url=BASE) == content


@pytest.mark.parametrize("name", ["autoexec.ipxe", "/autoexec.ipxe", "arm64/autoexec.ipxe"])
def test_autoexec_has_the_base_url_of_the_client(files: BootFiles, name: str) -> None:
    """In the root and in every directory with a build."""
    for base in (BASE, "http://10.0.0.1"):
        file = files.find(name, base_url=base)
        assert file is not None
        assert file.content.decode() == autoexec_script(base)
        assert file.content_type == ContentType.SCRIPT
        assert file.hop == Hop.IPXE
        assert files.at(base).read(name) == file.content


def test_a_missing_build_is_not_found() -> None:
    """Its package was removed while provd runs."""
    build = loader("snponly.efi", Architecture.X64)
    files = BootFiles(Loaders(directory=Path(), by_name={build.name: build}, usual={}))
    assert files.find(build.name, base_url=BASE) is None


def test_grub_gets_its_configuration_only_over_http() -> None:
    """Any machine on the LAN can request it, whatever public_url is."""
    build = loader("snponly.efi", Architecture.X64)
    files = BootFiles(Loaders(directory=Path(), by_name={}, usual={Architecture.X64: build}))
    assert files.read("grub/grub.cfg", base_url=BASE) == start_script(BASE, "snponly.efi").encode()
    assert files.read("/grub/grub.cfg", base_url="https://provd.lan") is None


@given(st.text() | st.sampled_from(sorted(NAMES)).flatmap(lambda name: st.text(max_size=4).map(name.__add__)))
@pytest.mark.parametrize("prefix", ["", "../", "./", "//", "arm64/../", "%2e%2e/", "C:", "\\\\"])
def test_other_names_are_not_found(files: BootFiles, prefix: str, name: str) -> None:
    """For any other name."""
    asked = prefix + name
    if asked.replace("\\", "/").removeprefix("/") not in NAMES:
        assert files.find(asked, base_url=BASE) is None
