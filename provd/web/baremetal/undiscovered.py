"""Why a machine that boots from the network may not be discovered, as far as provd can tell."""

from collections.abc import Iterator, Sequence

from attrs import frozen

from provd.config.provisioning import Unknown
from provd.domain.checks import Check, Result, most_urgent_first
from provd.web.admin import readiness
from provd.web.daemon_parts import Parts

MEANINGS = {
    "interface": "provd's connection to the network",
    "ports": "The ports on which provd listens",
    "privileges": "provd's permission to listen",
    "DHCP": "Your router, or another DHCP server",
    "loaders": "The files that machines boot",
    "server.public_url": "The address at which machines reach provd",
}
"""The doctor's checks that bear on a network boot, with what each is about."""


@frozen
class Cause:
    title: str
    message: str
    advice: str = ""
    href: str = ""
    is_certain: bool = False
    """No machine can appear."""


def causes(parts: Parts) -> Sequence[Cause]:
    """From the settings and the doctor's last report. It sends nothing."""
    own = list(_of_settings(parts))
    checks = parts.admin.doctor.last.checks if parts.admin.doctor.last else ()
    found = most_urgent_first(one for one in checks if one.name in MEANINGS and one.result is not Result.OK)
    # The settings give the current state of the interface.
    return own + [_of_check(one) for one in found if one.name != "interface" or _is_detail(parts, one)]


def _is_detail(parts: Parts, check: Check) -> bool:
    return parts.config.network_confirmed and check.result is not Result.BLOCKED


def _of_check(check: Check) -> Cause:
    verdict = "not checked" if check.result is Result.UNKNOWN else "needs a look"
    return Cause(f"{MEANINGS[check.name]}: {verdict}", check.message, check.advice)


def _of_settings(parts: Parts) -> Iterator[Cause]:
    if parts.config.pxe.unknown is Unknown.IGNORE:
        yield Cause(
            "provd is set to ignore unknown machines",
            "It lists none of them, because `pxe.unknown` is `ignore`.",
            "Change “Unknown machines that boot”, or register the machine by its MAC address.",
            "/settings",
            is_certain=True,
        )
    if (network := readiness.network(parts)).result is not Result.OK:
        title = "provd does not listen for new machines"
        yield Cause(title, network.message, network.advice, "/settings#network", is_certain=True)
    elif not parts.config.pxe.enabled:
        yield Cause(
            "provd is set not to answer network boot requests",
            "A machine appears only if your own DHCP server sends it to provd.",
            "If yours does not, turn on “Answer network boot requests”.",
            "/settings#network",
        )
