"""The decision how to reply to a DHCP packet, without sockets and clocks."""

from ipaddress import IPv4Address

import pytest
from attrs import evolve

from package.baremetal.pxe.dhcp.client import (
    ACK,
    DECLINE,
    DISCOVER,
    FEATURES,
    GUID,
    INFORM,
    MAC,
    OFFER,
    RELEASE,
    REQUEST,
    Captured,
    client_packets,
    packet,
)
from package.baremetal.pxe.dhcp.reply_checker import Packet, check_reply
from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.dhcp.packet import build, parse
from provd.baremetal.pxe.dhcp.proxy import (
    Arrival,
    BootLocations,
    DhcpPort,
    NoReply,
    Ports,
    ReplyDecision,
    decide,
    uuid_of,
)
from provd.config.provisioning import Unknown
from provd.domain.baremetal.architectures import FIRMWARES, Architecture, Firmware, Via
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import Discovery, Mac
from provd.domain.lifecycle import Boots

SERVER = "10.9.0.2"
GUID_LABEL = "03020100-0504-0706-0809-0a0b0c0d0e0f"
LAN_SERVER = bytes([10, 9, 0, 1])
NO_DISCOVERY = bytes([6, 1, 8, 255])
BUILDS = {
    Architecture.X64: "snponly.efi",
    Architecture.BIOS: "undionly.kpxe",
    Architecture.ARM64: "arm64.efi",
}
INSTALL = Policy(boots=Boots.INSTALLER)
SCRIPT = f"http://{SERVER}:8080/ipxe/{MAC.replace(':', '-')}"
IPXE = (77, b"iPXE")


def loader_for(firmware: Firmware, wanted: str | None) -> str | None:
    return wanted or BUILDS.get(firmware.architecture)


DIRECTIONS = BootLocations(
    loader_for=loader_for,
    loader_url=lambda address, name: f"http://{address}:8081/loaders/{name}",
    script_url=lambda address, mac: f"http://{address}:8080/ipxe/{str(mac).replace(':', '-')}",
)


def judge(
    data: bytes,
    *,
    dhcp_port: DhcpPort = DhcpPort.DHCP,
    policy: Policy = INSTALL,
    unknown: Unknown = Unknown.LOG,
    directions: BootLocations = DIRECTIONS,
    peer: tuple[str, int] = ("0.0.0.0", 68),
) -> ReplyDecision | NoReply:
    arrival = Arrival(dhcp_port=dhcp_port, local=IPv4Address(SERVER), peer=peer)
    return decide(
        parse(data),
        arrival,
        policy_of=lambda _: policy,
        directions=directions,
        unknown=unknown,
        ports=Ports(),
    )


def answer(data: bytes, **how: object) -> tuple[Packet, ReplyDecision]:
    """The reply, after the checks that hold for every reply."""
    decision = judge(data, **how)  # type: ignore[arg-type]
    assert isinstance(decision, ReplyDecision), decision
    return check_reply(build(decision.reply), data, server=SERVER), decision


def reply(data: bytes, **how: object) -> Packet:
    return answer(data, **how)[0]


def silence(data: bytes, **how: object) -> NoReply:
    decision = judge(data, **how)  # type: ignore[arg-type]
    assert isinstance(decision, NoReply), decision
    return decision


# --- the offer -----------------------------------------------------------------------------------


def test_http_boot_has_its_own_loader() -> None:
    policy = evolve(INSTALL, loader="shimx64.efi", http_loader=None)
    http = packet(architecture=16, vendor_class=b"HTTPClient:Arch:00016:UNDI:003000")
    assert answer(packet(), policy=policy)[1].reply.file == b"shimx64.efi"
    assert answer(http, policy=policy)[1].reply.file.endswith(b"/snponly.efi")


def test_a_uefi_machine_is_offered_its_loader() -> None:
    """An OFFER with the file name in the header, provd's address in three places, and option 43."""
    seen, made = answer(packet())
    assert seen.option(53) == bytes([OFFER])
    assert seen.file.rstrip(b"\0") == b"snponly.efi"
    assert seen.option(67) is None
    assert seen.option(60) == b"PXEClient"
    assert seen.option(43) == NO_DISCOVERY
    assert seen.option(175) is None
    assert seen.option(97) == GUID[1]
    assert made.target == ("255.255.255.255", 68)
    assert made.contact == BootContact(
        mac=Mac(MAC),
        hop=Hop.DISCOVER,
        message="UEFI x64 asked for a boot server and got snponly.efi by TFTP",
        firmware="UEFI x64",
        label=GUID_LABEL,
    )


@pytest.mark.parametrize("flags", [0, 0x8000, 0x7FFF])
def test_offers_are_always_broadcast(flags: int) -> None:
    """The other flags are echoed."""
    seen, made = answer(packet(flags=flags))
    assert seen.flags == flags | 0x8000
    assert made.target == ("255.255.255.255", 68)


def test_replies_to_the_relay() -> None:
    """On port 67. giaddr and option 82 are echoed, 82 as the last option."""
    relay = (82, bytes([1, 4]) + b"eth0")
    seen, made = answer(packet(giaddr="10.1.0.1", options=[relay, GUID], hops=1))
    assert seen.giaddr == "10.1.0.1"
    assert seen.flags & 0x8000 == 0x8000
    assert made.target == ("10.1.0.1", 67)
    assert seen.options[-1] == relay


def test_only_an_ack_has_ciaddr() -> None:
    """As in dnsmasq."""
    assert reply(packet(ciaddr="10.9.0.7")).ciaddr == "0.0.0.0"


@pytest.mark.parametrize("number", FIRMWARES)
def test_each_known_firmware_gets_its_own_build(number: int) -> None:
    """Selected by option 93 only. If the build is missing, there is no reply, but a warning."""
    firmware = FIRMWARES[number]
    word = b"HTTPClient" if firmware.via is Via.HTTP else b"PXEClient"
    decision = judge(packet(architecture=number, vendor_class=word))
    if (build_name := BUILDS.get(firmware.architecture)) is None:
        assert isinstance(decision, NoReply)
        assert decision.warning
        return
    assert isinstance(decision, ReplyDecision)
    expected = f"http://{SERVER}:8081/loaders/{build_name}" if firmware.via is Via.HTTP else build_name
    assert decision.reply.file.decode() == expected


@pytest.mark.parametrize("number", [1, 2, 5, 6, 8, 10, 12, 15, 18, 20, 21, 25, 31, 41, 65_535])
def test_reports_but_does_not_answer_unknown_firmware(number: int) -> None:
    """The contact has the architecture number."""
    contact = silence(packet(architecture=number)).contact
    assert contact is not None
    assert contact.message == (
        f"firmware of type {number} asked for a boot server and got no reply: "
        "iPXE does not support this firmware"
    )
    assert contact.firmware == ""


def test_uses_the_first_known_architecture() -> None:
    """Option 93 can have several."""
    both = packet(architecture=None, options=[(93, b"\0\x06\0\x0b\0\x07")])
    assert reply(both).boot_file == "arm64.efi"


@pytest.mark.parametrize("number", FIRMWARES)
def test_a_contact_has_the_firmware(number: int) -> None:
    """From options 93 and 60, also for unregistered machines."""
    word = b"HTTPClient" if FIRMWARES[number].via is Via.HTTP else b"PXEClient"
    contact = silence(packet(architecture=number, vendor_class=word), policy=Policy(boots=None)).contact
    assert contact is not None
    assert contact.firmware == str(FIRMWARES[number])


@pytest.mark.parametrize("number", [0, 7])
def test_recognizes_a_raspberry_pi(number: int) -> None:
    """Its boot ROM identifies as BIOS, but cannot run undionly.kpxe. Its UEFI is correct."""
    data = packet(architecture=number, mac="dc:a6:32:01:02:03")
    if number == 0:
        seen = silence(data)
        assert "Raspberry Pi" in seen.reason
        assert seen.contact is not None
        assert seen.contact.firmware == ""
    else:
        assert reply(data).boot_file == "snponly.efi"


@pytest.mark.parametrize("value", [b"", b"\0" * 16, b"\1" + b"x" * 16, b"x" * 40])
def test_echoes_any_machine_id(value: bytes) -> None:
    """Option 97 may be missing or invalid, and does not affect the decision."""
    data = packet(options=[(97, value)] if value else [])
    assert reply(data).option(97) == (value or None)


def test_reports_the_uuid_of_the_machine() -> None:
    """In the byte order of SMBIOS, as Linux shows it."""
    machine_id = b"\0" + bytes.fromhex("44454c4c420010358050b4c04f564433")
    assert uuid_of(machine_id) == "4c4c4544-0042-3510-8050-b4c04f564433"
    assert uuid_of(b"") == uuid_of(b"\1" + machine_id[1:]) == uuid_of(b"x" * 40) == ""


@pytest.mark.parametrize("options", [[], [(94, b"\1\3\0")], [(94, b"\1")], [(94, b"12345678")]])
def test_ignores_the_network_interface_type(options: list[tuple[int, bytes]]) -> None:
    """Option 94 may be missing or of any length."""
    assert reply(packet(options=options)).boot_file == "snponly.efi"


@pytest.mark.parametrize(("secs", "hops"), [(0, 0), (65_535, 255), (4, 16)])
def test_ignores_secs_and_hops(secs: int, hops: int) -> None:
    """They are not echoed either."""
    assert reply(packet(secs=secs, hops=hops)).boot_file == "snponly.efi"


def test_accepts_a_short_vendor_class() -> None:
    """Some loaders send only `PXEClient` in option 60."""
    assert reply(packet(vendor_class=b"PXEClient")).boot_file == "snponly.efi"


# --- silence -------------------------------------------------------------------------------------


@pytest.mark.parametrize("vendor_class", [None, b"", b"MSFT 5.0", b"PXEclient", b"xPXEClient", b"HTTP"])
def test_ignores_other_dhcp_clients(vendor_class: bytes | None) -> None:
    """Without querying the policy or reporting a contact."""
    arrival = Arrival(dhcp_port=DhcpPort.DHCP, local=IPv4Address(SERVER), peer=("0.0.0.0", 68))
    decision = decide(
        parse(packet(vendor_class=vendor_class)),
        arrival,
        policy_of=lambda _: pytest.fail("it was looked up"),
        directions=DIRECTIONS,
        unknown=Unknown.MENU,
        ports=Ports(),
    )
    assert isinstance(decision, NoReply)
    assert decision.contact is None


def test_ignores_clients_without_architecture() -> None:
    """Without option 93 no build can be selected."""
    assert silence(packet(architecture=None)).contact is None


@pytest.mark.parametrize("message_type", [None, OFFER, REQUEST, DECLINE, ACK, RELEASE, INFORM, 9, 0, 255])
def test_port_67_answers_discovers_only(message_type: int | None) -> None:
    """Other messages belong to the DHCP server of the LAN."""
    for options in ([], [(54, LAN_SERVER)]):
        silence(packet(message_type, options=options))


@pytest.mark.parametrize("message_type", [None, DISCOVER, OFFER, DECLINE, ACK, RELEASE, INFORM])
def test_port_4011_answers_requests_only(message_type: int | None) -> None:
    """DISCOVERs are ignored there."""
    silence(packet(message_type), dhcp_port=DhcpPort.BOOT_SERVER)


LEFT_ALONE = {
    "the MAC is not registered": Policy(boots=None),
    "the database is unavailable": Policy(boots=Boots.NOTHING),
    "the host option discovery is off": Policy(boots=Boots.INSTALLER, discovery=Discovery.OFF),
}


@pytest.mark.parametrize("reason", LEFT_ALONE)
@pytest.mark.parametrize("options", [[GUID], [IPXE]])
@pytest.mark.parametrize("door", DhcpPort)
def test_ignores_machines_that_must_not_boot(
    reason: str, options: list[tuple[int, bytes]], door: DhcpPort
) -> None:
    """Unregistered machines, hosts with discovery off, and all if the database is unavailable."""
    kind = DISCOVER if door is DhcpPort.DHCP else REQUEST
    decision = silence(packet(kind, options=options), dhcp_port=door, policy=LEFT_ALONE[reason])
    assert decision.reason == reason
    assert decision.contact is not None
    assert decision.contact.message.endswith(f"and got no reply: {reason}")
    assert not decision.warning


@pytest.mark.parametrize("unknown", Unknown)
def test_an_unregistered_machine_is_answered_only_for_the_menu(unknown: Unknown) -> None:
    """With `pxe.unknown: menu` they get iPXE, then a script. They are always reported."""
    for data in (packet(), packet(options=[IPXE])):
        decision = judge(data, policy=Policy(boots=None), unknown=unknown)
        assert isinstance(decision, ReplyDecision) == (unknown is Unknown.MENU)
        assert decision.contact is not None


def test_answers_hosts_that_boot_from_disk() -> None:
    """Without a reply, UEFI waits for a minute."""
    assert reply(packet(), policy=Policy(boots=Boots.LOCAL_DISK)).boot_file == "snponly.efi"


# --- a host's own wishes -------------------------------------------------------------------------


def test_uses_the_ipxe_build_of_the_host() -> None:
    """By TFTP and by HTTP."""
    policy = evolve(INSTALL, loader="ipxe.efi", http_loader="ipxe.efi")
    assert reply(packet(), policy=policy).boot_file == "ipxe.efi"
    http = packet(architecture=16, vendor_class=b"HTTPClient:Arch:00016:UNDI:003000")
    assert reply(http, policy=policy).boot_file == f"http://{SERVER}:8081/loaders/ipxe.efi"


@pytest.mark.parametrize(
    ("wanted", "named"), [("other.efi", "other.efi"), (None, "an iPXE build for UEFI x64")]
)
def test_warns_about_a_missing_build(wanted: str | None, named: str) -> None:
    """The warning has its name."""
    directions = evolve(DIRECTIONS, loader_for=lambda _, __: None)
    decision = silence(packet(), policy=evolve(INSTALL, loader=wanted), directions=directions)
    assert decision.warning
    assert decision.reason == f"{named} not found in pxe.loader_dir"


def test_discovery_by_boot_server_leaves_option_43_out() -> None:
    """EDK2 then uses port 4011. The rest of the offer does not change."""
    seen = reply(packet(), policy=evolve(INSTALL, discovery=Discovery.BOOT_SERVER))
    assert seen.option(43) is None
    assert seen.boot_file == "snponly.efi"
    assert seen.siaddr == SERVER


# --- port 4011 -----------------------------------------------------------------------------------


@pytest.mark.parametrize("port", [68, 4011])
@pytest.mark.parametrize("options", [[GUID], [GUID, (54, IPv4Address(SERVER).packed)]])
def test_the_boot_server_replies_to_the_source(port: int, options: list[tuple[int, bytes]]) -> None:
    """EDK2 sends from port 4011, iPXE from port 68."""
    data = packet(REQUEST, ciaddr="10.9.0.130", options=options, flags=0)
    seen, made = answer(data, dhcp_port=DhcpPort.BOOT_SERVER, peer=("10.9.0.130", port))
    assert seen.option(53) == bytes([ACK])
    assert seen.ciaddr == "10.9.0.130"
    assert seen.flags == 0
    assert seen.boot_file == "snponly.efi"
    assert seen.option(60) == b"PXEClient"
    assert seen.option(97) == GUID[1]
    assert seen.option(43) is None
    assert made.target == ("10.9.0.130", port)
    assert made.contact == BootContact(
        mac=Mac(MAC),
        hop=Hop.BOOT_SERVER,
        message="UEFI x64 asked for its boot file and got snponly.efi by TFTP",
        address="10.9.0.130",
        firmware="UEFI x64",
        label=GUID_LABEL,
    )


def test_ignores_requests_for_another_boot_server() -> None:
    """Option 54 has the address of another server."""
    silence(packet(REQUEST, options=[(54, LAN_SERVER)]), dhcp_port=DhcpPort.BOOT_SERVER)


# --- iPXE ----------------------------------------------------------------------------------------

IPXES = {
    "raw user class": [IPXE],
    "user class with a length": [(77, b"\x04iPXE")],
    "one of several user classes": [(77, b"\x03abc\x04iPXE")],
    "HTTP and EFI": [(175, FEATURES)],
    "HTTP and bzImage": [(175, bytes([0x13, 1, 1, 0x18, 1, 1]))],
    "of a version that cannot be": [IPXE, (175, bytes([0xEB, 3, 0, 0, 1]))],
}
NO_IPXES = {
    "bzImage without HTTP, as in VirtualBox": [(175, bytes([0x18, 1, 1, 0x21, 1, 1]))],
    "HTTP without an image format": [(175, bytes([0x13, 1, 1]))],
    "HTTP switched off": [(175, bytes([0x13, 1, 0, 0x24, 1, 1]))],
    "a version alone": [(175, bytes([0xEB, 3, 2, 0, 0]))],
    "another user class": [(77, b"gPXE")],
    "a user class that only begins so": [(77, b"iPXElinux")],
}


@pytest.mark.parametrize("kind", IPXES)
def test_ipxe_gets_its_script(kind: str) -> None:
    """iPXE is recognized by name or features, never by version."""
    seen, made = answer(packet(options=[GUID, *IPXES[kind]]))
    assert seen.boot_file == SCRIPT
    assert seen.option(60) == b"PXEClient"
    assert seen.option(175) == b"\1\1\1"
    assert made.contact == BootContact(
        mac=Mac(MAC),
        hop=Hop.IPXE,
        message=f"iPXE on UEFI x64 asked for its script and was sent to {SCRIPT}",
        firmware="UEFI x64",
        label=GUID_LABEL,
    )


@pytest.mark.parametrize("kind", NO_IPXES)
def test_a_limited_ipxe_gets_a_full_build(kind: str) -> None:
    """If it lacks features that provd's scripts need."""
    seen = reply(packet(options=NO_IPXES[kind]))
    assert seen.boot_file == "snponly.efi"
    assert seen.option(175) is None


def test_a_running_ipxe_needs_no_build() -> None:
    """On any architecture."""
    assert reply(packet(architecture=6, options=[IPXE])).boot_file == SCRIPT
    directions = evolve(DIRECTIONS, loader_for=lambda _, __: None)
    assert reply(packet(options=[IPXE]), directions=directions).boot_file == SCRIPT


def test_ipxe_started_by_http_gets_its_script() -> None:
    """iPXE accepts only offers with PXEClient in option 60."""
    seen = reply(packet(architecture=16, vendor_class=b"HTTPClient:Arch:00016", options=[IPXE]))
    assert seen.boot_file == SCRIPT
    assert seen.option(60) == b"PXEClient"
    assert seen.option(175) == b"\1\1\1"


# --- UEFI HTTP boot ------------------------------------------------------------------------------


def test_an_http_client_gets_a_url() -> None:
    """With an address instead of a name, HTTPClient in option 60, and no option 43."""
    seen, made = answer(packet(architecture=16, vendor_class=b"HTTPClient:Arch:00016:UNDI:003000"))
    assert seen.boot_file == f"http://{SERVER}:8081/loaders/snponly.efi"
    assert seen.option(60) == b"HTTPClient"
    assert seen.option(43) is None
    assert seen.option(53) == bytes([OFFER])
    assert made.contact.message == "UEFI x64 by HTTP asked for a boot server and got snponly.efi by HTTP"
    assert made.contact.firmware == "UEFI x64 by HTTP"


def test_does_not_truncate_a_long_url() -> None:
    """It moves from the header to option 67."""
    directions = evolve(DIRECTIONS, script_url=lambda *_: "http://a/" + "x" * 180)
    assert reply(packet(options=[IPXE]), directions=directions).boot_file == "http://a/" + "x" * 180


# --- what real firmware asked --------------------------------------------------------------------

EXPECTED: dict[tuple[int, int, bool, bool], dict[int, str | None]] = {
    # (port, type, HTTP?, iPXE?): the file, or None for silence
    (67, DISCOVER, False, False): {0: "undionly.kpxe", 7: "snponly.efi", 11: "arm64.efi"},
    (67, DISCOVER, True, False): {16: f"http://{SERVER}:8081/loaders/snponly.efi"},
    (67, DISCOVER, False, True): {0: "script", 7: "script", 11: "script"},
    (67, REQUEST, False, False): {0: None, 7: None, 11: None},
    (67, REQUEST, True, False): {16: None},
    (67, REQUEST, False, True): {0: None, 7: None, 11: None},
    (4011, REQUEST, False, False): {7: "snponly.efi"},
    (4011, REQUEST, False, True): {0: "script"},
}


@pytest.mark.parametrize("client", client_packets(), ids=str)
def test_replies_to_captured_packets_of_real_firmware(client: Captured) -> None:
    """With the reply that its sender accepted, or none."""
    request = parse(client.payload)
    kind = (
        client.target[1],
        request.message_type,
        request.vendor_class.startswith(b"HTTP"),
        b"iPXE" in request.user_classes,
    )
    expected = EXPECTED[kind][request.architectures[0]]
    decision = judge(client.payload, dhcp_port=DhcpPort(client.target[1]), peer=client.source)
    if expected is None:
        assert isinstance(decision, NoReply)
        return
    assert isinstance(decision, ReplyDecision)
    assert decision.contact.firmware in map(str, FIRMWARES.values())
    seen = check_reply(build(decision.reply), client.payload, server=SERVER)
    script = f"http://{SERVER}:8080/ipxe/{str(request.mac).replace(':', '-')}"
    assert seen.boot_file == (script if expected == "script" else expected)
    # Nothing that a client must have is missing from what its firmware took then.
    assert decision.target == (("255.255.255.255", 68) if client.target[1] == 67 else client.source)


def test_ignores_a_machine_in_a_boot_loop() -> None:
    """With a warning. It still gets its script, should it run a recognized iPXE."""
    looping = evolve(INSTALL, looping=True)
    decision = judge(packet(), policy=looping)
    assert isinstance(decision, NoReply)
    assert decision.warning
    assert decision.contact is not None
    assert decision.contact.message == (
        "UEFI x64 asked for a boot server and got no reply: iPXE boot loop: it loaded iPXE three times and "
        "never requested its script"
    )
    assert isinstance(judge(packet(options=[(77, b"iPXE")]), policy=looping), ReplyDecision)
