"""Power control: what provd can do with a machine, and the settings of each driver.

Hosts and server types list their drivers under `power`, in the order in which provd tries them.
"""

import json
import re
from collections.abc import Iterator
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Any, Literal
from urllib.parse import urlsplit

import attrs
from attrs import evolve, field, frozen

from provd.domain.errors import Invalid, OutsideFailed, Problem
from provd.domain.text.patterns import matching
from provd.domain.text.secrets import Secret


class PowerState(StrEnum):
    ON = "on"
    OFF = "off"
    UNKNOWN = "unknown"
    """The driver cannot tell, or the machine is changing its state."""


class PowerAction(StrEnum):
    ON = "on"
    OFF = "off"
    """Cuts the power at once, without asking the operating system."""
    RESET = "reset"
    """Resets the machine at once."""
    NETWORK_BOOT = "network-boot"
    """At its next start, the machine boots from the network, once."""

    @property
    def label(self) -> str:
        return LABELS[self]


LABELS = {
    PowerAction.ON: "Power on",
    PowerAction.OFF: "Power off",
    PowerAction.RESET: "Reset",
    PowerAction.NETWORK_BOOT: "PXE boot once",
}


class PowerFailed(OutsideFailed):
    """A power driver failed."""


class ReplyLost(PowerFailed):
    """The device may have carried out the order."""


class NotSupported(PowerFailed):
    """The driver does not support this action."""


class BootDeviceLocked(PowerFailed):
    """The BMC cannot change the boot device while the machine is in its firmware."""


# --- settings ---------------------------------------------------------------------------------------
#
# Users of the API can set them for a host. They become arguments of programs like ssh and ipmitool, so no
# value may look like an option.


def parse_url(text: str) -> str:
    """Return an HTTP or HTTPS URL without a slash at its end.

    Raises `Invalid`, also for a user or fragment.
    """
    url = urlsplit(text)
    if url.scheme not in ("http", "https") or not url.hostname or url.username or url.fragment:
        raise Invalid(f"{text[:80]!r} is not an http or https URL like https://192.168.1.50")
    return text.rstrip("/")


Url = Annotated[str, parse_url]
Address = Annotated[str, matching(r"[A-Za-z0-9{][A-Za-z0-9{}.:_-]{0,252}", "a host name or an IP address")]
Username = Annotated[str, matching(r"[^\s-]\S{0,63}", "a user name")]
Plug = Annotated[
    str,
    matching(r"""[^\s'"\\-][^\s'"\\]{0,63}""", "the name of an outlet without spaces and quotes"),
]
Agent = Annotated[str, matching(r"fence_[a-z0-9_]+", "the name of a fence agent like fence_apc")]
FenceOption = Annotated[str, matching(r"[a-z0-9_.]+=.*", "an option of a fence agent like snmp_version=2c")]


def differs(attribute: attrs.Attribute[Any], value: object) -> bool:
    """Whether to store a value: defaults are left out, except the name of the driver."""
    return attribute.name == "driver" or value != attribute.default


@frozen(kw_only=True)
class DriverSettings:
    """The settings that all power drivers share.

    In all texts, `{hostname}`, `{hostname_underscores}` and `{mac}` stand for those of the host.
    """

    driver: str
    password: Secret | None = field(default=None, eq=False)
    """The device's password or token, which is stored encrypted. Not possible in server-types.yaml."""
    password_file: Path | None = None
    """A file that has the password. Only possible in server-types.yaml."""

    @property
    def name(self) -> str:
        """The name of the driver in messages."""
        return self.driver

    @property
    def server(self) -> str | None:
        """The URL of the device if provd connects to it by HTTP, or else None."""
        return None

    @property
    def reports_state(self) -> bool:
        """Whether the driver can tell if the power is on."""
        return True

    @property
    def key(self) -> str:
        """All settings but the password as JSON, which identifies the saved password.

        The password is saved for these settings only, and never sent to another address.
        """
        return json.dumps(
            attrs.asdict(evolve(self, password=None), filter=differs), default=str, sort_keys=True
        )


@frozen(kw_only=True)
class Redfish(DriverSettings):
    """The BMC of a server, or a PiKVM."""

    driver: Literal["redfish"] = "redfish"
    url: Url
    """The URL of the BMC, like `https://{hostname}-bmc.home.arpa`."""
    username: Username
    """The account on the BMC."""
    system: str | None = None
    """Id, name or UUID of the machine, if the BMC has several."""
    bios: bool = False
    """The machine boots in BIOS mode, not with UEFI."""

    @property
    def name(self) -> str:
        return f"Redfish ({urlsplit(self.url).netloc})"

    @property
    def server(self) -> str:
        return self.url


@frozen(kw_only=True)
class Ipmi(DriverSettings):
    """An older BMC."""

    driver: Literal["ipmi"] = "ipmi"
    address: Address
    """The name or address of the BMC."""
    port: int = 623
    """The UDP port of the BMC."""
    username: Username
    """The account on the BMC."""
    cipher_suite: int | None = None
    """The number of the cipher suite. Default: the best one that the BMC lists. Some need 3."""
    bios: bool = False
    """The machine boots in BIOS mode, not with UEFI."""

    @property
    def name(self) -> str:
        return f"IPMI ({self.address})"


@frozen(kw_only=True)
class Amt(DriverSettings):
    """Intel AMT, part of vPro."""

    driver: Literal["amt"] = "amt"
    url: Url
    """`https://ADDRESS:16993`, or `http://ADDRESS:16992` without TLS."""
    username: Username = "admin"
    """The account in AMT."""

    @property
    def name(self) -> str:
        return f"Intel AMT ({urlsplit(self.url).hostname})"

    @property
    def server(self) -> str:
        return self.url


@frozen(kw_only=True)
class Fence(DriverSettings):
    """One of the programs in Debian's package fence-agents."""

    driver: Literal["fence"] = "fence"
    agent: Agent
    """The fence agent, like `fence_apc_snmp`."""
    address: Address | None = None
    """The name or address of the device."""
    username: Username | None = None
    """The account on the device."""
    plug: Plug | None = None
    """The machine's outlet."""
    options: tuple[FenceOption, ...] = ()
    """More options, like `snmp_version=2c`."""

    @property
    def name(self) -> str:
        """The agent with its address and outlet, for messages."""
        place = ", ".join(filter(None, [self.address, self.plug and f"outlet {self.plug}"]))
        return f"{self.agent} ({place})" if place else self.agent


@frozen(kw_only=True)
class HttpCalls(DriverSettings):
    """The HTTP API of a smart plug or a home automation server. Actions without a URL are not available."""

    driver: Literal["http"] = "http"
    on: Url
    """The URL that switches the machine on."""
    off: Url | None = None
    """The URL that switches it off."""
    reset: Url | None = None
    """The URL that resets it. Default: off, a pause, then on."""
    network_boot: Url | None = None
    """The URL that makes its next boot a PXE boot."""
    state: Url | None = None
    """The URL that reports whether it is on."""
    is_on: str | None = None
    """The response to `state` contains this text if the machine is on."""
    is_off: str | None = None
    """It contains this text if the machine is off. Default: every other response means off."""
    method: Literal["GET", "POST", "PUT"] = "GET"
    """The method of all requests except `state`, which is a GET request."""
    body: str | None = None
    """The JSON body of these requests."""
    username: Username | None = None
    """The user for Basic or Digest authentication. None: the password is sent as a bearer token."""

    @property
    def name(self) -> str:
        return f"HTTP ({urlsplit(self.on).netloc})"

    @property
    def server(self) -> str:
        """The URL that switches the machine on, which stands for the device's server."""
        return self.on

    @property
    def reports_state(self) -> bool:
        return self.state is not None and self.is_on is not None


@frozen(kw_only=True)
class Commands(DriverSettings):
    """Your own programs, with their arguments. An action without a command is not available."""

    driver: Literal["command"] = "command"
    on: tuple[str, ...]
    """The command that switches the machine on, as a list that begins with an absolute path."""
    off: tuple[str, ...] | None = None
    """The command that switches it off."""
    reset: tuple[str, ...] | None = None
    """The command that resets it. Default: off, a pause, then on."""
    network_boot: tuple[str, ...] | None = None
    """The command that makes its next boot a PXE boot."""
    state: tuple[str, ...] | None = None
    """The command that prints `on` or `off`."""

    @property
    def name(self) -> str:
        """The file name of the program that switches the machine on, for messages."""
        return Path(self.on[0]).name

    @property
    def reports_state(self) -> bool:
        return self.state is not None

    def validation_errors(self) -> Iterator[Problem]:
        """Yield a problem for each command that does not start with an absolute path."""
        for name in ("on", "off", "reset", "network_boot", "state"):
            command = getattr(self, name)
            if command is not None and not "".join(command[:1]).startswith("/"):
                yield (name,), "must start with the absolute path of a program"


@frozen(kw_only=True)
class WakeOnLan(DriverSettings):
    """Can only switch a machine on."""

    driver: Literal["wake-on-lan"] = "wake-on-lan"

    @property
    def name(self) -> str:
        return "Wake-on-LAN"

    @property
    def reports_state(self) -> bool:
        return False


HostPowerDriver = Redfish | Ipmi | Amt | Fence | HttpCalls | WakeOnLan
"""The drivers that users of the API can set. They must not run programs of their choice."""
PowerDriver = HostPowerDriver | Commands

SAFE_FENCE_OPTIONS = frozenset(
    {
        "ipport",
        "ssl",
        "ssl_secure",
        "ssl_insecure",
        "notls",
        "tls1.0",
        "ssh",
        "secure",
        "method",
        "lanplus",
        "auth",
        "cipher",
        "privlvl",
        "hexadecimal_kg",
        "target",
        "community",
        "snmp_version",
        "snmp_sec_level",
        "snmp_auth_prot",
        "snmp_priv_prot",
        "inet4_only",
        "inet6_only",
        "switch",
        "delay",
        "power_wait",
        "power_timeout",
        "login_timeout",
    }
)
"""The options of fence agents that the API accepts. Others choose programs, files or arguments of ssh."""


def host_driver_errors(driver: HostPowerDriver) -> Iterator[Problem]:
    """Yield the settings that only server-types.yaml may have: a password file and unsafe fence options."""
    if driver.password_file is not None:
        yield ("password_file",), "is only possible in server-types.yaml: send `password`"
    for option in driver.options if isinstance(driver, Fence) else ():
        name, _, value = option.partition("=")
        if name not in SAFE_FENCE_OPTIONS or re.fullmatch(r"[A-Za-z0-9_.:/+-]*", value) is None:
            yield ("options",), f"{name} with this value is only possible in server-types.yaml"


def expand[S: DriverSettings](driver: S, hostname: str, mac: str) -> S:
    """Return the driver's settings with the host's name and MAC address in place of the placeholders."""

    def replace(value: Any) -> Any:
        """Fill in the placeholders in a text, or in each text of a tuple. Other values stay as they are."""
        match value:
            case tuple():
                return tuple(map(replace, value))
            case str():
                value = value.replace("{hostname_underscores}", hostname.replace("-", "_"))
                return value.replace("{hostname}", hostname).replace("{mac}", mac)
        return value

    names = [attribute.name for attribute in attrs.fields(type(driver))]
    return evolve(driver, **{name: replace(getattr(driver, name)) for name in names})
