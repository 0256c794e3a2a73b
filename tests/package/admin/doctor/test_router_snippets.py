"""Router settings: golden files for all routers, and tests with a real dnsmasq."""

import json
import os
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path

import pytest
from attrs import evolve

from package.baremetal.pxe.dhcp.probe_lab import PROVD, ROUTER, ask, needs_lan, open_lan
from provd.admin.doctor.router_snippets import BootServer, Snippet, matches, snippets
from provd.domain.baremetal.architectures import Architecture

GOLDEN = Path(__file__).parents[3] / "support/golden"

SERVER = BootServer(
    address=IPv4Address("192.168.1.10"),
    subnet=IPv4Network("192.168.1.0/24"),
    files={
        Architecture.BIOS: "undionly.kpxe",
        Architecture.X64: "snponly.efi",
        Architecture.ARM64: "ipxe-arm64.efi",
    },
    script_url="http://192.168.1.10:8080/ipxe/${mac:hexhyp}",
    loader_url="http://192.168.1.10:8080/loaders",
)
KEYS = [snippet.key for snippet in snippets(SERVER)]


def snippet_for(key: str, server: BootServer = SERVER) -> Snippet:
    return next(snippet for snippet in snippets(server) if snippet.key == key)


@pytest.mark.parametrize("key", KEYS)
def test_golden(key: str) -> None:
    """PROVD_GOLDEN=write updates the files."""
    snippet = snippet_for(key)
    file = GOLDEN / f"router-{key}.txt"
    whole = f"{snippet.router}: {snippet.where}\n\n{snippet.text}"
    if os.environ.get("PROVD_GOLDEN") == "write":
        file.write_text(whole)
    assert whole == file.read_text()


@pytest.mark.parametrize("key", KEYS)
def test_all_settings_have_the_server_and_the_boot_file(key: str) -> None:
    """The address of provd and the file for UEFI x64."""
    text = snippet_for(key).text
    assert "192.168.1.10" in text
    assert "snponly.efi" in text


def test_omits_missing_boot_files() -> None:
    """Without an ARM build and HTTP boot, neither is mentioned."""
    bare = evolve(SERVER, files={Architecture.X64: "ipxe.efi"}, loader_url="")
    assert [(match.tag, list(match.architectures), match.file) for match in matches(bare)] == [
        ("provd-x64", [7, 9], "ipxe.efi")
    ]
    for snippet in snippets(bare):
        assert "arm64" not in snippet.text.lower()
        assert "HTTPClient" not in snippet.text
        assert "undionly" not in snippet.text


def test_kea_settings_are_json_with_exclusive_classes() -> None:
    """Every class except that of iPXE excludes iPXE."""
    classes = json.loads("{" + snippet_for("kea").text + "}")["client-classes"]
    assert classes[0]["name"] == "provd-ipxe"
    assert all(kind["test"].startswith("not member('provd-ipxe') and ") for kind in classes[1:])


def test_escapes_dollar_signs_for_mikrotik() -> None:
    """RouterOS expands variables in double quotes."""
    assert "/ipxe/\\${mac:hexhyp}" in snippet_for("mikrotik").text


@needs_lan
def test_dnsmasq_selects_the_right_file(tmp_path: Path) -> None:
    """A real dnsmasq, for BIOS, UEFI, and UEFI HTTP boot."""
    with open_lan(tmp_path) as lan:
        router = lan.add(ROUTER)
        machine = lan.add(PROVD)
        lan.dnsmasq(router, "dhcp-range=10.77.0.100,10.77.0.200,1h", snippet_for("dnsmasq").text)
        seen = {offer["firmware"]: offer for offer in ask(machine, offers=3)}
    assert {name: offer["file"] for name, offer in seen.items()} == {
        "BIOS": "undionly.kpxe",
        "UEFI x64": "snponly.efi",
        "UEFI x64 by HTTP": "http://192.168.1.10:8080/loaders/snponly.efi",
    }
    assert {offer["next"] for offer in seen.values()} == {"192.168.1.10"}
    assert seen["UEFI x64 by HTTP"]["class"] == "HTTPClient"
    assert seen["UEFI x64"]["class"] in ("", "PXEClient")
