"""Gives an installation plan the sizes for the disks that it has selected."""

from attrs import evolve

from provd.config.server_types import ServerType
from provd.domain.disks.selection import DiskSelection
from provd.domain.provisioning.disk_options import DEFAULT_LVM, options_key
from provd.domain.provisioning.disk_sizes import NewDisk, fitted
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.layout import Layout


def inherits_sizes(old: Layout, server_type: ServerType | None, filesystem: str) -> bool:
    """Whether a system with this file system gets its sizes from the old one, and not from its type."""
    if old.obstacle or filesystem != old.filesystem:
        return False
    if server_type is None:
        return True
    key = options_key(filesystem)
    return server_type.lvm == DEFAULT_LVM if key == "lvm" else getattr(server_type, key).hdsize is None


def with_fitted_sizes(
    plan: InstallPlan, old: Layout | None, server_type: ServerType | None, disks: DiskSelection
) -> InstallPlan:
    """Return the plan with the sizes that it has from the old system fitted to the selected disks."""
    if old is None or plan.disk_options is None or not inherits_sizes(old, server_type, plan.filesystem):
        return plan
    return evolve(plan, disk_options=fitted(plan.disk_options, old, NewDisk.selected(disks, old)))
