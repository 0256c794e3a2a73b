"""Checks an answer file like the Proxmox installer, for a given machine.

`check_answer` raises the errors of the real installer (8.2.6 to 9.2.7) before a disk is erased. It also
accepts the same mistakes, such as an invalid hash, a gateway of another address family, or an address without
prefix length.
"""

import tomllib
from collections.abc import Mapping
from ipaddress import ip_interface

from attrs import frozen

from deploy.lab.machine.answer_file.answer_keys import (
    DISK_SETUP,
    FIRST_BOOT,
    FQDN_TABLE,
    GLOBAL,
    INSTALLERS,
    NETWORK,
    PINNING,
    SECTIONS,
    WEBHOOK,
    Table,
    Version,
    address,
    check_fqdn,
    check_pins,
    text,
)
from deploy.lab.machine.answer_file.disk_rules import check_disk_setup, select_disks
from deploy.lab.machine.answer_file.udev_filters import first_match
from deploy.lab.machine.errors import InstallerRefused
from deploy.lab.machine.hardware import Disk, Hardware, Nic
from provd.domain.hosts import IPAddress, IPInterface
from provd.domain.provisioning.timezones import TIMEZONE_SINCE


@frozen(kw_only=True)
class NetworkOrder:
    """The network configuration of vmbr0. `pins` are NIC names by MAC."""

    nic: Nic
    cidr: IPInterface
    gateway: IPAddress
    dns: IPAddress
    pins: Mapping[str, str]
    static: bool


@frozen(kw_only=True)
class WebhookOrder:
    url: str
    cert_fingerprint: str | None = None
    auth_token: str | None = None


@frozen(kw_only=True)
class FirstBootOrder:
    """`url` is None for a script on the ISO."""

    url: str | None
    ordering: str
    cert_fingerprint: str | None = None


@frozen(kw_only=True)
class InstallOrder:
    """The installation that an accepted answer file describes. `sizes` are in GiB, by their keys."""

    fqdn: str
    country: str
    keyboard: str
    timezone: str
    mailto: str
    root_password: str | None
    root_password_hashed: str | None
    root_ssh_keys: tuple[str, ...]
    reboot_on_error: bool
    reboot_mode: str
    subscription_key: str | None
    network: NetworkOrder
    filesystem: str
    raid: str | None
    sizes: dict[str, float]
    disks: tuple[Disk, ...]
    webhook: WebhookOrder | None
    first_boot: FirstBootOrder | None

    @property
    def hdsize(self) -> float | None:
        return self.sizes.get("hdsize")

    @property
    def hostname(self) -> str:
        return self.fqdn.partition(".")[0]

    @property
    def filesystem_name(self) -> str:
        """The format in the webhook: `ext4`, `zfs (RAID1)`, `btrfs (RAID0)`."""
        return self.filesystem if self.raid is None else f"{self.filesystem} ({self.raid.upper()})"


def check_answer(answer: str, release: str, machine: Hardware) -> InstallOrder:
    """Read a TOML answer file like the installer of `release`, such as "9.2" (see `INSTALLERS`).

    Raises `InstallerRefused` like that installer.
    """
    try:
        document = tomllib.loads(answer)
    except (ValueError, RecursionError) as error:
        raise InstallerRefused(f"failed parsing answer file: {error}") from error
    return check_document(document, release, machine)


def check_document(document: object, release: str, machine: Hardware) -> InstallOrder:
    """The same for a parsed answer file, for example from JSON (9.2.0 and later)."""
    installer = INSTALLERS[release]
    sections = Table(document, "answer", SECTIONS, installer)
    general = Table(sections.values["global"], "global", GLOBAL, installer)
    disk_setup = Table(sections.values["disk-setup"], "disk-setup", DISK_SETUP, installer)
    webhook = sections.values.get("post-installation-webhook")
    first_boot = sections.values.get("first-boot")

    _check_passwords(general, installer)
    timezone = general.text("timezone") or ""
    if TIMEZONE_SINCE.get(timezone, (0, 0)) > installer[:2]:
        raise InstallerRefused(f"global.timezone: timezone {timezone!r} is not valid")
    raid, sizes = check_disk_setup(disk_setup, installer)
    network = _network(sections.values["network"], installer, machine)
    return InstallOrder(
        fqdn=_fqdn(general.values["fqdn"], installer, machine),
        country=general.text("country") or "",
        keyboard=general.text("keyboard") or "",
        timezone=timezone,
        mailto=general.text("mailto") or "",
        root_password=general.text("root-password"),
        root_password_hashed=general.text("root-password-hashed"),
        root_ssh_keys=general.texts("root-ssh-keys"),
        reboot_on_error=general.flag("reboot-on-error"),
        reboot_mode=general.text("reboot-mode") or "reboot",
        subscription_key=general.text("subscription-key"),
        network=network,
        filesystem=disk_setup.text("filesystem") or "",
        raid=raid,
        sizes=sizes,
        disks=select_disks(disk_setup, raid, machine),
        webhook=None if webhook is None else _webhook(webhook, installer),
        first_boot=None if first_boot is None else _first_boot(first_boot, installer),
    )


def _check_passwords(general: Table, installer: Version) -> None:
    """Exactly one of them, with at least eight bytes since 8.4.0. Hashes are not checked: "" is valid
    (9.2.7)."""
    password = general.text("root-password")
    hashed = general.text("root-password-hashed")
    if (password is None) == (hashed is None):
        raise InstallerRefused("global: exactly one of root-password and root-password-hashed must be set")
    if password is not None and installer >= (8, 4, 0) and len(password.encode()) < 8:
        raise InstallerRefused("global.root-password: must be at least 8 characters long")


def _fqdn(raw: object, installer: Version, machine: Hardware) -> str:
    """A name, or since 8.4.3 a table for the host name from DHCP. A domain in the answer file has
    priority."""
    if isinstance(raw, str):
        return check_fqdn(raw, "global.fqdn")
    if installer < (8, 4, 3):
        raise InstallerRefused("global.fqdn: invalid type, expected a string")
    table = Table(raw, "global.fqdn", FQDN_TABLE, installer)
    domain = table.text("domain")
    if domain == "" and installer >= (9, 0, 5):
        domain = None
    if domain is None and table.text("source") is None:
        raise InstallerRefused("global.fqdn: neither source nor domain is set")
    lease = machine.lease
    if not lease.hostname:
        raise InstallerRefused("global.fqdn: no host name received from DHCP")
    domain = domain or lease.domain
    if not domain:
        raise InstallerRefused("global.fqdn: no domain received from DHCP and none configured")
    try:
        return check_fqdn(f"{lease.hostname}.{domain}", "global.fqdn")
    except InstallerRefused:
        return "pve.example.invalid"  # the real installer falls back silently


def _network(raw: object, installer: Version, machine: Hardware) -> NetworkOrder:
    """vmbr0's address: from the answer file for the matching NIC, or the current lease made static."""
    default = {} if installer >= (9, 2, 0) else {"source": "from-dhcp"}
    source = text((default | raw).get("source"), "network.source") if isinstance(raw, dict) else ""
    if source not in NETWORK:
        raise InstallerRefused("network: `source` must be from-dhcp or from-answer")
    table = Table(raw, "network", NETWORK[source], installer)
    pinning = table.values.get("interface-name-pinning")
    pins = {} if pinning is None else _pins(pinning, installer, machine)
    if source == "from-dhcp":
        lease = machine.lease
        return NetworkOrder(
            nic=machine.nics[0],
            cidr=ip_interface(lease.cidr),
            gateway=address(lease.gateway, "lease"),
            dns=address(lease.dns, "lease"),
            pins=pins,
            static=False,
        )
    filters = table.map("filter")
    if not filters:
        raise InstallerRefused("network.filter: no filter defined")
    nic = first_match(filters, sorted(machine.nics, key=lambda nic: nic.name))
    if nic is None:
        raise InstallerRefused("network.filter: filter did not match any network interface")
    found = table.values
    return NetworkOrder(
        nic=nic,
        cidr=ip_interface(str(found["cidr"])),
        gateway=address(str(found["gateway"]), "network.gateway"),
        dns=address(str(found["dns"]), "network.dns"),
        pins=pins,
        static=True,
    )


def _pins(raw: object, installer: Version, machine: Hardware) -> dict[str, str]:
    """The new names of all NICs: from the mapping, else `nic` and a number.

    With `enabled = false` the mapping is ignored, but 9.2 still renames the NICs.
    """
    table = Table(raw, "network.interface-name-pinning", PINNING, installer)
    enabled = table.flag("enabled")
    if not enabled and installer < (9, 2, 0):
        return {}
    wanted = check_pins(table.map("mapping") or {}) if enabled else {}
    return {nic.mac: wanted.get(nic.mac, f"nic{number}") for number, nic in enumerate(machine.nics)}


def _webhook(raw: object, installer: Version) -> WebhookOrder:
    table = Table(raw, "post-installation-webhook", WEBHOOK, installer)
    return WebhookOrder(
        url=table.text("url") or "",
        cert_fingerprint=table.text("cert-fingerprint"),
        auth_token=table.text("auth-token"),
    )


def _first_boot(raw: object, installer: Version) -> FirstBootOrder:
    table = Table(raw, "first-boot", FIRST_BOOT, installer)
    from_url = table.text("source") == "from-url"
    if from_url and table.text("url") is None:
        raise InstallerRefused("first-boot: source from-url needs a url")
    return FirstBootOrder(
        url=table.text("url") if from_url else None,
        ordering=table.text("ordering") or "fully-up",
        cert_fingerprint=table.text("cert-fingerprint"),
    )
