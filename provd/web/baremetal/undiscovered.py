"""Why a machine that PXE boots may not be discovered, as far as provd can tell."""

from collections.abc import Iterator, Sequence

from attrs import frozen

from provd.config.provisioning import Unknown
from provd.domain.checks import Check, Result, most_urgent_first
from provd.parts import Parts
from provd.web.admin import readiness

MEANINGS = {
    "interface": "provd's connection to the network",
    "ports": "The ports on which provd listens",
    "privileges": "provd's permission to listen",
    "DHCP": "Your router, or another DHCP server",
    "loaders": "The files that machines boot",
    "server.public_url": "The address at which machines reach provd",
}
"""The doctor's checks that matter for a PXE boot, with what each is about."""


@frozen
class DiscoveryObstacle:
    """A possible reason why a machine is not discovered."""

    title: str
    message: str
    advice: str = ""
    href: str = ""
    is_certain: bool = False
    """Whether it prevents the discovery of every machine."""


def causes(parts: Parts) -> Sequence[DiscoveryObstacle]:
    """Return the possible reasons why a machine that PXE boots is not discovered.

    They come from the settings and the doctor's last report. Nothing is sent over the network.
    """
    last = parts.admin.doctor.last
    checks = last.including([readiness.loaders(parts), readiness.public_url(parts)]).checks if last else ()
    failed = most_urgent_first(
        check for check in checks if check.name in MEANINGS and check.result is not Result.OK
    )
    return [*_causes_in_settings(parts), *map(_cause_of_check, failed)]


def _cause_of_check(check: Check) -> DiscoveryObstacle:
    """Convert a doctor's check that is not OK into a possible reason why a machine is not discovered."""
    verdict = "not checked" if check.result is Result.UNKNOWN else "needs a look"
    return DiscoveryObstacle(f"{MEANINGS[check.name]}: {verdict}", check.message, check.advice)


def _causes_in_settings(parts: Parts) -> Iterator[DiscoveryObstacle]:
    """Yield the reasons in provd's settings and network state why a machine may not be discovered.

    provd can ignore unknown machines, not listen on the network, or have PXE boot turned off.
    """
    if parts.config.pxe.unknown is Unknown.IGNORE:
        yield DiscoveryObstacle(
            "provd is set to ignore unknown machines",
            "It lists none of them, because `pxe.unknown` is `ignore`.",
            "Change “Unknown machines that boot”, or register the machine by its MAC address.",
            "/settings",
            is_certain=True,
        )
    if (network := readiness.network(parts)).result is not Result.OK:
        title = "provd does not listen for new machines"
        yield DiscoveryObstacle(title, network.message, network.advice, "/settings#network", is_certain=True)
    elif not parts.config.pxe.enabled:
        yield DiscoveryObstacle(
            "provd is set not to answer PXE boot requests",
            "A machine appears only if your own DHCP server sends it to provd.",
            "If yours does not, turn on “Answer PXE boot requests”.",
            "/settings#network",
        )
