from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path
from urllib.parse import parse_qs, parse_qsl, urlsplit

import pytest
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.machine.boot.ipxe import Boots, BootsLocalDisk, FetchFailed, run_script
from provd.baremetal.pxe.ipxe.loaders import IpxeVersion
from provd.baremetal.pxe.ipxe.scripts import (
    InitrdForm,
    autoexec_script,
    form_for,
    installer_script,
    listed_script,
    live_script,
    local_disk_script,
    tool_script,
    unknown_script,
)
from provd.domain.errors import Invalid
from provd.domain.hosts import LocalBoot, Mac

GOLDEN = Path(__file__).parents[4] / "support/golden"
BASE = "http://192.0.2.5:8080/boot/pve/9.2-1"
ROOT = "http://192.0.2.5:8080"
MAC = Mac.parse("52:54:00:12:34:56")
INSTALLER = installer_script(hostname="nuc1", base_url=BASE)
LOCAL_DISK = local_disk_script("nuc1")
TOOL = tool_script(
    hostname="nuc1", base_url=BASE, program="memtest86+x64.efi", has_initrd=True, arguments="nosmp"
)
UNKNOWN = unknown_script(mac=MAC, base_url=ROOT)
AUTOEXEC = autoexec_script(ROOT)
INSTALLERS = [
    installer_script(hostname="nuc1", base_url=BASE, form=form, local_boot=local_boot)
    for form in InitrdForm
    for local_boot in LocalBoot
]
FINAL = [*INSTALLERS, LOCAL_DISK, local_disk_script("nuc1", LocalBoot.SANBOOT), UNKNOWN]
"""Those after which a machine is in other hands."""


@pytest.mark.parametrize(
    ("name", "script"),
    [
        ("installer", INSTALLER),
        ("installer-merged", installer_script(hostname="nuc1", base_url=BASE, form=InitrdForm.MERGED)),
        (
            "installer-sanboot",
            installer_script(hostname="nuc1", base_url=BASE, local_boot=LocalBoot.SANBOOT),
        ),
        ("local-disk", LOCAL_DISK),
        ("local-disk-sanboot", local_disk_script("nuc1", LocalBoot.SANBOOT)),
        ("tool", TOOL),
        ("unknown", UNKNOWN),
        ("greeting", listed_script(MAC)),
        ("autoexec", AUTOEXEC),
        ("live", live_script(hostname="nuc1", base_url=BASE, arguments=["nomodeset"])),
    ],
)
def test_golden(name: str, script: str) -> None:
    """The scripts match the golden files exactly."""
    assert (GOLDEN / f"{name}.ipxe").read_text() == script


@pytest.mark.parametrize("script", FINAL)
def test_avoids_known_firmware_problems(script: str) -> None:
    """Does not open the NIC again, frees old images, and ends without a failing line."""
    lines = script.splitlines()
    assert lines[0] == "#!ipxe"
    assert not [line for line in lines if line.split()[:1] in (["dhcp"], ["ifopen"])]
    assert lines.index("imgfree") < min(
        (n for n, line in enumerate(lines) if line.startswith(("kernel", "initrd", "iseq"))),
        default=len(lines),
    )
    for line in lines:
        if line.split()[:1] in (
            ["kernel"],
            ["initrd"],
            ["boot"],
            ["sanboot"],
            ["iseq"],
            ["choose"],
            ["chain"],
        ):
            assert " ||" in line


@pytest.mark.parametrize("script", [*FINAL, AUTOEXEC, listed_script(MAC)])
def test_scripts_have_the_format_of_ipxe(script: str) -> None:
    """ASCII with a `#!ipxe` line, LF line endings, and a newline at the end."""
    assert script.isascii()
    assert script.startswith("#!ipxe\n")
    assert script.endswith("\n")
    assert "\r" not in script


def test_only_the_installer_script_starts_the_installer() -> None:
    """No other script loads a kernel."""
    assert all("proxmox-start-auto-installer" in script for script in INSTALLERS)
    for word in ("kernel", "initrd", "auto-installer"):
        for script in (*FINAL[len(INSTALLERS) :], AUTOEXEC, listed_script(MAC)):
            assert word not in script
    assert "http" not in LOCAL_DISK


@pytest.mark.parametrize("platform", ["efi", "pcbios"])
async def test_boots_the_installer(platform: str) -> None:
    """With the ISO at the path where the installer expects it."""
    asked = []

    async def fetch(url: str) -> bytes:
        asked.append(url)
        return b"x"

    run = await run_script(INSTALLER, base=BASE, settings={"platform": platform}, fetch=fetch)
    assert isinstance(run.outcome, Boots)
    assert asked == [f"{BASE}/{name}" for name in ("vmlinuz", "initrd.img", "proxmox.iso")]
    assert "proxmox-start-auto-installer" in run.outcome.kernel.arguments.split()
    assert "initrd=initrd.magic" in run.outcome.kernel.arguments.split()
    assert [image.arguments for image in run.outcome.initrds] == ["", "proxmox.iso"]


def test_selects_the_form_by_ipxe_version() -> None:
    """Separate initrds only for versions that support them on UEFI."""
    for text, form in (
        ("1.0.0+git-20190125.36a4c85-5.1", InitrdForm.MERGED),
        ("1.21.1+", InitrdForm.MERGED),
        ("1.21.1+git20250501.dad20602+dfsg-1", InitrdForm.SEPARATE),
        ("2.0.0+dfsg-5", InitrdForm.SEPARATE),
    ):
        assert form_for(IpxeVersion.parse(text)) is form
    assert form_for(None) is InitrdForm.MERGED


SANBOOT = "sanboot --no-describe --drive 0x80"
WAYS = pytest.mark.parametrize(
    ("platform", "local_boot", "way"),
    [
        ("efi", LocalBoot.EXIT, "exit 1"),
        ("efi", LocalBoot.SANBOOT, SANBOOT),
        ("pcbios", LocalBoot.EXIT, SANBOOT),
        ("pcbios", LocalBoot.SANBOOT, SANBOOT),
    ],
)


@WAYS
async def test_boots_the_local_disk(platform: str, local_boot: LocalBoot, way: str) -> None:
    """On UEFI by returning to the firmware or, if configured, by starting the disk."""
    script = local_disk_script("nuc1", local_boot)
    run = await run_script(script, base=BASE, settings={"platform": platform}, fetch=nothing)
    assert run.outcome == BootsLocalDisk(way)
    assert run.echoed == ("provd: nuc1 boots from its local disk",)
    assert run.slept == ()


@pytest.mark.parametrize("script", [LOCAL_DISK, *FINAL[-2:]])
async def test_returns_to_the_firmware_if_the_disk_does_not_boot(script: str) -> None:
    """With a message on the screen."""
    broken = script.replace(SANBOOT, "goto nowhere")
    run = await run_script(broken, base=BASE, settings={"platform": "pcbios"}, fetch=nothing)
    assert run.outcome == BootsLocalDisk("exit 1")
    assert "no bootable local disk" in run.echoed[-1]


@WAYS
async def test_retries_an_unreachable_installer(platform: str, local_boot: LocalBoot, way: str) -> None:
    """Six times with increasing delays. Then it shows an error and boots from the local disk."""
    script = installer_script(hostname="nuc1", base_url=BASE, local_boot=local_boot)
    run = await run_script(script, base=BASE, settings={"platform": platform}, fetch=nothing)
    assert run.outcome == BootsLocalDisk(way)
    assert run.slept == (5, 10, 15, 20, 25, 30)
    assert f"provd: failed to load the installer for nuc1 from {BASE}" in run.echoed


async def test_the_menu_can_list_the_machine() -> None:
    """It sends all hardware data to provd, then boots from the local disk."""
    asked, fetch = book(listed_script(MAC))
    run = await run_script(UNKNOWN, base=ROOT, settings=MACHINE, fetch=fetch, picks="hello")
    assert run.outcome == BootsLocalDisk("exit 1")
    (url,) = asked[1:]
    assert url.startswith(f"{ROOT}/ipxe/52-54-00-12-34-56/hello?")
    assert parse_qs(urlsplit(url).query, strict_parsing=True) == {
        "uuid": ["5e1f0000-0000-4000-8000-000000000001"],
        "serial": ["S 1"],
        "product": ["Box #1/2 50%"],
        "manufacturer": ["A & B"],
    }
    assert any("is now listed" in line for line in run.echoed)


async def test_the_menu_continues_if_listing_fails() -> None:
    """The machine boots from the local disk in any case."""
    for fetch in (nothing, book("sorry")[1], book("#!ipxe\nexit 1")[1]):
        run = await run_script(UNKNOWN, base=ROOT, settings=MACHINE, fetch=fetch, picks="hello")
        assert run.outcome == BootsLocalDisk("exit 1")
        assert "provd: failed to list the machine" in run.echoed


async def test_autoexec_uses_the_boot_nic() -> None:
    """It loads the script for the MAC of the NIC that has an address."""
    asked, fetch = book(LOCAL_DISK)
    second = {"net0/mac": "52:54:00:99:99:99", "net1/mac": str(MAC), "net1/ip": "192.0.2.9"}
    run = await run_script(AUTOEXEC, base=ROOT, settings=MACHINE | second, fetch=fetch)
    [(url, query)] = [request.split("?") for request in asked]
    assert url == f"{ROOT}/ipxe/52-54-00-12-34-56"
    assert dict(parse_qsl(query)) == {key: MACHINE[key] for key in ("serial", "product", "manufacturer")}
    assert run.echoed == ("provd: nuc1 boots from its local disk",)
    assert run.outcome == BootsLocalDisk("exit 1")


async def test_autoexec_without_an_address_or_a_script() -> None:
    """Without an address: iPXE's default boot. Without a script: back to the firmware."""
    run = await run_script(AUTOEXEC, base=ROOT, settings={"net0/mac": str(MAC)}, fetch=nothing)
    assert run.outcome == BootsLocalDisk("autoboot")
    found = {"net0/mac": str(MAC), "net0/ip": "192.0.2.9"}
    run = await run_script(AUTOEXEC, base=ROOT, settings=found, fetch=nothing)
    assert run.outcome == BootsLocalDisk("exit 1")


MACHINE = {
    "platform": "efi",
    "uuid": "5e1f0000-0000-4000-8000-000000000001",
    "serial": "S 1",
    "product": "Box #1/2 50%",
    "manufacturer": "A & B",
}


def book(script: str) -> tuple[list[str], Callable[[str], Awaitable[bytes]]]:
    """A server that answers everything with `script`, and the list of what it is asked for."""
    asked: list[str] = []

    async def fetch(url: str) -> bytes:
        asked.append(url)
        return script.encode()

    return asked, fetch


async def nothing(url: str) -> bytes:
    raise FetchFailed("HTTP 404")


HOSTILE = st.text() | st.sampled_from(
    [
        "n1\nshell",
        "n1 || shell",
        "${net0/mac}",
        "n1#",
        "http://h/\nshell",
        "http://h/a b",
        "http://h/${x}",
        "http://h/&&",
    ]
)


@given(HOSTILE, HOSTILE | st.from_regex(r"https?://[a-z0-9.]+(:[0-9]+)?(/[ -~]*)?", fullmatch=True))
def test_no_value_adds_a_line_or_a_word(hostname: str, base_url: str) -> None:
    """Each value is rejected, or the script keeps the structure of the golden file."""
    shape = [len(line.split()) for line in INSTALLER.splitlines()]
    try:
        script = installer_script(hostname=hostname, base_url=base_url)
    except Invalid:
        return
    assert [len(line.split()) for line in script.splitlines()] == shape
    assert script.count("$") == INSTALLER.count("$")


@given(HOSTILE | st.from_regex(r"https?://[a-z0-9.]+(:[0-9]+)?(/[ -~]*)?", fullmatch=True))
def test_no_url_adds_a_line_or_a_word(base_url: str) -> None:
    """In the menu and autoexec scripts."""
    for golden, build in ((UNKNOWN, partial(unknown_script, mac=MAC)), (AUTOEXEC, autoexec_script)):
        try:
            script = build(base_url=base_url)
        except Invalid:
            continue
        assert [len(line.split()) for line in script.splitlines()] == [
            len(line.split()) for line in golden.splitlines()
        ]
        assert script.count("$") == golden.count("$")


@given(HOSTILE)
def test_no_hostname_adds_a_line_or_a_word(hostname: str) -> None:
    """In the local disk script."""
    try:
        script = local_disk_script(hostname)
    except Invalid:
        return
    assert [len(line.split()) for line in script.splitlines()] == [
        len(line.split()) for line in LOCAL_DISK.splitlines()
    ]


@pytest.mark.parametrize(
    "url", ["http://192.0.2.5:8080", "http://[2001:db8::5]:8080/x/", "https://boot.lab.example/p-v_e/9.2~1"]
)
def test_accepts_plain_urls(url: str) -> None:
    """With names, IPv4 and IPv6 addresses, ports and paths. A trailing slash is removed."""
    assert f"set base {url.rstrip('/')}\n" in installer_script(hostname="n1", base_url=url)
