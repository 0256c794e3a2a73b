"""An installation plan as people read it: each value with its source."""

from collections.abc import Sequence
from typing import TypedDict

from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.root_system import RootSystem


class PlanRowView(TypedDict):
    label: str
    value: str
    source: str
    """Where the value comes from, like "server type gpu", "host option" or "default"."""


def plan_rows(plan: InstallPlan) -> Sequence[PlanRowView]:
    """Return the values of a plan that an owner checks before an installation."""
    system = RootSystem.of(plan)
    values = (
        ("address", "Address", str(plan.address.cidr) if plan.address is not None else "from DHCP"),
        ("filesystem", "File system", system.label),
        ("disks", "Disks" if system.count > 1 else "Disk", ", ".join(plan.disks)),
        ("domain", "Domain", plan.domain),
        ("timezone", "Time zone", plan.timezone),
        ("keyboard", "Keyboard", plan.keyboard),
    )
    return [
        {"label": label, "value": value, "source": plan.sources.get(name, "")}
        for name, label, value in values
        if value
    ]


def plan_lines(rows: Sequence[PlanRowView]) -> list[str]:
    """Return a line for each source, with the values that come from it."""
    by_source: dict[str, list[str]] = {}
    for row in rows:
        by_source.setdefault(row["source"], []).append(f"{row['label'].lower()} {row['value']}")
    return [f"{source}: {'; '.join(values)}" for source, values in by_source.items()]
