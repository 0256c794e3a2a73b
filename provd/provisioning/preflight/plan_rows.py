"""The plan of a rebuild as people read it."""

from collections.abc import Sequence

from attrs import evolve

from provd.baremetal.installer.plan import OLD_SYSTEM
from provd.domain.failures import NoPlan
from provd.domain.provisioning.plan_rows import PlanRowView, plan_rows
from provd.provisioning.preflight.checks.networking.network import kept_address
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.profile_rows import profile_rows


def rebuild_rows(facts: RebuildFacts) -> Sequence[PlanRowView]:
    """Return the values of the rebuild's plan, with the address that the node keeps.

    There are none without a plan, or if the owner has installed the system.
    """
    plan = facts.plan
    if isinstance(plan, NoPlan) or facts.manual_install is not None:
        return []
    if not facts.addressing.address_choice.is_wish and (address := kept_address(facts)) is not None:
        plan = evolve(plan, address=address, sources={**plan.sources, "address": OLD_SYSTEM})
    return [*plan_rows(plan), *profile_rows(facts)]
