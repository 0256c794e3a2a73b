"""Helps to propose a file system for an inspected machine, and applies and checks the operator's choices."""

from collections.abc import Sequence

from attrs import evolve

from provd.baremetal.installer.plan import plan_or_reason
from provd.config.provisioning import Config, InstallSection
from provd.config.server_types import ServerType
from provd.domain.failures import NoPlan
from provd.domain.hosts import Host, HostOptions
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.root_system import RootSystem
from provd.store import hosts
from provd.store.cluster import node_machines
from provd.store.database import Db


def planned_system(config: Config, server_type: ServerType | None, host: Host) -> RootSystem | None:
    """Return the file system, RAID level and disk count of the host's plan, or None if it is invalid."""
    plan = plan_or_reason(config, server_type, host)
    return None if isinstance(plan, NoPlan) else RootSystem.of(plan)


def with_sources_of(proposed: InstallPlan, plan: InstallPlan) -> InstallPlan:
    """Return the plan of a request, in which each proposed value has the source that it was proposed with."""
    is_same = {
        "address": plan.address == proposed.address,
        "filesystem": (plan.filesystem, plan.raid) == (proposed.filesystem, proposed.raid),
        "disks": set(plan.disks) == set(proposed.disks),
    }
    return evolve(
        plan, sources={**plan.sources, **{name: proposed.sources[name] for name in is_same if is_same[name]}}
    )


def layouts_to_follow(db: Db, config: Config, server_type: ServerType | None, host: Host) -> list[Layout]:
    """Return the disk layouts of the cluster's nodes, on which the proposal for `host` is modeled.

    The list is empty if a file system, a RAID level or several disks are configured for `host`.
    """
    layers = (host.options, server_type) if server_type is not None else (host.options,)
    if config.install.filesystem != InstallSection().filesystem or any(
        layer.filesystem or layer.raid or len(layer.disks or ()) > 1 for layer in layers
    ):
        return []
    node_names = {node.name.lower() for node in node_machines.current(db)}
    return [other.layout for other in hosts.everyone(db) if other.layout and other.hostname in node_names]


def options_with_root_system(
    config: Config, server_type: ServerType | None, host: Host, filesystem: str | None, raid: str | None
) -> HostOptions:
    """Return the options of `host` with the chosen file system and RAID level.

    `host` already has its disks in its options. A choice that does not change the install plan is not saved,
    so the host keeps following its server type.
    """
    options = host.options
    disks: Sequence[str] = options.disks or ()
    if filesystem is not None:
        # The level for several disks is never guessed: a stripe is lost with either of them.
        raid = raid or (RootSystem.on_one_disk(filesystem).raid if len(disks) == 1 else None)
        options = evolve(options, filesystem=filesystem, raid=raid)
    elif raid is not None:
        options = evolve(options, raid=raid)
    before, after = (
        planned_system(config, server_type, variant) for variant in (host, evolve(host, options=options))
    )
    return host.options if before is not None and before == after else options
