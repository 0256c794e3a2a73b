"""The GRUB scripts. tests/components/firmware runs them in a machine with Secure Boot."""

from pathlib import Path

import pytest

from provd.baremetal.pxe.grub.scripts import grub_path, installer_script, live_script, start_script
from provd.domain.errors import Invalid

GOLDEN = Path(__file__).parents[4] / "support/golden"
BASE = "http://192.0.2.5:8080"


@pytest.mark.parametrize(
    ("name", "script"),
    [
        ("start.grub", start_script(BASE, "snponly.efi")),
        ("installer.grub", installer_script(hostname="nuc1", base_url=f"{BASE}/1-secret", live=False)),
        ("live.grub", live_script(hostname="nuc1", base_url=f"{BASE}/1-secret", arguments=["nomodeset"])),
    ],
)
def test_golden(name: str, script: str) -> None:
    """The scripts match the golden files exactly."""
    assert script == (GOLDEN / name).read_text()


@pytest.mark.parametrize(
    "url",
    [
        "https://provd.lan",
        "http://provd.lan/a b",
        "http://provd.lan/$x",
        "http://[fd00::1]/",
        "http://a)/x;",
        "",
    ],
)
def test_refuses_other_urls(url: str) -> None:
    """GRUB has no HTTPS, and a value must not add a command."""
    with pytest.raises(Invalid, match="plain HTTP URL"):
        grub_path(url)
