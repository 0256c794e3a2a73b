"""Builds the installation plan from the host's options, its server type, the way it was installed, what an
inspection has found, and the defaults, in this order."""

from collections.abc import Sequence
from datetime import UTC, datetime

from attrs import asdict, evolve, frozen

from provd.config.provisioning import Config
from provd.config.server_types import ServerType
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.inspection import Inspection
from provd.domain.disks.data_pools import without_pool_disks
from provd.domain.disks.names import SYSTEM_DISK
from provd.domain.errors import Invalid
from provd.domain.failures import NoPlan
from provd.domain.hosts import Host, HostId, HostOptions, Mac, Membership, StaticAddress
from provd.domain.lifecycle import State
from provd.domain.provisioning import kernel_workarounds
from provd.domain.provisioning.disk_options import options_key
from provd.domain.provisioning.install_plan import RAIDS, InstallPlan, check_plan
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.products import Product
from provd.domain.provisioning.profile import NO_PROFILE
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.domain.provisioning.root_system import Proposal, RootSystem, propose
from provd.domain.text.secrets import Secret

HOST_OPTION = "host option"
LEARNED = "learned by provd"
CHOSEN = "your choice"
OLD_SYSTEM = "as installed"
INSPECTION = "inspection"
OTHER_NODES = "like the other nodes"
DEFAULT = "default"

NO_PASSWORD = Secret("$6$provdtest$" + "." * 86)
"""A hash of which nobody knows the password. A test machine gets no secret of the real hosts."""


@frozen
class Draft:
    """A plan that is not validated yet."""

    plan: InstallPlan
    proposal: Proposal | None = None
    """The plan's file system and disks on an inspected machine."""
    note: str = ""
    """Why the configured disks are not proposed."""
    candidates: Sequence[Disk] = ()
    """The disks to select if none is proposed, because the machine has no others. They can have data."""


def make_plan(config: Config, server_type: ServerType, host: Host) -> InstallPlan:
    """Return a host's installation plan. Raises `Invalid` if its values do not fit together."""
    plan = draft_plan(config, server_type, host).plan
    try:
        _check_membership(plan, host)
        check_plan(plan)
    except Invalid as exc:
        raise _explained(
            exc, plan, f"Name other disks with `provd host edit {plan.hostname} --disk`"
        ) from exc
    return plan


def draft_plan(
    config: Config,
    server_type: ServerType,
    host: Host,
    inspection: Inspection | None = None,
    other_nodes: Sequence[Layout] = (),
) -> Draft:
    """Decide each value of a host's installation, and record its source.

    The first of the host's options, its server type, its previous layout and the defaults that has a value
    wins. With an `inspection`, the disks are the keys of blank ones, which can be too few, the address can be
    the machine's lease, and the file system follows `other_nodes`.
    """
    if inspection is not None:
        host = _with_address_of_type(host, server_type)
    old = _reusable_layout(host.layout or Layout(), server_type, host)
    layers = (host.options, server_type, old, config.install)
    filesystem = _first("filesystem", *layers)
    key = options_key(filesystem)
    given = {name: value for name, value in asdict(getattr(server_type, key)).items() if value is not None}
    # The sizes of volumes depend on each other, so old and configured ones are not mixed.
    options = server_type.lvm if given and key == "lvm" else evolve(getattr(old, key), **given)
    product = host.options.product or server_type.product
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
        sources=_sources(server_type, host, old),
    )
    if plan.filesystem in ("ext4", "xfs") and host.options.raid is None:
        plan = evolve(plan, raid=None)  # the inherited value is for another file system
    if inspection is None:
        return Draft(plan)
    storages = (host.options.profile or NO_PROFILE).over(server_type.profile).storage or ()
    return _on_machine(plan, host, inspection, other_nodes, storages)


def _with_address_of_type(host: Host, server_type: ServerType) -> Host:
    """Return a host that was never installed with the present gateway and DNS server of its type's range."""
    address = host.options.address
    is_reserved = address == host.learned.address != host.declared.address and host.layout is None
    if not is_reserved or address is None or (current := _in_range(address, server_type)) is None:
        return host
    return evolve(
        host, options=evolve(host.options, address=current), learned=evolve(host.learned, address=current)
    )


def _in_range(address: StaticAddress, server_type: ServerType) -> StaticAddress | None:
    """Return this IP address as the range of the type gives it out now, or None if it is outside."""
    pool = server_type.addresses
    return pool.static(address.cidr.ip) if pool is not None and address.cidr.ip in pool else None


def _sources(server_type: ServerType, host: Host, old: Layout) -> dict[str, str]:
    """Return where each value of the plan comes from. `old` is the reusable part of the previous layout."""
    of_type = f"server type {server_type.key}"

    def source(name: str) -> str:
        if value := getattr(host.options, name):
            if value == getattr(host.declared, name):
                return HOST_OPTION
            return LEARNED if value == getattr(host.learned, name) else CHOSEN
        if getattr(server_type, name, None):
            return of_type
        if getattr(old, name, None):
            return OLD_SYSTEM
        return of_type if name == "disks" else DEFAULT

    sources = {
        name: source(name) for name in ("address", "filesystem", "disks", "domain", "timezone", "keyboard")
    }
    address = host.options.address
    if host.options.dhcp:
        sources["address"] = HOST_OPTION if host.declared.dhcp else CHOSEN
    elif address and sources["address"] == LEARNED and address == _in_range(address, server_type):
        sources["address"] = of_type
    return sources


def _on_machine(
    plan: InstallPlan,
    host: Host,
    inspection: Inspection,
    other_nodes: Sequence[Layout],
    storages: Sequence[ProfileStorage],
) -> Draft:
    """Return the plan with the inspected machine's disks and lease, and the other nodes' file system.

    It leaves the disks that `storages` name to their pools.
    """
    offered = without_pool_disks(inspection.disks, storages, plan.disks)
    machine = inspection.machine and evolve(inspection.machine, disks=offered)
    rest = evolve(inspection, machine=machine)
    proposal = propose(RootSystem.of(plan), plan.disks, other_nodes, rest)
    sources = dict(plan.sources)
    note = proposal.obstacle and (
        f"No disk is selected. The plan has {', '.join(plan.disks)} ({sources['disks']}), "
        f"but {proposal.obstacle}."
    )
    if SYSTEM_DISK in plan.disks:
        sources["disks"] = INSPECTION
    elif len(proposal.disks) > len(plan.disks):
        sources["disks"] += f" and {INSPECTION}"
    if proposal.reason:
        sources["filesystem"] = OTHER_NODES
    if plan.address is None and inspection.lease is not None and not host.options.dhcp:
        plan = evolve(plan, address=inspection.lease)
        sources["address"] = INSPECTION
    system = proposal.system
    disks = tuple(map(inspection.key, proposal.disks))
    plan = evolve(plan, filesystem=system.filesystem, raid=system.raid, disks=disks, sources=sources)
    # A disk with data is a candidate only if the machine has no other, not because a pool has taken those.
    choose = rest.candidates if len(offered) == len(inspection.disks) else rest.proposal
    return Draft(plan, proposal, note, () if proposal.obstacle else choose(system.count))


def _check_membership(plan: InstallPlan, host: Host) -> None:
    """Raise `Invalid` if the host is to join the cluster with a product that cannot."""
    if host.options.cluster is Membership.JOIN and plan.product is not Product.PVE:
        raise Invalid(f"must be none: {plan.product.label} cannot join a cluster", "cluster")


def _explained(error: Invalid, plan: InstallPlan, disk_advice: str) -> Invalid:
    """Return an error about the file system or the disks with the sources of both, and any other as it is."""
    if error.field not in ("filesystem", "raid", "disks"):
        return error
    text = f"{error} (file system: {plan.sources['filesystem']}; disks: {plan.sources['disks']})"
    if error.field == "disks":
        text += f". {disk_advice}"
    return Invalid(text, error.field)


def check_options(config: Config, server_type: ServerType, host: Host, old: Host | None = None) -> None:
    """Raise `Invalid` if the host's options rule an installation out, unless they did so in `old` too.

    The disks for a type's RAID can be selected later, and a mistake of the type only blocks the installation.
    """
    if (error := error_before_selection(config, server_type, host)) is None:
        return
    known = (
        blank_machine_error(config, server_type),
        old and error_before_selection(config, server_type, old),
    )
    if str(error) not in map(str, known):
        raise _explained(error, draft_plan(config, server_type, host).plan, "Name other disks")


def blank_machine_error(config: Config, server_type: ServerType) -> Invalid | None:
    """Return why a new host without options cannot be installed with this server type, if it cannot."""
    pool = server_type.addresses
    never = datetime.min.replace(tzinfo=UTC)
    host = Host(
        id=HostId(0),
        hostname=f"{server_type.hostname_prefix}1",
        mac=Mac(""),
        server_type=server_type.key,
        options=HostOptions(address=pool.static(pool.first.ip) if pool is not None else None),
        state=State.REGISTERED,
        state_since=never,
        registered_at=never,
    )
    return error_before_selection(config, server_type, host)


def error_before_selection(config: Config, server_type: ServerType, host: Host) -> Invalid | None:
    """Return what is wrong with the host's plan. If nothing lists its disks, it gets as many as it needs."""
    plan = draft_plan(config, server_type, host).plan
    if not (host.options.disks or host.options.raid or server_type.disks):
        plan = evolve(plan, disks=(SYSTEM_DISK,) * RootSystem.of(plan).count)
    try:
        _check_membership(plan, host)
        check_plan(plan)
    except Invalid as exc:
        return exc
    return None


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
