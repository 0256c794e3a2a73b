"""Router settings for network boot without a proxy-DHCP server.

Some firmware ignores proxies (for example an HP laptop behind a UniFi router). Then the DHCP server itself
must send the boot file: header field `siaddr` or option 66, and option 67. The file depends on the
architecture of the client in option 93. Requests of iPXE have option 175 and need the script instead, or iPXE
would load itself for ever.

These texts are instructions for the operator; provd does not apply them. Sources: dnsmasq(8); OpenWrt's
dnsmasq.init; dhcp-options(5) and dhcpd.conf(5) of ISC DHCP 4.4; the Kea Administrator Reference Manual 2.6,
"Client Classification"; pfSense's services_dhcp.php; OPNsense's forms of Kea and Dnsmasq; RouterOS'
documentation of DHCP, "Generic matcher" (7.4, matching-type 7.16).
"""

import json
from collections.abc import Callable, Mapping, Sequence
from ipaddress import IPv4Address, IPv4Network

from attrs import frozen

from provd.domain.baremetal.architectures import FIRMWARES, Architecture, Via


@frozen(kw_only=True)
class BootServer:
    """The values that a DHCP server must send."""

    address: IPv4Address
    """The address of provd, for TFTP."""
    subnet: IPv4Network
    files: Mapping[Architecture, str]
    """The available boot files. Their names have no special characters, like those in `pxe.loaders`."""
    script_url: str
    """The URL of the iPXE script. iPXE expands `${...}` in it."""
    loader_url: str = ""
    """The URL of the boot files for UEFI HTTP boot; empty if unavailable."""


@frozen(kw_only=True)
class Snippet:
    """The PXE boot settings for one kind of router or DHCP server, for the operator to apply."""

    key: str
    router: str
    where: str
    """Where to enter the text, and its limitations."""
    text: str


@frozen
class ClientMatch:
    """One type of client and its boot file."""

    tag: str
    architectures: Sequence[int]
    file: str
    http: bool = False


def snippets(server: BootServer) -> Sequence[Snippet]:
    """Return the PXE boot settings for each supported router and DHCP server."""
    return [make(server) for make in MAKERS]


def matches(server: BootServer) -> Sequence[ClientMatch]:
    """Return the client types for which there is a boot file, in the order of their option 93 numbers."""
    by_tag: dict[str, ClientMatch] = {}
    for number, firmware in FIRMWARES.items():
        file = server.files.get(firmware.architecture)
        http = firmware.via is Via.HTTP
        if file is None or (http and not server.loader_url):
            continue
        tag = f"provd-{firmware.architecture}{'-http' if http else ''}"
        known = by_tag.get(tag)
        name = f"{server.loader_url.rstrip('/')}/{file}" if http else file
        by_tag[tag] = ClientMatch(tag, [*(known.architectures if known else ()), number], name, http)
    return list(by_tag.values())


# --- routers ------------------------------------------------------------------------------------------


def dnsmasq(server: BootServer) -> Snippet:
    """Return the dnsmasq or Pi-hole configuration that makes machines PXE-boot from provd."""
    lines = ["dhcp-match=set:provd-ipxe,175"]
    for match in matches(server):
        lines += [f"dhcp-match=set:{match.tag},option:client-arch,{number}" for number in match.architectures]
    lines.append(f"dhcp-boot=tag:provd-ipxe,{server.script_url},,{server.address}")
    for match in matches(server):
        lines.append(f"dhcp-boot=tag:!provd-ipxe,tag:{match.tag},{match.file},,{server.address}")
        if match.http:
            # UEFI HTTP boot ignores offers without it.
            lines.append(f"dhcp-option-force=tag:!provd-ipxe,tag:{match.tag},60,HTTPClient")
    return Snippet(
        key="dnsmasq",
        router="dnsmasq, Pi-hole",
        where="Save it as /etc/dnsmasq.d/provd.conf, then restart dnsmasq. Pi-hole 6 reads that directory"
        " only if misc.etc_dnsmasq_d is enabled.",
        text="\n".join(lines) + "\n",
    )


def openwrt(server: BootServer) -> Snippet:
    """Return the OpenWrt `uci` commands that make machines PXE-boot from provd."""
    lines = ["uci batch <<'EOF'", "set dhcp.provd_ipxe=match", "set dhcp.provd_ipxe.networkid='provd-ipxe'"]
    lines.append("set dhcp.provd_ipxe.match='175'")
    boots = [("provd_script", f"tag:provd-ipxe,{server.script_url}")]
    for match in matches(server):
        for number in match.architectures:
            section = f"dhcp.provd_arch_{number}"
            lines += [
                f"set {section}=match",
                f"set {section}.networkid='{match.tag}'",
                f"set {section}.match='option:client-arch,{number}'",
            ]
            if match.http:
                lines += [f"set {section}.force='1'", f"add_list {section}.dhcp_option='60,HTTPClient'"]
        name = match.tag.replace("-", "_")
        boots.append((f"{name}_file", f"tag:!provd-ipxe,tag:{match.tag},{match.file}"))
    for name, file in boots:
        lines += [
            f"set dhcp.{name}=boot",
            f"set dhcp.{name}.filename='{file}'",
            f"set dhcp.{name}.serveraddress='{server.address}'",
            f"set dhcp.{name}.servername='provd'",
        ]
    lines += ["commit dhcp", "EOF", "service dnsmasq restart"]
    return Snippet(
        key="openwrt",
        router="OpenWrt",
        where="Run this in a shell on the router.",
        text="\n".join(lines) + "\n",
    )


def isc(server: BootServer) -> Snippet:
    """Return the ISC dhcpd.conf lines that make machines PXE-boot from provd."""
    lines = [
        "option client-arch code 93 = unsigned integer 16;",
        "option ipxe-features code 175 = string;",
        f"next-server {server.address};",
        "if exists ipxe-features {",
        f'  filename "{server.script_url}";',
    ]
    for match in matches(server):
        tests = " or ".join(
            f"option client-arch = {number >> 8:02x}:{number & 255:02x}" for number in match.architectures
        )
        lines += [f"}} elsif {tests} {{", f'  filename "{match.file}";']
        if match.http:
            lines.append('  option vendor-class-identifier "HTTPClient";')
    lines.append("}")
    return Snippet(
        key="isc",
        router="ISC dhcpd",
        where="In dhcpd.conf: the two lines `option … code …` at the top, the rest inside subnet "
        f"{server.subnet.network_address} netmask {server.subnet.netmask}; then restart it.",
        text="\n".join(lines) + "\n",
    )


def kea(server: BootServer) -> Snippet:
    """Return the Kea client classes that make machines PXE-boot from provd."""
    classes: list[Mapping[str, object]] = [
        {
            "name": "provd-ipxe",
            "test": "option[175].exists",
            "next-server": str(server.address),
            "boot-file-name": server.script_url,
        }
    ]
    for match in matches(server):
        numbers = " or ".join(f"option[93].hex == 0x{number:04x}" for number in match.architectures)
        client_class: dict[str, object] = {
            "name": match.tag,
            # The tests are exclusive, because the order of classes depends on the version.
            "test": f"not member('provd-ipxe') and ({numbers})",
            "next-server": str(server.address),
            "boot-file-name": match.file,
        }
        if match.http:
            client_class["option-data"] = [
                {"name": "vendor-class-identifier", "data": "HTTPClient", "always-send": True}
            ]
        classes.append(client_class)
    return Snippet(
        key="kea",
        router="Kea",
        where="In kea-dhcp4.conf under Dhcp4 (add to client-classes if it exists), then reload kea-dhcp4.",
        text='"client-classes": ' + json.dumps(classes, indent=2) + "\n",
    )


def pfsense(server: BootServer) -> Snippet:
    """Return the values for pfSense's DHCP settings page that make machines PXE-boot from provd."""
    fields = {
        "Enable Network Booting": "yes",
        "Next Server": str(server.address),
        "Default BIOS File Name": server.files.get(Architecture.BIOS, ""),
        "UEFI 64 bit File Name": server.files.get(Architecture.X64, ""),
        "ARM 64 bit File Name": server.files.get(Architecture.ARM64, ""),
        "UEFI HTTPBoot URL": next(
            (match.file for match in matches(server) if match.tag == "provd-x64-http"), ""
        ),
    }
    return Snippet(
        key="pfsense",
        router="pfSense",
        where="Services › DHCP Server › the network › Network Booting (Display Advanced). It does not "
        "recognize iPXE, so keep provd's proxy-DHCP server on (pxe.enabled): iPXE uses its replies.",
        text=form(fields),
    )


def opnsense(server: BootServer) -> Snippet:
    """Return the values for OPNsense's Kea settings page that make UEFI x64 machines PXE-boot from provd."""
    fields = {
        "Next server": str(server.address),
        "TFTP server": str(server.address),
        "TFTP bootfile name": server.files.get(Architecture.X64, ""),
    }
    return Snippet(
        key="opnsense",
        router="OPNsense",
        where="Services › Kea DHCP › Kea DHCPv4 › Subnets › the network. It supports a single file, here "
        "the one for UEFI x64. BIOS machines need Services › Dnsmasq DNS & DHCP with the settings "
        "for dnsmasq. Keep provd's proxy-DHCP server on (pxe.enabled): iPXE uses its replies.",
        text=form(fields),
    )


def unifi(server: BootServer) -> Snippet:
    """Return the values for UniFi's DHCP settings page that make UEFI x64 machines PXE-boot from provd."""
    fields = {
        "Network Boot": "on",
        "Server": str(server.address),
        "File name": server.files.get(Architecture.X64, ""),
        "TFTP Server": str(server.address),
    }
    bios_hint = ""
    if Architecture.BIOS in server.files:
        bios_hint = f"; for BIOS machines use {server.files[Architecture.BIOS]}"
    return Snippet(
        key="unifi",
        router="UniFi",
        where="Settings › Networks › the network › DHCP › DHCP Service Management. It supports a single "
        f"file, here the one for UEFI x64{bios_hint}. "
        "Keep provd's proxy-DHCP server on (pxe.enabled): iPXE uses its replies.",
        text=form(fields),
    )


def mikrotik(server: BootServer) -> Snippet:
    """Return the MikroTik RouterOS commands that make machines PXE-boot from provd."""
    # RouterOS expands variables in double quotes.
    script = server.script_url.replace("$", "\\$")
    options = [("provd-server", 66, str(server.address)), ("provd-script", 67, script)]
    sets = [("provd-ipxe", "provd-server,provd-script")]
    matchers = [("provd-ipxe", "77", "iPXE", "provd-ipxe")]
    for match in matches(server):
        options.append((f"{match.tag}-file", 67, match.file))
        names = ["provd-server", f"{match.tag}-file"]
        if match.http:
            options.append((f"{match.tag}-class", 60, "HTTPClient"))
            names.append(f"{match.tag}-class")
        sets.append((match.tag, ",".join(names)))
        matchers += [
            (f"{match.tag}-{number}", "93", f"0x{number:04x}", match.tag) for number in match.architectures
        ]
    lines = ["/ip dhcp-server option"]
    lines += [f"add name={name} code={code} value=\"s'{value}'\"" for name, code, value in options]
    lines.append("/ip dhcp-server option sets")
    lines += [f'add name={name} options="{names}"' for name, names in sets]
    lines.append("/ip dhcp-server matcher")
    lines += [
        f'add name={name} server=all code={code} value="{value}" option-set={option_set}'
        for name, code, value, option_set in matchers
    ]
    lines.append("/ip dhcp-server network")
    lines.append(f'set [find address="{server.subnet}"] next-server={server.address}')
    return Snippet(
        key="mikrotik",
        router="MikroTik RouterOS 7.4 and newer",
        where="Run this in a terminal on the router. The matcher for iPXE must stay first.",
        text="\n".join(lines) + "\n",
    )


def form(fields: Mapping[str, str]) -> str:
    """Format the fields of a settings page as aligned lines of name and value. Empty fields are left out."""
    width = max(len(name) for name in fields)
    return "".join(f"{name:{width}}  {value}\n" for name, value in fields.items() if value)


MAKERS: Sequence[Callable[[BootServer], Snippet]] = (
    openwrt,
    dnsmasq,
    pfsense,
    opnsense,
    mikrotik,
    unifi,
    isc,
    kea,
)
