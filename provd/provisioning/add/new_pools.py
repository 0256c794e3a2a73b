"""Plans the data pools of an inspected machine, so that the owner confirms their disks with its system's."""

from collections.abc import Collection, Iterator, Mapping

from attrs import evolve

from provd.domain.baremetal.inspection import Inspection
from provd.domain.checks import Check, warning
from provd.domain.disks.data_pools import PoolPlan, not_again, plan_pools
from provd.provisioning.preflight.facts import RebuildFacts

NAME = "data pool"


def new_pools(facts: RebuildFacts, inspection: Inspection, system: Collection[str]) -> Mapping[str, PoolPlan]:
    """Return the pools to create, by storage, if the disks with the keys in `system` are erased."""
    disks = [
        evolve(disk, system=True, contents=())
        if inspection.key(disk) in system
        else evolve(disk, system=False)
        for disk in inspection.disks
    ]
    had = f"{facts.name} has had it"
    return {
        name: not_again(plan.storage, had) if plan.storage.on_disk in facts.had_pools else plan
        for name, plan in plan_pools(facts.profile.storage or (), disks).items()
    }


def can_confirm(key: str) -> bool:
    """Whether the key means the same disk after the installation. A device can then be another one."""
    return not key.startswith("/")


def pool_warnings(pools: Mapping[str, PoolPlan]) -> Iterator[Check]:
    """Yield a warning for each pool that the installation will leave as an unfinished step."""
    for name, plan in pools.items():
        if plan.obstacle:
            yield warning(NAME, f"provd cannot create the pool of the storage {name}: {plan.obstacle}.")
        elif not all(map(can_confirm, plan.to_confirm)):
            yield warning(
                NAME,
                f"A disk for the storage {name} has no serial number, so provd cannot find it again.",
                advice="After the installation, apply the profile and confirm the disk there.",
            )
