"""What provd proposes for an inspected machine, and what it makes of an operator's choice."""

from collections.abc import Sequence

from attrs import evolve

from provd.baremetal.installer.plan import plan_or_reason
from provd.config.provisioning import Config, InstallSection
from provd.config.server_types import ServerType
from provd.domain.checks import Check, warning
from provd.domain.hosts import Host, HostOptions, StaticAddress
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.root_system import RootSystem
from provd.store import hosts
from provd.store.cluster import node_machines
from provd.store.database import Db

SUBNET = "subnet"
"""The name of a check."""


def planned_system(config: Config, server_type: ServerType | None, host: Host) -> RootSystem | None:
    """None: the host has no valid plan."""
    plan = plan_or_reason(config, server_type, host)
    return None if isinstance(plan, str) else RootSystem(plan.filesystem, plan.raid, len(plan.disks))


def layouts_to_follow(db: Db, config: Config, server_type: ServerType | None, host: Host) -> list[Layout]:
    """Those of the members, unless somebody has configured file system or disks for `host`."""
    layers = (host.options, server_type) if server_type is not None else (host.options,)
    if config.install.filesystem != InstallSection().filesystem or any(
        one.filesystem or one.raid or len(one.disks or ()) > 1 for one in layers
    ):
        return []
    members = {one.name.lower() for one in node_machines.current(db)}
    return [one.layout for one in hosts.everyone(db) if one.layout and one.hostname in members]


def with_system(
    config: Config, server_type: ServerType | None, host: Host, filesystem: str | None, raid: str | None
) -> HostOptions:
    """The options of `host`, which has its disks, for this file system and RAID level.

    A choice that changes nothing is not saved, so the host keeps following its server type.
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
        planned_system(config, server_type, one) for one in (host, evolve(host, options=options))
    )
    return host.options if before is not None and before == after else options


def subnet(address: StaticAddress | None, lease: StaticAddress | None) -> Check | None:
    """Whether the new system stays in the network in which the machine got `lease`."""
    if address is None:
        return None
    advice = "If that is a mistake, provd cannot reach the new system, and the disks are erased by then."
    if lease is None:
        message = f"The inspection has reported no network to compare the address {address.cidr.ip} with."
        return warning(SUBNET, message, advice=advice)
    network = lease.cidr.network
    given = {"address": address.cidr.ip, "gateway": address.gateway}
    if not (outside := [f"{name} {ip}" for name, ip in given.items() if ip not in network]):
        return None
    subject = f"The {' and the '.join(outside)} {'are' if len(outside) > 1 else 'is'}"
    return warning(SUBNET, f"{subject} outside {network}, where the machine was inspected.", advice=advice)
