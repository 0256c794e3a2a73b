"""Keeps the options that the owner has declared apart from those that provd has learned.

Operations change only the options that apply. A declaration changes one of those only if it differs from the
owner's last one. So the same file never undoes what provd has done since, such as a move to another disk.
"""

from collections.abc import Mapping
from typing import Any

from attrs import asdict, evolve

from provd.domain.hosts import Host, HostOptions
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.provisioning.profile import NO_PROFILE, Profile

Settings = Mapping[str, Any]
"""The options that are set, by name. Those of the profile begin with `profile.`, and DHCP is an address."""

DHCP = "dhcp"
_SYSTEM = ("disks", "filesystem", "raid")
_LEARNED = ("address", *_SYSTEM)
_PROFILE = "profile."


def settings_of(options: HostOptions) -> dict[str, Any]:
    """Return the options that are set, as `Settings`."""
    values = asdict(options, recurse=False)
    if values.pop("dhcp"):
        values["address"] = DHCP
    profile = asdict(values.pop("profile") or NO_PROFILE, recurse=False)
    values |= {_PROFILE + name: value for name, value in profile.items()}
    return {name: value for name, value in values.items() if value is not None}


def options_of(settings: Settings) -> HostOptions:
    """Return the options with these settings. The value None is no setting."""
    given = {name: value for name, value in settings.items() if value is not None}
    profile = {name.removeprefix(_PROFILE): given.pop(name) for name in [*given] if name.startswith(_PROFILE)}
    if given.get("address") == DHCP:
        given |= {"address": None, "dhcp": True}
    return HostOptions(**given, profile=Profile(**profile) if profile else None)


def machine_part(options: HostOptions) -> HostOptions:
    """Return only the static address, and the system disks with their file system."""
    return HostOptions(**{name: getattr(options, name) for name in _LEARNED})


def learned_from(options: HostOptions, declared: HostOptions, earlier: HostOptions) -> HostOptions:
    """Return the address and system disks that provd has learned. `earlier` has those that are overridden."""
    applied = settings_of(options)
    named = settings_of(declared)
    overridden = [name for name in _LEARNED if name in named and named[name] == applied.get(name)]
    if "filesystem" in overridden and options.raid is None:
        overridden.append("raid")
    return evolve(machine_part(options), **{name: getattr(earlier, name) for name in overridden})


def differences(before: HostOptions, after: HostOptions) -> dict[str, Any]:
    """Return the new value of each setting that differs. It is None for one that was left out."""
    old = settings_of(before)
    new = settings_of(after)
    return {name: new.get(name) for name in old | new if old.get(name) != new.get(name)}


def declare_file(host: Host, options: HostOptions) -> Host:
    """Return the host after a hosts file has given it these options. An address or disks that it lacks stay.

    The owner may have chosen them elsewhere. Such disks count as learned from then on, so they give up no
    data. They keep their file system, unless the file has one.
    """
    if host.declared.disks and not options.disks:
        declared = settings_of(host.declared)
        kept = _SYSTEM if options.filesystem is None else ("disks",)
        host = evolve(
            host,
            declared=options_of({name: value for name, value in declared.items() if name not in kept}),
            learned=evolve(host.learned, **{name: getattr(host.options, name) for name in kept}),
        )
    changes = differences(host.declared, options)
    return declare(host, {name: value for name, value in changes.items() if value or name != "address"})


def declare(host: Host, changes: Settings) -> Host:
    """Return the host after its owner has set these settings, and has left out those that are None.

    In place of an address or disks that are left out, the learned ones apply.
    """
    declared = options_of({**settings_of(host.declared), **changes})
    learned = host.learned
    # A RAID cannot do without its file system. On one disk, the owner can leave that to the type again.
    keeps_system = learned.disks and not declared.disks and ("disks" in changes or len(learned.disks) > 1)
    kept = _LEARNED if keeps_system else ("address", "disks")
    applied = settings_of(host.options)
    for name, value in changes.items():
        applied[name] = getattr(learned, name) if value is None and name in kept else value
    if "filesystem" in changes and declared.raid is None:
        has_levels = keeps_system if declared.filesystem is None else RAIDS.get(declared.filesystem)
        applied["raid"] = learned.raid if has_levels else None
    return evolve(host, options=options_of(applied), declared=declared)


def without_system(host: Host) -> Host:
    """Return the host without the learned disks and file system, so that its server type decides on those."""
    return evolve(
        host,
        options=evolve(host.options, **{name: getattr(host.declared, name) for name in _SYSTEM}),
        learned=HostOptions(address=host.learned.address),
    )


def split(host: Host) -> tuple[HostOptions, HostOptions]:
    """Return the options that apply in two parts: those that the owner has named, and the others."""
    applied = settings_of(host.options)
    named = settings_of(host.declared)
    return (
        options_of({name: value for name, value in applied.items() if name in named}),
        options_of({name: value for name, value in applied.items() if name not in named}),
    )


def replaced(host: Host, options: HostOptions) -> list[str]:
    """Return the names of the declared settings among `options` that an operation has replaced since."""
    changed = differences(host.declared, host.options)
    return [name for name in settings_of(options) if name in changed]


def with_learned(host: Host, learned: HostOptions) -> Host:
    """Return the host with those options from another provd that it lacks. Disks bring their file system.

    What provd has read from the node is newer, so a RAID counts only if the node has it on those disks.
    """
    applied = settings_of(host.options)
    found = {*host.layout.disks} if host.layout is not None else None
    fits = found is None or (len(found) > 1 and found == {*(learned.disks or ())})
    has_system = not fits or any(name in applied for name in _SYSTEM)
    taken = {
        name: value for name, value in settings_of(learned).items() if not (has_system and name in _SYSTEM)
    }
    return evolve(host, options=options_of(taken | applied))


def unheeded(host: Host, learned: HostOptions) -> list[str]:
    """Return the quoted names of the `learned` settings in a file that neither apply nor are overridden."""
    named = settings_of(host.declared)
    changed = differences(learned, host.options)
    return [f"`{name}`" for name in settings_of(learned) if name in changed and name not in named]
