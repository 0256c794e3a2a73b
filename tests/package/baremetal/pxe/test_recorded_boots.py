"""Replays captured network boots of real firmware: provd must send the same bytes today.

The captures were made by provd. pcaps/README.md lists the firmware and iPXE versions.
"""

from collections.abc import Iterator, Mapping
from ipaddress import IPv4Address

import pytest

from package.baremetal.pxe.dhcp.client import Captured, all_captures, captured
from package.baremetal.pxe.dhcp.reply_checker import check_reply
from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.dhcp.packet import build, parse
from provd.baremetal.pxe.dhcp.proxy import Arrival, BootLocations, DhcpPort, Ports, ReplyDecision, decide
from provd.baremetal.pxe.tftp.options import Bounds, negotiate
from provd.baremetal.pxe.tftp.packet import build_oack, parse_request
from provd.config.provisioning import Unknown
from provd.domain.baremetal.architectures import Architecture
from provd.domain.hosts import Discovery
from provd.domain.lifecycle import Boots

SERVER = "10.77.0.2"
TFTP = 69
SCRIPT = f"http://{SERVER}:8080/ipxe/02-00-00-00-02-01"
DEBIAN_12 = {"snponly.efi": 173_792}
DEBIAN_13 = {"snponly.efi": 284_672, "ipxe-arm64.efi": 1_011_712, "autoexec.ipxe": 297}
"""File sizes at the time of the capture."""
BUILDS = {
    Architecture.X64: "snponly.efi",
    Architecture.BIOS: "undionly.kpxe",
    Architecture.ARM64: "ipxe-arm64.efi",
}
DIRECTIONS = BootLocations(
    loader_for=lambda firmware, wanted: wanted or BUILDS.get(firmware.architecture),
    loader_url=lambda address, name: f"http://{address}:8080/boot/{name}",
    script_url=lambda address, mac: f"http://{address}:8080/ipxe/{str(mac).replace(':', '-')}",
)
PROBED_AND_READ = ["snponly.efi by TFTP", "snponly.efi by TFTP"]
"""OVMF asks for the size first, then aborts."""
NOT_OURS = "silence: meant for the DHCP server of the LAN"
BOOTS = {
    # The iPXE of Debian 12 sends another DHCP request.
    "provd_uefi": [
        "UEFI x64 asked for a boot server and got snponly.efi by TFTP",
        NOT_OURS,
        *PROBED_AND_READ,
        f"iPXE on UEFI x64 asked for its script and was sent to {SCRIPT}",
        NOT_OURS,
    ],
    # The iPXE of Debian 13 uses the firmware's DHCP lease.
    "provd_uefi_newer": [
        "UEFI x64 asked for a boot server and got snponly.efi by TFTP",
        NOT_OURS,
        *PROBED_AND_READ,
        "autoexec.ipxe by TFTP",
    ],
    "provd_uefi_4011": [
        "UEFI x64 asked for a boot server and got snponly.efi by TFTP",
        NOT_OURS,
        "UEFI x64 asked for its boot file and got snponly.efi by TFTP",
        *PROBED_AND_READ,
        "autoexec.ipxe by TFTP",
    ],
    "provd_uefi_http": [
        "UEFI x64 by HTTP asked for a boot server and got snponly.efi by HTTP",
        NOT_OURS,
    ],
    "provd_bios": [
        f"iPXE on BIOS asked for its script and was sent to {SCRIPT}",
        NOT_OURS,
    ],
    "provd_arm64": [
        "UEFI arm64 asked for a boot server and got ipxe-arm64.efi by TFTP",
        NOT_OURS,
        "ipxe-arm64.efi by TFTP",
        "ipxe-arm64.efi by TFTP",
        "autoexec.ipxe by TFTP",
    ],
}
POLICIES = {"provd_uefi_4011": Policy(boots=Boots.INSTALLER, discovery=Discovery.BOOT_SERVER)}


def exchanges(file: str) -> Iterator[tuple[Captured, list[Captured]]]:
    """Each packet of the machine with provd's replies to it."""
    asked: Captured | None = None
    answers: list[Captured] = []
    for packet in captured(file):
        if packet.source[0] == SERVER:
            answers.append(packet)
            continue
        if asked is not None:
            yield asked, answers
        asked = packet
        answers = []
    assert asked is not None
    yield asked, answers


def by_dhcp(asked: Captured, answers: list[Captured], policy: Policy) -> str:
    """Check that provd's decision today matches the captured reply. Returns a summary."""
    decision = decide(
        parse(asked.payload),
        Arrival(dhcp_port=DhcpPort(asked.target[1]), local=IPv4Address(SERVER), peer=asked.source),
        policy_of=lambda _: policy,
        directions=DIRECTIONS,
        unknown=Unknown.LOG,
        ports=Ports(),
    )
    if not isinstance(decision, ReplyDecision):
        assert answers == []
        return f"silence: {decision.reason}"
    (then,) = answers
    check_reply(then.payload, asked.payload, server=SERVER)
    assert build(decision.reply) == then.payload
    assert decision.target == then.target
    assert then.source == (SERVER, asked.target[1])
    return decision.contact.message


def by_tftp(asked: Captured, answers: list[Captured], sizes: Mapping[str, int]) -> str:
    request = parse_request(asked.payload)
    (then,) = answers
    terms = negotiate(request.options, size=sizes[request.name], bounds=Bounds())
    assert build_oack(terms.answer) == then.payload
    assert then.target == asked.source
    return f"{request.name} by TFTP"


def test_every_capture_is_replayed() -> None:
    """BOOTS lists every capture of provd."""
    assert set(BOOTS) == {name for name in all_captures() if name.startswith("provd_")}


@pytest.mark.parametrize("file", BOOTS)
def test_replays_a_captured_boot(file: str) -> None:
    """Every packet gets the captured reply, or none if there was none."""
    policy = POLICIES.get(file, Policy(boots=Boots.INSTALLER))
    sizes = DEBIAN_12 if file == "provd_uefi" else DEBIAN_13
    steps = [
        by_tftp(asked, answers, sizes) if asked.target[1] == TFTP else by_dhcp(asked, answers, policy)
        for asked, answers in exchanges(file)
    ]
    assert steps == BOOTS[file]
