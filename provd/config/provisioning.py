"""Reads provisioning.yaml. A `ConfigError` names file, line, key and reason.

The file names the secrets; they are read from files or systemd credentials. Changes take effect at the next
start.
"""

import os
from collections.abc import Iterator, Mapping
from enum import StrEnum
from ipaddress import IPv4Address, IPv4Network, IPv6Address, ip_address
from pathlib import Path
from typing import Annotated, Any
from urllib.parse import urlsplit

import attrs
import yaml
from attrs import define, evolve, field, frozen

from provd.config.deadlines import Deadlines
from provd.config.fields import (
    Country,
    Domain,
    Filesystem,
    Keyboard,
    ListenAddress,
    Mailto,
    Port,
    PublicUrl,
    Raid,
    Size,
    Subnet,
    Timezone,
    WebUrl,
    fingerprint,
    guest_id,
    host_header,
    interface_name,
    machine_address,
    on_or_off,
    show_duration,
    user_name,
)
from provd.config.inventory import InfrastructureSection, Numeral
from provd.config.notify import HeartbeatSection, NotifyTarget
from provd.config.yaml_file import Document
from provd.domain.baremetal.architectures import Architecture
from provd.domain.errors import ConfigError, Invalid, Problem
from provd.domain.hosts import IPAddress, parse_file_name
from provd.domain.notifications import target_name
from provd.domain.provisioning import install_plan
from provd.domain.provisioning.ssh_keys import parse_ssh_public_key
from provd.domain.text.input_parser import NOT_A_KEY
from provd.domain.text.printable import printable
from provd.domain.text.secrets import MASK, Secret
from provd.system.small_files import LARGEST_CREDENTIAL, decode_text, error_reason, exists, read_file

DEFAULT_CONFIG = Path("/etc/provd/provisioning.yaml")


@frozen(kw_only=True)
class ServerSection:
    """The section `server`: where provd listens, and under which names it is reached."""

    public_url: PublicUrl
    """The URL at which machines reach provd, like `http://192.168.1.100:8080`. Not set: provd uses its own
    address.
    """
    listen: ListenAddress = "0.0.0.0:8080"
    """The address and port of the dashboard and the API. IPv6 needs brackets: `[::]:8080`."""
    auth: Annotated[bool, on_or_off] = True
    """Require a sign-in or a token. If it is off, anyone who reaches the port can erase every host."""
    allowed_hosts: tuple[Annotated[str, host_header], ...] = ()
    """Other names under which browsers may open provd, with or without a port."""
    image_listen: ListenAddress = "0.0.0.0:8081"
    """The address and port from which machines download kernel, initrd and ISO."""
    image_url: WebUrl = ""
    """How machines reach `image_listen`. Empty: by `public_url`'s host, in plain HTTP."""

    @property
    def listen_host(self) -> str:
        return self.listen.rpartition(":")[0].strip("[]")

    @property
    def listen_port(self) -> int:
        return int(self.listen.rpartition(":")[2])

    @property
    def host_headers(self) -> frozenset[str]:
        """Return the accepted values of `Host:`, in lower case. Others are DNS rebinding.

        A name without a port in `allowed_hosts` is also accepted with the ports of `listen` and `public_url`.
        """
        public = urlsplit(self.public_url.lower())
        public_port = public.port or {"http": 80, "https": 443}[public.scheme]
        names = {(public.netloc.removesuffix(f":{public.port}"), public_port)}
        names |= {(name, self.listen_port) for name in ("localhost", "127.0.0.1", "[::1]")}
        without_port = {name for name in self.allowed_hosts if ":" not in name.rpartition("]")[2]}
        names |= {(name, port) for name in without_port for port in (public_port, self.listen_port)}
        # Clients leave out the port that a scheme implies (RFC 9110 §7.2).
        portless = {name for name, port in names if port in (80, 443)}
        return frozenset({f"{name}:{port}" for name, port in names} | portless | set(self.allowed_hosts))


@frozen(kw_only=True)
class HttpsSection:
    """HTTPS for browsers and programs. `server.listen` accepts both HTTP, for machines, and HTTPS."""

    enabled: Annotated[bool, on_or_off] = True
    """Serve HTTPS for browsers and programs. Machines use HTTP on the same port."""
    listen: ListenAddress | None = None
    """An additional address and port for HTTPS, like `0.0.0.0:443`."""
    url: PublicUrl = ""
    """The URL for browsers. Empty: HTTPS at the host of `server.public_url`. Set it if a reverse proxy
    serves that URL.
    """
    certificate_file: Path | None = None
    """Your own certificate chain in PEM format. None: provd creates a certificate."""
    key_file: Path | None = None
    """The private key in PEM format. Required with `certificate_file`."""
    trusted_proxies: tuple[Annotated[IPAddress, machine_address], ...] = ()
    """The addresses of reverse proxies that report the client's address and scheme. They need `url`."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the key and reason for each HTTPS setting that is invalid, incomplete or has no effect."""
        if self.url and not self.url.startswith("https://"):
            yield ("url",), "must begin with https://"
        if not self.enabled and self != HttpsSection(enabled=False):
            yield ("enabled",), "is off, so the other keys of this section have no effect: remove them"
        if self.trusted_proxies and not self.url:
            yield ("url",), "is missing: the URL of the reverse proxy"
        if self.certificate_file is None and self.key_file is not None:
            yield ("certificate_file",), "is missing: the certificate for https.key_file"
        if self.key_file is None and self.certificate_file is not None:
            yield ("key_file",), "is missing: the key for https.certificate_file"


class Unknown(StrEnum):
    """How provd answers the PXE boot request of an unregistered machine."""

    IGNORE = "ignore"
    """No answer, and no record."""
    LOG = "log"
    """No answer. The machine is listed as discovered."""
    MENU = "menu"
    """A menu on its screen, which continues with the local disk after a while."""


@frozen(kw_only=True)
class PxeSection:
    """The section `pxe`: whether and on which network provd answers PXE boot requests."""

    enabled: bool = True
    """Answer PXE boot requests with proxy DHCP and TFTP. It stays off until you set `interface` and `subnet`,
    or confirm the network in the dashboard.
    """
    interface: Annotated[str, interface_name] | None = None
    """The interface of provd's machine in the LAN of the hosts. Required for PXE boot."""
    subnet: Subnet | None = None
    """The IPv4 subnet of that LAN, like `192.168.1.0/24`. Required for PXE boot."""
    unknown: Unknown = Unknown.LOG
    """What provd does with an unregistered machine. `log` lists it as discovered. `menu` also shows a menu on
    its screen, and can learn its model.
    """
    loader_dir: Path = Path("/usr/lib/ipxe")
    """The directory of the iPXE builds. The default includes those that `provd setup` has unpacked."""
    loaders: Mapping[Architecture, Annotated[str, parse_file_name]] = frozendict()
    """File names in `loader_dir` that replace the default build, by architecture."""

    @property
    def lan(self) -> tuple[str, IPv4Network]:
        """Return the interface and subnet for PXE boot. Only valid if `enabled` is true."""
        assert self.interface is not None, "validation_errors() reported it"
        assert self.subnet is not None, "validation_errors() reported it"
        return self.interface, self.subnet

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the key and reason if PXE boot is enabled without an interface or a subnet."""
        for name in ("interface", "subnet"):
            if self.enabled and getattr(self, name) is None:
                yield (name,), "is missing; set pxe.enabled: false to run without PXE boot"


@frozen(kw_only=True)
class ProxmoxSection:
    """The section `proxmox`: the cluster, how its nodes are treated, and where installers come from."""

    existing_node: Annotated[IPAddress, machine_address] | None = None
    """The address of a node of the cluster. None: provd uses the cluster that you have connected or created
    with it. Without any cluster, it manages the first node that it installs.
    """
    join_fingerprint: Annotated[str, fingerprint] = ""
    """The SHA-256 fingerprint of that node's API certificate. Required with `existing_node`."""
    drain: bool = True
    """Migrate a node's guests before its rebuild. It is the default for rebuilds that do not set `drain`."""
    sign_in: bool = True
    """The accounts of the cluster can sign in to provd."""
    snapshots: bool = True
    """Make a configuration backup of each node daily and after each operation."""
    archive_limit: Size = 4 << 30
    """The size limit for the files that a rebuild archives because it does not restore them. 0: it archives
    none.
    """
    own_guest: Annotated[int, guest_id] | None = None
    """The guest in which provd runs; 0 for none. None: provd finds it by its MAC address."""
    installer_url: WebUrl = ""
    """Another web server that has vmlinuz, initrd.img and proxmox.iso, from Proxmox's `prepare-iso --pxe`.
    Empty: provd's own images.
    """
    api_port: Port = 8006
    """The port of the Proxmox VE API on the nodes."""
    iso_mirror: WebUrl = ""
    """A web directory with the ISOs and their SHA256SUMS. Empty: the one of Proxmox."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the key and reason if only one of `existing_node` and `join_fingerprint` is set."""
        if self.existing_node is not None and not self.join_fingerprint:
            yield ("join_fingerprint",), "is missing: provd needs it to verify the cluster's certificate"
        if self.existing_node is None and self.join_fingerprint:
            yield ("existing_node",), "is missing; without a cluster, remove join_fingerprint too"


@frozen(kw_only=True)
class CredentialsSection:
    """The section `credentials`: root's access to new hosts, and the files with provd's secrets."""

    root_password_hash: Annotated[Secret, install_plan.parse_root_password_hash] | None = None
    """The root password of new hosts, hashed as by `mkpasswd -m yescrypt`. Rebuilds are blocked without one.
    """
    cluster_password_file: Path | None = None
    """A file with the cluster's root password, for joins. None: the systemd credential `cluster-password`.
    After `provd cluster connect`, you need none of the three cluster files.
    """
    cluster_token_file: Path | None = None
    """A file with an API token, `USER@REALM!ID=SECRET`. The token and its user both need the role
    PVEAuditor on `/`. None: the systemd credential `cluster-token`.
    """
    cluster_ssh_key_file: Path | None = None
    """A file with a private ed25519 key that the nodes accept for root. None: the systemd credential
    `cluster-ssh-key`.
    """
    infrastructure_token_file: Path | None = None
    """A file with the inventory service's token. None: the systemd credential `infrastructure-token`."""
    root_ssh_keys: tuple[Annotated[str, parse_ssh_public_key], ...] = ()
    """Public SSH keys for root on new hosts. A join removes them, so use `profile.ssh_keys` for nodes."""


@frozen(kw_only=True)
class InstallSection:
    """Defaults for hosts and server types that do not set these."""

    domain: Domain = "home.arpa"
    """The DNS domain after the host name. A node keeps its old one instead."""
    country: Country = "us"
    """The country code for the installer, in two letters."""
    keyboard: Keyboard = "en-us"
    """The keyboard layout of the console, like `de`."""
    timezone: Timezone = "UTC"
    """The time zone, like `Europe/Vienna`. A node keeps its old one instead."""
    mailto: Mailto = "root@localhost"
    """The address that gets root's mail."""
    filesystem: Filesystem = "ext4"
    """The file system of the system disk: `ext4`, `xfs`, `zfs` or `btrfs`. A node keeps its old one instead,
    if provd can repeat its layout.
    """
    raid: Raid | None = None
    """The RAID level for zfs and btrfs: `raid0`, `raid1` or `raid10`; for zfs also `raidz-1` to `raidz-3`.
    A node keeps its old one instead, if provd can repeat its layout.
    """


@define(kw_only=True)
class SshSection:
    """The section `ssh`: the user and port for the nodes.

    `Settings` changes the port when provd finds another one. Keep no copy of it.
    """

    user: Annotated[str, user_name] = "root"
    """The user as whom provd logs in to nodes. A new system has only root."""
    port: Port = 22
    """The SSH port of the nodes."""


@frozen(kw_only=True)
class PathsSection:
    """The section `paths`. Relative paths in the file are relative to the file; here they are resolved."""

    state_dir: Path = Path("/var/lib/provd")
    """The directory for the database and the images. systemd's `StateDirectory=` replaces the default."""
    server_types: Path = Path("server-types.yaml")
    """The file with the server types."""

    @property
    def images_dir(self) -> Path:
        return self.state_dir / "images"

    @property
    def database(self) -> Path:
        return self.state_dir / "provd.db"

    @property
    def archives(self) -> Path:
        """Return the path of the database with the archived files of hosts."""
        return self.state_dir / "archives.db"


class NewMachines(StrEnum):
    """What a machine needs before it joins the cluster, unless it is known."""

    CONFIRM = "confirm"
    """An operator confirms it."""
    TRUST = "trust-first-use"
    """Nothing, for closed labs."""


@define(kw_only=True)
class Config:
    """The whole configuration of provd, with a field for each section of provisioning.yaml.

    `Settings` replaces `install`, `credentials`, `identity`, `notify` and `heartbeat` while the daemon runs.
    Read them when they are needed, and keep no copy.
    """

    server: ServerSection
    https: HttpsSection = field(factory=HttpsSection)
    pxe: PxeSection = field(factory=PxeSection)
    proxmox: ProxmoxSection = field(factory=ProxmoxSection)
    credentials: CredentialsSection = field(factory=CredentialsSection)
    infrastructure: InfrastructureSection = field(factory=InfrastructureSection)
    install: InstallSection = field(factory=InstallSection)
    notify: Mapping[Annotated[str, target_name], NotifyTarget] = frozendict()
    """The targets of notifications, each under a name of your choice."""
    heartbeat: HeartbeatSection = field(factory=HeartbeatSection)
    ssh: SshSection = field(factory=SshSection)
    paths: PathsSection = field(factory=PathsSection)
    deadlines: Deadlines = field(factory=Deadlines)
    identity: NewMachines = NewMachines.CONFIRM
    """With `confirm`, an unknown machine joins the cluster only after you have confirmed it or registered its
    serial number, unless the operation was started with `trust_first_machine`. With `trust-first-use`, it
    always joins at once, which is only safe in a closed lab.
    """
    source: Annotated[Path, NOT_A_KEY] = Path()
    certificate_fingerprint: Annotated[str, NOT_A_KEY] = ""
    """SHA-256 of the certificate at `server.listen`, which the daemon sets. Empty: no HTTPS."""
    direct_https_url: Annotated[str, NOT_A_KEY] = field(default="", eq=False)
    """`server.public_url` with HTTPS, if the daemon has found its own certificate there."""
    document: Annotated[Document | None, NOT_A_KEY] = field(default=None, eq=False, repr=False)
    stored: Annotated[Mapping[str, object], NOT_A_KEY] = field(factory=dict, eq=False, repr=False)
    """The stored settings that it was built from."""
    network_confirmed: Annotated[bool, NOT_A_KEY] = True
    """Whether somebody has decided about PXE boot. Until then it is off."""

    @property
    def dashboard_url(self) -> str:
        """Return the URL at which people reach provd: the HTTPS URL if there is one, else the public URL."""
        return self.known_https_url or self.server.public_url

    @property
    def known_https_url(self) -> str:
        """Return the URL at which HTTPS is known to work for people, or an empty text."""
        return self.https.url or self.direct_https_url

    @property
    def shows_own_certificate(self) -> bool:
        """Whether browsers see the certificate that provd created."""
        behind_proxy = self.https.trusted_proxies and self.https.listen is None
        return bool(self.known_https_url) and self.https.certificate_file is None and not behind_proxy

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the errors of the section `pxe`, also if the file does not have that section."""
        # The default of a missing section is not checked otherwise.
        yield from ((("pxe", *inner), reason) for inner, reason in self.pxe.validation_errors())


def load_config(path: Path, environ: Mapping[str, str]) -> Config:
    """Read a complete provisioning.yaml alone. Raises `ConfigError` with a line for every problem."""
    document = Document(path)
    return resolve(document.parse(Config), document, environ)


def resolve(config: Config, document: Document, environ: Mapping[str, str]) -> Config:
    """Make paths absolute, and fill in the defaults that depend on other keys.

    $STATE_DIRECTORY, which systemd sets (systemd.exec(5)), overrides the default state directory, but not
    the file.
    """
    here = document.source.absolute().parent
    state_dir = config.paths.state_dir
    if environ.get("STATE_DIRECTORY") and ("paths", "state_dir") not in document.lines:
        state_dir = Path(environ["STATE_DIRECTORY"].partition(":")[0])
    paths = PathsSection(state_dir=here / state_dir, server_types=here / config.paths.server_types)
    files = (
        "cluster_password_file",
        "cluster_token_file",
        "cluster_ssh_key_file",
        "infrastructure_token_file",
    )
    credentials = evolve(
        config.credentials,
        **{name: here / file for name in files if (file := getattr(config.credentials, name))},
    )
    # Plain HTTP for images, because Debian's iPXE does not trust provd's certificate.
    images = config.server.image_url or url_of("http", config.server, config.server.image_listen)
    server = evolve(config.server, image_url=images)
    https = config.https
    https = evolve(
        https,
        url=https.url or https_url(server, https),
        certificate_file=https.certificate_file and here / https.certificate_file,
        key_file=https.key_file and here / https.key_file,
    )
    notify = {name: target.relative_to(here) for name, target in config.notify.items()}
    config = evolve(config, server=server, https=https, paths=paths, credentials=credentials, notify=notify)
    return evolve(config, source=document.source, document=document)


def https_url(server: ServerSection, https: HttpsSection) -> str:
    """Return the default HTTPS URL for people, from the public URL's host and the port that serves HTTPS.

    It is empty if HTTPS is off, if `server.public_url` is sufficient, or if HTTPS may not work there.
    """
    if not https.enabled:
        return ""
    if https.listen:
        return url_of("https", server, https.listen)
    public = urlsplit(server.public_url)
    on_this_machine = public.hostname == "localhost" or is_loopback(public.hostname or "")
    # Otherwise something forwards the port, perhaps a reverse proxy that knows only HTTP.
    direct = (public.port or 80) == server.listen_port and not is_loopback(server.listen_host)
    if public.scheme == "https" or on_this_machine or not direct:
        return ""
    return url_of("https", server, server.listen)


def is_loopback(host: str) -> bool:
    """Whether the text is a loopback IP address. Host names, also `localhost`, are not."""
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return False


def url_of(scheme: str, server: ServerSection, listen: str) -> str:
    """Return a URL with this scheme, the host of the public URL, and the port of `listen`."""
    host = urlsplit(server.public_url).hostname or ""
    shown = f"[{host}]" if ":" in host else host
    return f"{scheme}://{shown}:{listen.rpartition(':')[2]}"


def read_credential(
    file: Path | None, name: str, credentials_dir: Path | None, *, lines: bool = False
) -> Secret | None:
    """Return the secret in `file`, else systemd's credential of that name, else None.

    Blank lines and trailing tabs are removed. Spaces stay, because a password can end with one. Raises
    `ConfigError` for a file that is missing, unreadable, empty, or has several lines without `lines`, and for
    `file` if others than its owner can access it.
    """
    explicit = file is not None
    if file is None:
        if credentials_dir is None or not os.path.lexists(credentials_dir / name):
            return None
        file = credentials_dir / name
    try:
        content = decode_text(read_file(file, LARGEST_CREDENTIAL, private=explicit))
    except UnicodeError as exc:
        raise ConfigError(f"{file}: the {name} in it is not UTF-8 text") from exc
    except (OSError, ValueError) as exc:
        raise ConfigError(f"{file}: the {name} in it cannot be read: {error_reason(exc)}") from exc
    content = "\n".join(line.rstrip("\t") for line in content.splitlines() if line.strip())
    try:
        printable(content.replace("\n", " ") if lines else content)
    except Invalid as exc:
        raise ConfigError(f"{file}: the {name} in it {exc}") from exc
    return Secret(content)


def describe(config: Config) -> str:
    """Return the effective configuration as YAML, with secrets as ***."""
    sections: dict[str, Any] = {
        name: attrs.asdict(section, value_serializer=show_value)
        for name, section in attrs.asdict(config, recurse=False).items()
        if attrs.has(type(section))
    }
    sections["deadlines"] = {key: show_duration(seconds) for key, seconds in sections["deadlines"].items()}
    sections["proxmox"]["archive_limit"] = f"{config.proxmox.archive_limit >> 20}MiB"
    sections["identity"] = str(config.identity)
    sections["notify"] = {
        name: attrs.asdict(target, value_serializer=show_value) for name, target in config.notify.items()
    }
    origin = config.source if exists(config.source) else f"There is no {config.source}"
    return f"# {origin}\n" + yaml.safe_dump(sections, sort_keys=False, allow_unicode=True, width=110)


def show_value(_: object, __: object, value: object) -> object:
    """Convert a configuration value to a plain one for YAML, and mask secrets.

    It is a serializer for attrs.
    """
    match value:
        case Secret():
            return MASK
        case Path() | IPv4Network() | IPv4Address() | IPv6Address():
            return str(value)
        case tuple():
            return list(value)
        case Mapping():
            return {str(key): item for key, item in value.items()}
        case Numeral():
            return int(value)
        case StrEnum():
            return str(value)
    return value
