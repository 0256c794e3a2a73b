"""The types of single values in the YAML files. Their functions return the value or raise `Invalid`."""

import re
from ipaddress import IPv4Network, ip_address
from typing import Annotated
from urllib.parse import urlsplit

from provd.domain.errors import Invalid
from provd.domain.hosts import IPAddress
from provd.domain.provisioning import install_plan
from provd.domain.text.secrets import Secret

WEB_URL = re.compile(
    r"https?://(?P<host>\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+)(:(?P<port>[1-9][0-9]{0,4}))?"
    r"(?P<path>(/[A-Za-z0-9!$&'()*+,;=:@._~-]*)*)"
)
UNITS = {"s": 1, "m": 60, "h": 3600, "d": 24 * 3600}
DURATION = re.compile(
    "".join(
        rf"((?P<{names[0]}>[0-9]{{1,9}}(\.[0-9]{{1,9}})?)\s?({names})\s?)?"
        for names in ("d|days?", "h|hrs?|hours?", "m|mins?|minutes?", "s|secs?|seconds?")
    )
)
LONGEST_DEADLINE = 7 * 24 * 3600


def on_or_off(value: object) -> bool:
    """Return the value if it is a boolean. Otherwise raise `Invalid`."""
    if not isinstance(value, bool):
        raise Invalid("must be on or off")
    return value


def port(value: object) -> int:
    """Return the value if it is a port number from 1 to 65535. Otherwise raise `Invalid`."""
    if isinstance(value, bool) or not isinstance(value, int) or not 0 < value < 65536:
        raise Invalid("must be a port number from 1 to 65535")
    return value


def guest_id(value: object) -> int:
    """Return the value if it is a valid guest ID, or 0 for none. Otherwise raise `Invalid`."""
    if isinstance(value, bool) or not isinstance(value, int) or not (value == 0 or 100 <= value < 10**9):
        raise Invalid("must be the ID of a guest, such as 100, or 0 for none")
    return value


def web_url(url: str) -> str:
    """Validate an http or https URL without query, fragment or password.

    Returns it without a trailing slash.
    """
    match = WEB_URL.fullmatch(url)
    if not match or int(match["port"] or 80) > 65535 or not is_destination(match["host"]):
        raise Invalid(f"{url[:80]!r} is not an http or https URL like http://192.168.1.100:8080")
    return url.rstrip("/")


def webhook_url(text: str) -> Secret:
    """Validate an http or https URL without user name or fragment, and return it as a secret.

    The error does not show the URL, because it may contain a token.
    """
    url = urlsplit(text)
    if url.scheme not in ("http", "https") or not url.hostname or url.username or url.fragment:
        raise Invalid("must be an http or https URL without a user name")
    if not is_valid_dns_name(url.hostname):
        raise Invalid("has an invalid host name")
    return Secret(text)


def is_destination(host: str) -> bool:
    """Whether a URL's host can be connected to: a name, or an address that is not 0.0.0.0 or [::]."""
    if not host.startswith("[") and not re.fullmatch("[0-9.]+", host):
        return is_valid_dns_name(host)
    try:
        return not ip_address(host.strip("[]")).is_unspecified
    except ValueError:
        return False


def is_valid_dns_name(host: str) -> bool:
    """Whether DNS allows the name: at most 253 characters, and 1 to 63 between two dots.

    It is not looked up.
    """
    try:
        return len(host.encode("idna").removesuffix(b".")) <= 253
    except UnicodeError:
        return False


def public_url(text: str) -> str:
    """Validate an http or https URL that has no path, and return it without a trailing slash."""
    url = web_url(text)
    if urlsplit(url).path:
        raise Invalid("must be a URL without a path: provd serves at the root")
    return url


def listen_address(address: str) -> str:
    """Validate an IP address with a port, like `0.0.0.0:8080` or `[::]:8080`."""
    match = re.fullmatch(r"(?:\[([0-9A-Fa-f:.]+)\]|([0-9.]+)):([0-9]{1,5})", address)
    try:
        good = match and ip_address(match[1] or match[2]).version == (6 if match[1] else 4)
    except ValueError:
        good = False
    if not match or not good or int(match[3]) > 65535:
        raise Invalid(f"{address[:80]!r} is not an address and port like 0.0.0.0:8080 or [::]:8080")
    return address


def host_header(text: str) -> str:
    """Validate a host name with an optional port, as in a `Host:` header, and return it in lower case."""
    name = text.lower()
    if not re.fullmatch(r"(\[[0-9a-f:.]+\]|[a-z0-9._-]{1,253})(:[0-9]{1,5})?", name):
        raise Invalid(f"{name[:80]!r} is not a host name with or without a port")
    return name


def subnet(cidr: str) -> IPv4Network:
    """Parse an IPv4 network that is written exactly as network address and prefix length."""
    try:
        network = IPv4Network(cidr, strict=False)
    except ValueError as exc:
        raise Invalid(f"{cidr[:80]!r} is not an IPv4 network like 192.168.1.0/24") from exc
    if cidr != str(network):
        raise Invalid(f"must be written as network and prefix length: {network}")
    return network


def machine_address(text: str) -> IPAddress:
    """Parse the IP address of one machine. Unspecified, multicast and scoped addresses raise `Invalid`."""
    try:
        ip = ip_address(text)
    except ValueError as exc:
        raise Invalid(f"{text[:80]!r} is not an IP address") from exc
    if ip.is_unspecified or ip.is_multicast or "%" in text:
        raise Invalid(f"{text[:80]!r} is not the address of one machine")
    return ip


def fingerprint(text: str) -> str:
    """Normalize a certificate's SHA-256 fingerprint to 32 upper-case pairs with colons.

    It also reads the form that openssl prints. Raises `Invalid`.
    """
    digits = re.sub(r"^SHA(2?-)?256( FINGERPRINT)? ?[=:] ?", "", text.strip().upper())
    pairs = digits.split(":") if ":" in digits else re.findall("..?", digits.replace(" ", ""))
    if len(pairs) != 32 or not all(re.fullmatch("[0-9A-F]{2}", pair) for pair in pairs):
        raise Invalid(
            "must be a SHA-256 fingerprint: 32 pairs of hex digits, as `pvenode cert info` shows it"
        )
    return ":".join(pairs)


def interface_name(name: str) -> str:
    """Validate the name of a network interface, also a bridge or a VLAN.

    The rules are those of `dev_valid_name` in Linux's net/core/dev.c.
    """
    if not re.fullmatch(r"[^\s/:]{1,15}", name) or name in (".", ".."):
        raise Invalid(f"{name[:80]!r} is not the name of a network interface, like eno1 or br0")
    return name


def user_name(name: str) -> str:
    """Validate the name of a Unix user: lower-case letters, digits, `_` and `-`, at most 32 characters."""
    if not re.fullmatch(r"[a-z_][a-z0-9_-]{0,31}", name):
        raise Invalid(f"{name[:80]!r} is not a user name")
    return name


def duration(value: object) -> float:
    """Parse `90s`, `30 min`, `1h30m` or a plain number into seconds, above zero and at most a week."""
    match = DURATION.fullmatch(re.sub(r"^[0-9.]+$", r"\g<0>s", str(value).strip().lower()))
    seconds = sum(float(match[unit] or 0) * size for unit, size in UNITS.items()) if match else 0
    if not 0 < seconds <= LONGEST_DEADLINE:
        raise Invalid("must be a duration like 90s, 30m or 1h30m, at most a week")
    return seconds


def size(value: object) -> int:
    """Parse `500MiB`, `4 GiB` or 0 into bytes."""
    match = re.fullmatch(r"0|([0-9]{1,6}) ?([MG])iB", str(value).strip())
    if match is None:
        raise Invalid("must be a size like 500MiB or 4GiB, or 0")
    return int(match[1] or 0) << (30 if match[2] == "G" else 20)


def show_duration(seconds: float) -> str:
    """Format seconds in the largest of the units h, m and s that divides them, like `90m`."""
    unit = next(unit for unit in ("h", "m", "s") if seconds % UNITS[unit] == 0 or unit == "s")
    return f"{seconds / UNITS[unit]:g}{unit}"


Port = Annotated[int, port]
WebUrl = Annotated[str, web_url]
PublicUrl = Annotated[str, public_url]
ListenAddress = Annotated[str, listen_address]
Subnet = Annotated[IPv4Network, subnet]
Duration = Annotated[float, duration]
Size = Annotated[int, size]

Disk = Annotated[str, install_plan.parse_disk]
Filesystem = Annotated[str, install_plan.parse_filesystem]
Raid = Annotated[str, install_plan.parse_raid]
Timezone = Annotated[str, install_plan.parse_timezone]
Keyboard = Annotated[str, install_plan.parse_keyboard]
Country = Annotated[str, install_plan.parse_country]
Mailto = Annotated[str, install_plan.parse_mailto]
Domain = Annotated[str, install_plan.parse_domain]
