"""The installation plan of a machine, and the rules for a valid one.

The installer stops in a root shell if it rejects the answer file, and some errors it does not detect at all,
such as an invalid hash or a static address without prefix length. So every value is validated as soon as it
is entered. This module is independent of the format of the answer file.

Source of the tables: the Proxmox installer, 8.4 to 9.2.
"""

import re
from collections import Counter
from collections.abc import Mapping

from attrs import field, frozen

from provd.domain.disks.names import NameForm, form_of
from provd.domain.disks.names import parse_disk as parse_disk
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac, StaticAddress
from provd.domain.provisioning.disk_options import DiskOptions
from provd.domain.provisioning.products import Product
from provd.domain.provisioning.raid import RAIDS as RAIDS
from provd.domain.provisioning.raid import parse_raid as parse_raid
from provd.domain.provisioning.timezones import TIMEZONES
from provd.domain.text.secrets import Secret


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


KEYBOARDS = _words(
    "de de-ch dk en-gb en-us es fi fr fr-be fr-ca fr-ch hu is it jp lt mk nl no pl pt pt-br se si tr"
)

COUNTRIES = _words(
    """
    ad ae af ag ai al am ao aq ar as at au aw ax az ba bb bd be bf bg bh bi bj bl bm bn bo bq br bs bt bv bw
    by bz ca cc cd cf cg ch ci ck cl cm cn co cr cu cv cw cx cy cz de dj dk dm do dz ec ee eg eh er es et fi
    fj fk fm fo fr ga gb gd ge gf gg gh gi gl gm gn gp gq gr gs gt gu gw gy hk hm hn hr ht hu id ie il im in
    io iq ir is it je jm jo jp ke kg kh ki km kn kp kr kw ky kz la lb lc li lk lr ls lt lu lv ly ma mc md me
    mf mg mh mk ml mm mn mo mp mq mr ms mt mu mv mw mx my mz na nc ne nf ng ni nl no np nr nu nz om pa pe pf
    pg ph pk pl pm pn pr ps pt pw py qa re ro rs ru rw sa sb sc sd se sg sh si sj sk sl sm sn so sr ss st sv
    sx sy sz tc td tf tg th tj tk tl tm tn to tr tt tv tw tz ua ug um us uy uz va vc ve vg vi vn vu wf ws ye
    yt za zm zw
    """
)
"""ISO 3166-1 alpha-2."""

_DOMAIN_LABEL = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")
_NIC_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_]{1,14}")
# The expression for <input type=email> in the HTML standard, which the installer uses too.
_MAIL = re.compile(
    r"[A-Za-z0-9.!#$%&'*+/=?^_`{|}~-]+@[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?"
    r"(\.[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?)*"
)
_CRYPT64 = "[./0-9A-Za-z]"
_HASHES = re.compile(
    rf"\$6\$(rounds=[0-9]{{4,9}}\$)?{_CRYPT64}{{1,16}}\${_CRYPT64}{{86}}"
    rf"|\$5\$(rounds=[0-9]{{4,9}}\$)?{_CRYPT64}{{1,16}}\${_CRYPT64}{{43}}"
    rf"|\$(y|gy)\${_CRYPT64}+\${_CRYPT64}{{1,86}}\${_CRYPT64}{{43}}"
    rf"|\$7\${_CRYPT64}{{12,97}}\${_CRYPT64}{{43}}"
    rf"|\$2[aby]\$[0-9][0-9]\${_CRYPT64}{{53}}"
)


@frozen(kw_only=True)
class InstallPlan:
    """All settings for the installer. The functions below have validated each of them."""

    product: Product = Product.PVE
    hostname: str
    domain: str
    country: str
    keyboard: str
    timezone: str
    mailto: str
    root_password_hash: Secret
    root_ssh_keys: tuple[str, ...] = ()
    address: StaticAddress | None
    """None: the installer keeps its DHCP lease as a static address."""
    management_nic: str | None
    """None: the NIC with `management_mac`."""
    management_mac: Mac | None = None
    """None: the registered MAC."""
    filesystem: str
    raid: str | None
    disks: tuple[str, ...]
    disk_options: DiskOptions | None = None
    installer_arguments: tuple[str, ...] = ()
    """Arguments for the installer's kernel."""
    was_node: bool = False
    """Whether the host was a node whose running system provd has read."""
    reboot_on_error: bool = True
    """False: the installer waits in a root shell, with the error on its screen."""
    sources: Mapping[str, str] = field(factory=dict, eq=False)
    """Where the values come from, in words, by the names of these fields."""

    @property
    def fqdn(self) -> str:
        return f"{self.hostname}.{self.domain}"


# --- single values: each function returns the canonical form or raises `Invalid` --------------------


def parse_country(text: str) -> str:
    code = text.strip().lower()
    if code not in COUNTRIES:
        hint = "; the United Kingdom is gb" if code == "uk" else ""
        raise Invalid(
            f"{text[:40]!r} is not a country code of two letters (ISO 3166-1), like de{hint}", "country"
        )
    return code


def parse_keyboard(text: str) -> str:
    layout = text.strip().lower()
    if layout not in KEYBOARDS:
        raise Invalid(
            f"{text[:40]!r} is not a keyboard layout of the installer: {', '.join(sorted(KEYBOARDS))}",
            "keyboard",
        )
    return layout


def parse_timezone(text: str) -> str:
    """Return the name of a time zone, like Europe/Vienna or UTC, or raise `Invalid`.

    The installer accepts neither Etc/UTC nor old aliases.
    """
    zone = text.strip()
    if zone not in TIMEZONES:
        raise Invalid(
            f"{text[:40]!r} is not a time zone of the installer: use a name like Europe/Vienna, or UTC",
            "timezone",
        )
    return zone


def parse_mailto(text: str) -> str:
    address = text.strip()
    if _MAIL.fullmatch(address) is None or len(address) > 254:
        raise Invalid(f"{text[:80]!r} is not a mail address like root@example.org", "mailto")
    if address == "mail@example.invalid":
        raise Invalid("mail@example.invalid is the installer's placeholder, which it rejects", "mailto")
    return address


def parse_domain(text: str) -> str:
    """Return a domain as DNS labels in lower case, or raise `Invalid`.

    Host name and domain together can have 253 characters.
    """
    domain = text.strip().lower()
    if len(domain) > 189 or not all(_DOMAIN_LABEL.fullmatch(label) for label in domain.split(".")):
        raise Invalid(
            f"{text[:80]!r} is not a domain: use letters, digits and hyphens, separated by dots, like "
            "lab.example",
            "domain",
        )
    return domain


def parse_filesystem(text: str) -> str:
    name = text.strip().lower()
    if name not in RAIDS:
        raise Invalid(f"{text[:40]!r} is not a file system: one of {', '.join(RAIDS)}", "filesystem")
    return name


def parse_nic_name(text: str) -> str:
    """Return a NIC name that the installer can pin (2 to 15 characters), or raise `Invalid`."""
    name = text.strip()
    if _NIC_NAME.fullmatch(name) is None:
        raise Invalid(f"{text[:40]!r} is not a NIC's name like enp1s0 or eno1", "management_nic")
    return name


def parse_root_password_hash(text: str) -> Secret:
    """Validate a crypt(5) hash: yescrypt, gost-yescrypt, scrypt, SHA-512, SHA-256 or bcrypt.

    The installer accepts any text, and nobody could log in with an invalid hash. Raises `Invalid`, which does
    not show the hash.
    """
    value = text.strip()
    if not value:
        problem = "there is no root password hash"
    elif value.startswith("$1$"):
        problem = "the root password hash is MD5, which is broken"
    elif _HASHES.fullmatch(value) is None:
        problem = (
            "the root password hash is not a complete crypt(5) hash; plain passwords are not allowed here"
        )
    else:
        return Secret(value)
    raise Invalid(f"{problem}: make one with `mkpasswd -m yescrypt`", "root_password_hash")


# --- combinations -----------------------------------------------------------------------------------


def check_plan(plan: InstallPlan) -> None:
    """Raise `Invalid` if the plan's disks, file system, address or name do not fit together."""
    _check_disks(plan)
    if plan.filesystem == "btrfs" and plan.product is not Product.PVE:
        raise Invalid(f"{plan.product.label} does not support btrfs: use ext4, xfs or zfs", "filesystem")
    if plan.address is not None:
        check_address(plan.address, was_node=plan.was_node)
    if len(plan.fqdn) > 253:
        raise Invalid(f"{plan.fqdn[:40]}… has {len(plan.fqdn)} characters; at most 253 are allowed", "domain")


def _check_disks(plan: InstallPlan) -> None:
    """Raise `Invalid` if a disk is named twice, or file system, RAID level and number of disks do not fit."""
    levels = RAIDS.get(plan.filesystem)
    if levels is None:
        raise Invalid(f"{plan.filesystem[:40]!r} is not a file system", "filesystem")
    if not plan.disks:
        raise Invalid("no disk is selected", "disks")
    for disk, times in Counter(plan.disks).items():
        if times > 1 and form_of(disk) is not NameForm.RULE:
            raise Invalid(f"{disk} is named {times} times", "disks")
    count = len(plan.disks)
    if not levels:
        if plan.raid is not None:
            raise Invalid(f"{plan.filesystem} has no RAID levels: use zfs or btrfs for {plan.raid}", "raid")
        if count != 1:
            raise Invalid(f"{plan.filesystem} takes exactly one disk, not {count}", "disks")
        return
    fewest = levels.get(plan.raid or "")
    if fewest is None:
        raise Invalid(
            f"{plan.filesystem} needs a RAID level, one of {', '.join(levels)}; "
            f"{plan.raid or 'none'} is not one of them",
            "raid",
        )
    if count < fewest:
        raise Invalid(f"{plan.raid} on {plan.filesystem} needs at least {fewest} disks, not {count}", "disks")
    if plan.raid == "raid10" and count % 2:
        raise Invalid(f"raid10 needs an even number of disks, not {count}", "disks")


def check_address(address: StaticAddress, *, was_node: bool) -> None:
    """Raise `Invalid` unless the address is a host's address with its gateway in the same network.

    The installer does not check this, and the host would be unreachable.
    """
    cidr = address.cidr
    network = address.cidr.network
    if network.num_addresses == 1:
        raise Invalid(f"{cidr} has no prefix length: write it like {cidr.ip}/24", "address")
    if network.num_addresses > 2 and cidr.ip in (network.network_address, network.broadcast_address):
        raise Invalid(f"{cidr.ip} is the first or last address of {network}, not a host's", "address")
    # The installer insists on a gateway, so nodes in a network without a router often name themselves.
    if address.gateway == cidr.ip and not was_node:
        raise Invalid(f"the gateway {address.gateway} is the host itself", "gateway")
    if address.gateway not in network:
        raise Invalid(f"the gateway {address.gateway} is not in the host's network {network}", "gateway")
