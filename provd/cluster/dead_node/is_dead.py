"""Decides whether the old system of a node counts as switched off."""

from provd.cluster.dead_node.power_check import SignsOfLife
from provd.domain.baremetal.power import PowerState
from provd.domain.checks import Check, blocked, impossible, ok, warning
from provd.domain.cluster.cluster import Node
from provd.domain.recovery.forecast.words import forecast_hint
from provd.domain.text.channels import use_option

OLD_SYSTEM = "old system"


def is_dead(
    name: str, node: Node | None, life: SignsOfLife, *, declared_off: bool, other_machine: bool
) -> Check:
    """Return the check whether a node's old system is off, from the cluster, its power state and the owner.

    `declared_off` is the owner's confirmation. The operation repeats this check under the membership lock,
    and also `has_quorum`.
    """
    if node is not None and node.online:
        advice = (
            f"For a new disk, press “Move to new hardware…” or run `provd host move {name.lower()}`. "
            f"Rebuild it instead to install it on the same disk. {forecast_hint(name)}"
        )
        return impossible(OLD_SYSTEM, f"{name} is online in the cluster.", advice=advice)
    if life.answers:
        message = f"{name} still runs: its API or SSH answers."
        return impossible(OLD_SYSTEM, message, advice="Repair its network or corosync, or switch it off.")
    if life.power is PowerState.OFF:
        return ok(OLD_SYSTEM, f"{life.driver} reports that {name} is off.")
    if not declared_off:
        confirm = use_option(
            "--old-system-is-off", '"old_system_is_off": true', f"{name} is off, and stays off"
        )
        return impossible(
            OLD_SYSTEM,
            f"{name} is offline, but it may still run guests and write to shared storage.",
            f"{life.driver} reports that it is on" if life.driver else "no power driver reports its state",
            f"Switch it off or take its old system disk out. Then {confirm}.",
        )
    if life.power is PowerState.ON and other_machine:
        advice = "Switch it off. Override this check only if that driver now controls the new machine."
        return blocked(OLD_SYSTEM, f"{life.driver} reports that the old machine is on.", advice=advice)
    if life.power is PowerState.ON:
        return warning(
            OLD_SYSTEM,
            f"{life.driver} reports that {name} is on. It may only be cut off, and still run guests.",
            advice="Unless its old system disk is dead, out or overwritten, switch it off first: "
            f"`provd host power {name.lower()} off`.",
        )
    return ok(OLD_SYSTEM, f"You have confirmed that the old system of {name} is off.")
