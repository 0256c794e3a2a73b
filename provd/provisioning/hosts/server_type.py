"""Chooses the server type of a host, and what follows from a change of it."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from provd.admin.settings import keys
from provd.admin.settings.settings import DEFAULT_TYPE, Settings
from provd.config.server_types import ServerType, ServerTypes
from provd.domain.baremetal.hardware import Link, management_link
from provd.domain.errors import Invalid
from provd.domain.hosts import Host, HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.provisioning.declared_options import without_system
from provd.domain.text.wording import listed
from provd.provisioning.hosts.allocator import Allocator
from provd.store import operations
from provd.store.database import Db

DEFAULT = "default"
IMPORTED = "imported"


def is_placeholder(server_types: ServerTypes, key: str) -> bool:
    """Whether `key` is the placeholder type that `type_for_nodes` adds, which nobody has chosen."""
    return key == IMPORTED and key not in server_types.from_file and len(server_types.current) > 1


def awaits_type(db: Db, server_types: ServerTypes, host: Host) -> bool:
    """Whether the host was imported with the placeholder server type, and has had no operation since.

    Connecting a cluster imports its nodes before the owner can choose a type, so a later choice still applies
    to such a host.
    """
    is_unused = host.state is State.READY and operations.last_kind(db, host.id) is None
    return is_unused and is_placeholder(server_types, host.server_type)


def has_too_few_disks(options: HostOptions, server_type: ServerType) -> bool:
    """Whether the options name one disk, and leave the file system to a type that needs several."""
    needs_several = len(server_type.disks or ()) > 1 or server_type.raid not in (None, "raid0")
    return needs_several and len(options.disks or ()) == 1 and options.filesystem is None


def with_type(db: Db, server_types: ServerTypes, host: Host, key: str, allocator: Allocator) -> Host:
    """Return the host with the existing server type `key`, and with an address of its range if it needs one.

    A host that awaits its type loses its single system disk only if the type cannot work with one.
    """
    old = server_types.of(host)
    new = server_types.current[key]
    if has_too_few_disks(host.options, new) and awaits_type(db, server_types, host):
        host = without_system(host)
    host = allocator.readdressed(host, old.addresses if old is not None else None, new.addresses)
    return evolve(host, server_type=key)


def type_notes(server_types: ServerTypes, old: Host, host: Host) -> Iterator[str]:
    """Yield a sentence for each consequence of a changed server type that its owner may not expect."""
    server_type = server_types.of(host)
    if server_type is None or old.server_type == host.server_type:
        return
    if old.options.disks and not host.options.disks:
        yield (
            f"A rebuild now installs {host.hostname} on the disks of the server type {host.server_type}, "
            f"instead of {listed(old.options.disks)}."
        )
    pool = server_type.addresses
    ip = host.options.address.cidr.ip if host.options.address is not None else host.ip
    if pool is not None and ip is not None and ip not in pool and not host.options.dhcp:
        yield (
            f"{host.hostname} keeps {ip}, which is outside the range of the server type {host.server_type} "
            f"({pool.first.ip} to {pool.last}). To change that, give the host another address."
        )


def default_server_type(server_types: ServerTypes) -> str | None:
    """Return the type for a new host: `default`, or the only one. None if the operator has to choose."""
    known = [key for key in server_types.current if not is_placeholder(server_types, key)]
    if DEFAULT in known:
        return DEFAULT
    return known[0] if len(known) == 1 else None


def choose_server_type(server_types: ServerTypes, wanted: str | None) -> str:
    """Return the key of the `wanted` server type, or else of the default.

    Raises `Invalid` if there is none.
    """
    key = wanted or default_server_type(server_types)
    if key is None or key not in server_types.current:
        known = ", ".join(sorted(server_types.current)) or "none"
        raise Invalid(f"choose one of these server types: {known}", "server_type")
    return key


async def type_for_nodes(
    server_types: ServerTypes, settings: Settings, links: Sequence[Link], mac: Mac
) -> str:
    """Return the server type for an imported node: the default, or else a placeholder that this creates.

    The default does not fit if its `management_nic` is none of `links`, of which `mac` has the address.
    provd does not guess among several types, and the placeholder adds nothing to a node. It is not called
    `default`, so that the owner still chooses for a new machine. Raises `Refused`.
    """
    if (default := default_server_type(server_types)) is not None:
        nic = server_types.current[default].management_nic
        if nic is None or management_link(links, nic, mac) is not None:
            return default
    key = f"{keys.SERVER_TYPES}.{IMPORTED}"
    if IMPORTED not in server_types.current and key not in settings.invalid:
        await settings.change({key: {**DEFAULT_TYPE, "display_name": "Imported node"}}, by="provd")
    return IMPORTED
