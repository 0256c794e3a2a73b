"""The rows of an installation plan for what makes a node ready for guests: storages, GPU and script."""

from collections.abc import Iterator, Mapping

from provd.baremetal.installer.plan import HOST_OPTION
from provd.domain.disks.data_pools import PoolPlan, is_certain
from provd.domain.provisioning.plan_rows import PlanRowView
from provd.domain.provisioning.profile import NO_PROFILE
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.provisioning.preflight.checks.joining.profile_storage import new_pools
from provd.provisioning.preflight.facts import RebuildFacts


def profile_rows(facts: RebuildFacts) -> Iterator[PlanRowView]:
    """Yield the rows for the host's profile."""
    profile = facts.profile
    pools = new_pools(facts)
    of_type = f"server type {facts.host.server_type}"

    def source(key: str) -> str:
        return HOST_OPTION if getattr(facts.host.options.profile or NO_PROFILE, key) is not None else of_type

    for storage in profile.storage or ():
        yield {
            "label": "Storage",
            "value": f"{storage.id}: {_place(storage, pools, facts)}",
            "source": source("storage"),
        }
    if facts.server_type is not None and facts.server_type.gpu:
        devices = ", ".join(profile.pci_passthrough or ())
        value = f"IOMMU, and {devices} for guests" if devices else "IOMMU"
        yield {"label": "Passthrough", "value": value, "source": source("pci_passthrough")}
    if profile.script:
        yield {"label": "Script", "value": profile.script, "source": source("script")}


def _place(storage: ProfileStorage, pools: Mapping[str, PoolPlan] | None, facts: RebuildFacts) -> str:
    """Describe where the storage is, and whether provd creates that."""
    if storage.server is not None:
        return f"NFS {storage.server}:{storage.export}"
    if storage.is_in_new_pool(facts.profile.storage or ()):
        return f"the dataset {storage.pool}, which provd creates if it is missing"
    if not storage.disks or (pools is not None and storage.id not in pools):
        return f"the existing {storage.on_disk or storage.path}"
    if storage.on_disk in facts.had_pools:
        return f"the {storage.on_disk} that it has had, which provd does not create again"
    if pools is None:
        later = "" if all(map(is_certain, storage.disks)) else ", which you confirm after the installation"
        return f"the {storage.on_disk}, or else a new {PoolPlan(storage).described}{later}"
    plan = pools[storage.id]
    return f"no {storage.new_pool} yet" if plan.obstacle else f"a new {plan.described}"
