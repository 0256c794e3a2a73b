"""Checks an answer file before it leaves provd: only keys that provd uses, each with an exact value.

This is independent of `answer.py`, which builds the answer. An installer that refuses an answer stops at the
machine's console, and one that misreads it erases the wrong disk. So this is stricter than the installer,
which accepts an address without its prefix length, a malformed password hash, and a filter that matches
several disks. Source: the Proxmox installer 8.4 to 9.2.
"""

import re
import tomllib
from collections.abc import Callable, Iterator, Mapping
from ipaddress import ip_interface
from typing import Annotated

from attrs import frozen
from cattrs import override

from provd.baremetal.images.installer_mode import TOKEN_SINCE
from provd.baremetal.installer.disk_setup import PROPERTIES
from provd.config.fields import machine_address
from provd.domain.errors import Invalid, Problem
from provd.domain.hosts import IPAddress, IPInterface
from provd.domain.provisioning import install_plan
from provd.domain.provisioning.disk_options import BtrfsOptions, LvmOptions, ZfsOptions
from provd.domain.provisioning.timezones import TIMEZONE_SINCE
from provd.domain.text import wording
from provd.domain.text.input_parser import InputErrors, new_parser, parse, show_path
from provd.domain.text.secrets import Secret

Release = tuple[int, int]

PARSER = new_parser(strict=True)
STATIC_KEYS = ("cidr", "gateway", "dns", "filter")

_LABEL = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?"
_FQDN = re.compile(rf"(?!\d+\.)(?=.{{1,253}}$){_LABEL}(\.{_LABEL})+", re.ASCII)


def canonical(parse_text: Callable[[str], str]) -> Callable[[str], str]:
    """Return a validator that raises `Invalid` unless `parse_text` accepts a text and leaves it unchanged."""

    def check(text: str) -> str:
        if parse_text(text) != text:
            raise Invalid("is not in its canonical spelling")
        return text

    return check


def one_of(*words: str) -> Callable[[str], str]:
    """Return a validator that raises `Invalid` unless a text is one of `words`."""

    def check(text: str) -> str:
        if text not in words:
            raise Invalid(f"must be one of {', '.join(words)}")
        return text

    return check


def full_name(text: str) -> str:
    """Return `text` if it is a fully qualified domain name. Raises `Invalid` otherwise."""
    if not _FQDN.fullmatch(text):
        raise Invalid("must be a full name of at least two labels, the first not of digits alone")
    return text


def address_with_length(text: str) -> IPInterface:
    """Parse an IP address with its prefix length. Raises `Invalid` if the length is missing."""
    if not re.fullmatch("[0-9A-Fa-f.:]+/[0-9]{1,3}", text):
        raise Invalid("must be an IP address with its prefix length, like 192.0.2.21/24")
    return ip_interface(text)


def web_url(text: str) -> str:
    """Return `text` if it is an HTTP or HTTPS URL. Raises `Invalid` otherwise."""
    if not re.fullmatch(r"https?://(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+)(:[0-9]{1,5})?(/[!-~]*)?", text):
        raise Invalid("must be an http or https URL")
    return text


def whole_path(text: str) -> str:
    """Return `text` if it starts with /dev/. Raises `Invalid` otherwise.

    The installer compares only the end of a path: for it, `da` is /dev/sda.
    """
    if not text.startswith("/dev/"):
        raise Invalid("must be a whole path, like /dev/sda")
    return text


def one_property(properties: Mapping[str, str]) -> Mapping[str, str]:
    """Return a NIC filter if it has exactly one udev property, without wildcards. Raises `Invalid` otherwise.

    The installer takes the first device that matches any of the properties.
    """
    if len(properties) != 1:
        raise Invalid("must be a single property")
    [(name, value)] = properties.items()
    if not re.fullmatch("[A-Z][A-Z0-9_]{1,60}", name):
        raise Invalid("must be a property of udev")
    if set(value) & set("*?["):
        raise Invalid("has a pattern, which could match several devices")
    return properties


def one_property_each(properties: Mapping[str, str]) -> Mapping[str, str]:
    """Return a disk filter if each of its udev properties identifies one disk. Raises `Invalid` otherwise.

    Wildcards may only surround a disk's serial number or link.
    """
    for name, value in properties.items():
        if name not in PROPERTIES:
            raise Invalid(f"must identify each disk by one of {', '.join(PROPERTIES)}")
        if not re.fullmatch(r"(\*_)?[^*?[]+|\*?[^*?[]{6,}\*", value):
            raise Invalid("has a pattern, which could match several devices")
    return properties


@frozen(kw_only=True)
class Global:
    fqdn: Annotated[str, full_name]
    country: Annotated[str, canonical(install_plan.parse_country)]
    keyboard: Annotated[str, canonical(install_plan.parse_keyboard)]
    timezone: Annotated[str, canonical(install_plan.parse_timezone)]
    mailto: Annotated[str, canonical(install_plan.parse_mailto)]
    root_password: Annotated[
        Secret, override(rename="root-password-hashed"), install_plan.parse_root_password_hash
    ]
    root_ssh_keys: Annotated[tuple[str, ...], override(rename="root-ssh-keys")] = ()
    reboot_on_error: Annotated[bool, override(rename="reboot-on-error")]


@frozen(kw_only=True)
class Network:
    source: Annotated[str, one_of("from-dhcp", "from-answer")]
    cidr: Annotated[IPInterface, address_with_length] | None = None
    gateway: Annotated[IPAddress, machine_address] | None = None
    dns: Annotated[IPAddress, machine_address] | None = None
    filter: Annotated[Mapping[str, str], one_property] | None = None

    def validation_errors(self) -> Iterator[Problem]:
        """Yield (key, reason) for static settings that do not fit `source`, and a gateway off the subnet."""
        static = self.source == "from-answer"
        for key in STATIC_KEYS:
            if (getattr(self, key) is not None) != static:
                yield (key,), "is missing" if static else "is only for from-answer"
        if self.cidr and self.gateway and self.gateway not in self.cidr.network:
            yield ("gateway",), f"is not in {self.cidr.network}"


@frozen(kw_only=True)
class ZfsTable(ZfsOptions):
    raid: str
    arc_max: Annotated[int | None, override(rename="arc-max")] = None


@frozen(kw_only=True)
class BtrfsTable(BtrfsOptions):
    raid: str


@frozen(kw_only=True)
class DiskSetup:
    filesystem: Annotated[str, one_of(*install_plan.RAIDS)]
    disks: Annotated[tuple[Annotated[str, whole_path], ...], override(rename="disk-list")] = ()
    filter: Annotated[Mapping[str, str], one_property_each] | None = None
    lvm: LvmOptions | None = None
    zfs: ZfsTable | None = None
    btrfs: BtrfsTable | None = None

    def validation_errors(self) -> Iterator[Problem]:
        """Yield (key, reason) for each conflict between disks, file system, options and RAID level."""
        if bool(self.disks) == bool(self.filter):
            yield (), "must have either disk-list or filter"
        if len(set(self.disks)) < len(self.disks):
            yield ("disk-list",), "names a disk twice"
        levels = install_plan.RAIDS[self.filesystem]
        count = len(self.disks or set((self.filter or {}).values())) or 1
        for name, options in (("zfs", self.zfs), ("btrfs", self.btrfs)):
            if options is not None and name != self.filesystem:
                yield (name,), f"is not for {self.filesystem}"
            elif options is None and name == self.filesystem:
                yield (name, "raid"), "is missing"
            elif options is not None and options.raid not in levels:
                yield (name, "raid"), f"must be one of {', '.join(levels)}"
            elif options is not None and count < levels[options.raid]:
                yield ("disk-list",), f"must name {levels[options.raid]} disks or more for {options.raid}"
            elif options is not None and options.raid == "raid10" and count % 2:
                yield ("disk-list",), "must name an even number of disks for raid10"
        if levels and self.lvm is not None:
            yield ("lvm",), f"is not for {self.filesystem}"
        if not levels and count != 1:
            yield ("disk-list",), f"must name one disk for {self.filesystem}, not {count}"


@frozen(kw_only=True)
class Webhook:
    url: Annotated[str, web_url]
    token: Annotated[str | None, override(rename="auth-token")] = None
    pin: Annotated[str | None, override(rename="cert-fingerprint")] = None


@frozen(kw_only=True)
class FirstBoot:
    source: Annotated[str, one_of("from-url")]
    ordering: Annotated[str, one_of("before-network", "network-online", "fully-up")]
    url: Annotated[str, web_url]
    pin: Annotated[str | None, override(rename="cert-fingerprint")] = None


@frozen(kw_only=True)
class AnswerFile:
    """A complete answer file.

    The installer requires three of these tables. provd needs all: without the others it learns nothing.
    """

    general: Annotated[Global, override(rename="global")]
    network: Network
    disk_setup: Annotated[DiskSetup, override(rename="disk-setup")]
    webhook: Annotated[Webhook, override(rename="post-installation-webhook")]
    first_boot: Annotated[FirstBoot, override(rename="first-boot")]


def validation_errors(text: str, release: Release) -> tuple[str, ...]:
    """Return what is wrong with an answer file for the installer of `release`. Empty if it is valid.

    The messages quote no secrets.
    """
    try:
        answer = parse(AnswerFile, tomllib.loads(text), PARSER)
    except InputErrors as exc:
        return tuple(f"{show_path(path)}: {reason}" for path, reason in exc.found)
    except (ValueError, RecursionError) as exc:
        return (f"the answer is not TOML: {type(exc).__name__}",)
    zone = answer.general.timezone
    newer = {
        f"global.timezone: {zone}": TIMEZONE_SINCE.get(zone, release),
        "post-installation-webhook.auth-token:": TOKEN_SINCE if answer.webhook.token else release,
    }
    return tuple(
        f"{what} needs an installer of {wording.release(since)} or later, not {wording.release(release)}"
        for what, since in newer.items()
        if since > release
    )
