"""auto-installer-mode.toml: the keys for each release, and a fixed size."""

import tomllib

import pytest
from hypothesis import given
from hypothesis import strategies as st

from provd.baremetal.images.installer_files import MODE_FILE_SIZE as SERVED_SIZE
from provd.baremetal.images.installer_mode import MODE_FILE_SIZE, build_mode_file, version_of
from provd.baremetal.installer.memory import fits, memory_needed
from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret

URL = "http://192.0.2.5:8080/api/boot/answer"
FINGERPRINT = ":".join(["AB"] * 32)
TOKEN = Secret("lab:s3cret")


def parsed(content: bytes) -> dict[str, object]:
    assert len(content) == MODE_FILE_SIZE
    return tomllib.loads(content.decode())


def test_the_file_has_the_expected_size() -> None:
    """The size of the placeholder in the ISO."""
    assert MODE_FILE_SIZE == SERVED_SIZE == 2048


@pytest.mark.parametrize("release", ["9.2-1", "9.3-1", "10.0-1"])
def test_the_newest_installers_get_all_keys(release: str) -> None:
    """The same names as Proxmox' tool. `vlan_id` is optional, and older installers reject it."""
    assert parsed(build_mode_file(release, URL, fingerprint=FINGERPRINT, token=TOKEN)) == {
        "mode": "http",
        "partition_label": "proxmox-ais",
        "http": {"url": URL, "cert_fingerprint": FINGERPRINT, "token": "lab:s3cret"},
    }


@pytest.mark.parametrize("release", ["9.1-1", "9.0-1", "8.4-1", "8.3-1"])
def test_no_token_before_9_2(release: str) -> None:
    """Older installers reject the key."""
    assert parsed(build_mode_file(release, URL, token=TOKEN)) == {
        "mode": "http",
        "partition_label": "proxmox-ais",
        "http": {"url": URL},
    }


def test_no_label_for_8_2() -> None:
    """The installer of PVE 8.2 aborts on unknown keys."""
    assert parsed(build_mode_file("8.2-1", URL)) == {"mode": "http", "http": {"url": URL}}


@pytest.mark.parametrize(
    ("url", "more"),
    [
        ("ftp://192.0.2.5/", {}),
        ("http://192.0.2.5/a b", {}),
        ('http://192.0.2.5/"\n[x]', {}),
        ("http://münchen/", {}),
        ("", {}),
        ("http://192.0.2.5/" + "x" * 2048, {}),
        (URL, {"fingerprint": "AB:CD"}),
        (URL, {"token": Secret("no colon")}),
        (URL, {"token": Secret("a:b\nc")}),
    ],
)
def test_rejects_invalid_values(url: str, more: dict[str, object]) -> None:
    """The error does not contain the secret."""
    with pytest.raises(Invalid) as caught:
        build_mode_file("9.2-1", url, **more)  # type: ignore[arg-type]
    assert "no colon" not in str(caught.value)


@given(path=st.text(st.characters(min_codepoint=33, max_codepoint=126), max_size=2200))
def test_writes_any_valid_url_unchanged(path: str) -> None:
    """A URL is written exactly, or rejected."""
    try:
        content = build_mode_file("9.2-1", f"http://h/{path}")
    except Invalid:
        assert len(path) > 1000
        return
    assert parsed(content)["http"] == {"url": f"http://h/{path}"}


@pytest.mark.parametrize("release", ["", "9", "nine", "9.", "9.1000", "²9.1"])
def test_rejects_invalid_releases(release: str) -> None:
    """With `Invalid`."""
    with pytest.raises(Invalid):
        version_of(release)


def test_releases_compare_as_numbers() -> None:
    """9.10 is after 9.2."""
    assert version_of("9.10-1") > version_of("9.2-1") > version_of("8.4-1")


def test_memory_by_release() -> None:
    """8 GiB for PVE 9, minus memory reserved by the firmware. An unknown size is accepted."""
    assert memory_needed("9.2-1") == memory_needed("10.0-1") == 8192
    assert memory_needed("8.4-1") == memory_needed("8.1-1") == 6144
    assert fits("9.2-1", 7680)
    assert fits("9.2-1", None)
    assert not fits("9.2-1", 7168)
    assert fits("8.4-1", 7168)
    assert not fits("8.4-1", 4096)
