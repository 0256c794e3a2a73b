"""The rules that stored settings have in addition to those of the files.

Only a file may have what reads files or runs programs on provd's machine.
"""

import re
from collections.abc import Collection, Iterator, Mapping

from provd.admin.settings.keys import NOTIFY, SERVER_TYPES
from provd.baremetal.pxe import interfaces
from provd.config.notify import NotifyTarget
from provd.config.provisioning import Config, InstallSection
from provd.config.server_types import ServerType
from provd.domain.baremetal.power import Commands, host_driver_errors
from provd.domain.errors import ConfigError, Invalid, NotificationFailed, Problem
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.text.input_parser import InputErrors
from provd.monitoring.notifications import apprise_client, webhook

SERVICES = (
    "ntfy",
    "gotify",
    "tgram",
    "mailto",
    "discord",
    "slack",
    "matrix",
    "pover",
    "pbul",
    "signal",
    "hassio",
    "mmost",
    "rocket",
    "nctalk",
    "gchat",
    "bark",
    "apprise",
    "json",
)
"""The apprise schemes that may be stored, each also with an s for TLS. Others read key files or start
programs.
"""
PARAMETERS = frozenset(
    {
        "token",
        "auth",
        "mode",
        "user",
        "pass",
        "password",
        "verify",
        "port",
        "format",
        "from",
        "to",
        "cc",
        "bcc",
        "reply",
        "name",
        "smtp",
        "priority",
        "tags",
        "topic",
        "thread",
        "channel",
        "sound",
        "silent",
        "click",
    }
)
"""The parameters that a stored apprise URL may have. Others name templates and keys in files."""
ONLY_IN_FILE = "is only possible in provisioning.yaml"


def server_type_errors(types: Mapping[str, ServerType]) -> Iterator[Problem]:
    """Yield problems for power drivers forbidden in a stored server type, like those that run programs."""
    for key, server_type in types.items():
        for number, driver in enumerate(server_type.power):
            here = (SERVER_TYPES, key, "power", number)
            if isinstance(driver, Commands):
                yield (*here, "driver"), "runs programs, which is only possible in server-types.yaml"
            else:
                yield from (((*here, *path), reason) for path, reason in host_driver_errors(driver))


def target_errors(name: str, target: NotifyTarget) -> Iterator[Problem]:
    """Yield the problems of a stored notification target: it names a file, or its URL or webhook secret is
    missing or not allowed.
    """
    here = (NOTIFY, name)
    for key in ("url_file", "secret_file"):
        if getattr(target, key) is not None:
            yield (*here, key), ONLY_IN_FILE
    if target.webhook is None:
        if target.url is None:
            yield (*here, "url"), "is missing"
        elif reason := _url_error(target.url.reveal()):
            yield (*here, "url"), reason
    elif target.secret is None:
        yield (*here, "secret"), "is missing"
    else:
        try:
            webhook.parse_key(target.secret)
        except Invalid as exc:
            yield (*here, "secret"), str(exc)


async def require_usable_urls(config: Config, changed: Collection[str]) -> None:
    """Raise `InputErrors` if apprise cannot use the URL of a notification target among the `changed` keys."""
    for name, target in config.notify.items():
        if f"{NOTIFY}.{name}" in changed and target.url is not None:
            try:
                await apprise_client.check(target.url)
            except NotificationFailed as exc:
                raise InputErrors(((NOTIFY, name, "url"), str(exc))) from exc


def _url_error(url: str) -> str:
    """Return why an apprise URL must not be stored, or an empty text.

    The reason does not quote the URL, which has secrets.
    """
    scheme, _, rest = url.partition("://")
    if not rest or "://" in rest or re.search(r"\s", url):
        return "must be one apprise URL without spaces, like ntfys://ntfy.sh/TOPIC"
    if scheme not in SERVICES and scheme.removesuffix("s") not in SERVICES:
        return f"must begin with one of {', '.join(SERVICES)}. Another service {ONLY_IN_FILE}"
    names = {pair.partition("=")[0] for pair in re.split("[&;?]", rest.partition("?")[2]) if pair}
    if names - PARAMETERS:
        return f"has a parameter that {ONLY_IN_FILE}. Possible here: {', '.join(sorted(PARAMETERS))}"
    return ""


def raid_errors(install: InstallSection) -> Iterator[Problem]:
    """Yield a problem if the RAID level is not one of those that the file system supports."""
    levels = RAIDS[install.filesystem]
    if levels and install.raid not in levels:
        yield ("install", "raid"), f"must be one of {', '.join(levels)} for {install.filesystem}"


def lan_errors(config: Config) -> Iterator[Problem]:
    """Yield a problem unless this machine has the PXE interface, with an address in the PXE subnet."""
    name, subnet = config.pxe.lan
    key = "interface"
    try:
        interface = interfaces.find(name)
        key = "subnet"
        interfaces.address_in(interface, subnet)
    except ConfigError as exc:
        yield ("pxe", key), str(exc)
