"""Builds the installation plan from the host's options, its server type, the way it was installed, and the
defaults, in this order."""

from attrs import asdict, evolve

from provd.config.provisioning import Config
from provd.config.server_types import ServerType
from provd.domain.errors import Invalid
from provd.domain.failures import NoPlan
from provd.domain.hosts import Host, Membership
from provd.domain.provisioning import kernel_workarounds
from provd.domain.provisioning.disk_options import options_key
from provd.domain.provisioning.install_plan import RAIDS, InstallPlan, check_plan
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.products import Product
from provd.domain.text.secrets import Secret

NO_PASSWORD = Secret("$6$provdtest$" + "." * 86)
"""A hash of which nobody knows the password. A test machine gets no secret of the real hosts."""


def make_plan(config: Config, server_type: ServerType, host: Host) -> InstallPlan:
    """Build a host's installation plan from its options, server type, previous layout and the defaults.

    The first of these that has a value wins. Raises `Invalid` if the combination is invalid, e.g. a mirror
    with one disk.
    """
    old = _reusable_layout(host.layout or Layout(), server_type, host)
    layers = (host.options, server_type, old, config.install)
    filesystem = _first("filesystem", *layers)
    key = options_key(filesystem)
    given = {name: value for name, value in asdict(getattr(server_type, key)).items() if value is not None}
    # The sizes of volumes depend on each other, so old and configured ones are not mixed.
    options = server_type.lvm if given and key == "lvm" else evolve(getattr(old, key), **given)
    product = host.options.product or server_type.product
    if host.options.cluster is Membership.JOIN and product is not Product.PVE:
        raise Invalid(f"must be none: {product.label} cannot join a cluster", "cluster")
    password_hash = NO_PASSWORD if host.is_test else (config.credentials.root_password_hash or Secret(""))
    plan = InstallPlan(
        product=product,
        hostname=host.hostname,
        domain=domain_of(config, server_type, host),
        country=_first("country", *layers),
        keyboard=_first("keyboard", *layers),
        timezone=_first("timezone", *layers),
        mailto=_first("mailto", *layers),
        filesystem=filesystem,
        disk_options=options,
        raid=_first_or_none("raid", *layers),
        disks=_first_or_none("disks", host.options, server_type, old) or (server_type.boot_disk,),
        installer_arguments=kernel_workarounds.merged(
            host.needs.kernel_arguments, server_type.installer_arguments
        ),
        management_nic=server_type.management_nic,
        management_mac=host.needs.management_mac if host.options.address else None,
        address=host.options.address,
        was_node=host.layout is not None,
        root_password_hash=password_hash,
        reboot_on_error=not host.is_test,
        root_ssh_keys=config.credentials.root_ssh_keys,
    )
    if plan.filesystem in ("ext4", "xfs") and host.options.raid is None:
        plan = evolve(plan, raid=None)  # the inherited value is for another file system
    check_plan(plan)
    return plan


def domain_of(config: Config, server_type: ServerType | None, host: Host) -> str:
    """Return the DNS domain that an installation gives to the host."""
    return _first("domain", host.options, server_type, host.layout, config.install)


def _reusable_layout(old: Layout, server_type: ServerType, host: Host) -> Layout:
    """Return the part of the host's previous layout that fits the configured file system, RAID and disks.

    If the layout cannot be reused, only its domain and time zone remain.
    """
    chosen = (host.options, server_type)
    filesystem = _first_or_none("filesystem", *chosen)
    raid = _first_or_none("raid", *chosen)
    count = len(_first_or_none("disks", *chosen) or old.disks)
    same_product = (host.options.product or server_type.product) is Product.PVE
    if same_product and not old.obstacle and filesystem in (None, old.filesystem):
        if count == len(old.disks) and raid in (None, old.raid):
            return old if count > 1 else evolve(old, disks=())
        if old.raid and (raid in RAIDS[old.filesystem or ""] or (raid is None and count == 1)):
            return evolve(old, raid="raid0", disks=())
    return Layout(domain=old.domain, timezone=old.timezone)


def plan_or_reason(config: Config, server_type: ServerType | None, host: Host) -> InstallPlan | NoPlan:
    """Return the host's installation plan, or the reason why there is none.

    `server_type` is None if it was removed.
    """
    if server_type is None:
        return NoPlan(f"server type {host.server_type!r} not found in server-types.yaml")
    try:
        return make_plan(config, server_type, host)
    except Invalid as exc:
        return NoPlan(str(exc))


def _first(name: str, *layers: object) -> str:
    """Return the attribute `name` of the first layer of settings that sets it.

    Raises `Invalid` if none does.
    """
    value: str | None = _first_or_none(name, *layers)
    if value is None:
        raise Invalid(f"{name} is not set for the host, its server type or in the section install", name)
    return value


def _first_or_none(name: str, *layers: object):  # type: ignore[no-untyped-def]  # as typed as its fields
    """Return the attribute `name` of the first layer of settings in which it is not empty, or None."""
    return next((value for layer in layers if (value := getattr(layer, name, None))), None)
