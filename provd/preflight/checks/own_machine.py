"""Whether provd itself, or the way to it, is gone while a member restarts."""

import re
from collections.abc import Iterator, Mapping

from provd.absence.guest_plan import GuestPlan
from provd.cluster.status.own_guest import MAC
from provd.domain.checks import Check, ok, unknown, warning
from provd.domain.cluster.cluster import Guest
from provd.domain.text.wording import listed
from provd.preflight.facts import Facts
from provd.preflight.protection import runs_provd
from provd.system import own_machine

_NETWORK_SERVICE = re.compile(
    r"(?i)opnsense|pfsense|openwrt|vyos|ipfire|router|firewall|gateway|pi-?hole|adguard|\bdns|\bdhcp"
)
"""A router that has its own cards shows their addresses in no configuration, so only its name tells."""
_RESUME = "Afterwards it waits until you resume the operation."


def unknown_place(facts: Facts) -> Check | None:
    """Asks the owner before a member is erased, or its guests are stopped."""
    if not facts.own_doubt or facts.member is None or not facts.member.online:
        return None
    return unknown(
        "provd",
        f"provd cannot tell whether it runs on {facts.name}: {facts.own_doubt}.",
        advice="Name its guest with `provd settings set proxmox.own_guest ID`, or 0 if it runs in none. "
        "If it runs directly on a node, also protect that host.",
    )


def check_provd(facts: Facts, plan: GuestPlan, own: Guest | None) -> Iterator[Check]:
    """`own` is the guest in which provd runs."""
    if runs_provd(facts.host):
        yield warning("provd", f"provd runs on {facts.name}, and stops with it. {_RESUME}")
    elif own is not None and any(one.vmid == own.vmid for one in plan.shut_down):
        message = f"{facts.own_guest}, which is shut down. {facts.name} restarts and starts it without provd."
        yield warning("provd", f"{message} {_RESUME}")
    elif facts.own_guest:
        yield ok("provd", f"{facts.own_guest}. It migrates to another node first.")
    elif (plan.shut_down or plan.restarted) and (question := unknown_place(facts)) is not None:
        yield question
    gateways = own_machine.gateway_macs() if plan.shut_down else frozenset()
    if routers := [
        one.label
        for one in plan.shut_down
        if _NETWORK_SERVICE.search(one.name) or gateways & _macs(facts, one)
    ]:
        yield warning(
            "way to provd",
            f"Your network, and so the way to provd, may depend on {listed(routers)}. {facts.name} "
            "restarts and starts its guests even if provd cannot reach it.",
        )


def _macs(facts: Facts, guest: Guest) -> set[str]:
    config = facts.configs.get(guest.vmid) if isinstance(facts.configs, Mapping) else None
    return {
        mac.lower() for value in (config.settings.values() if config else ()) for mac in MAC.findall(value)
    }
