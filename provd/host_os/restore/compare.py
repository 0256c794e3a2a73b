"""Finds what the restore plan has promised, and the new system does not have or does not run."""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence

from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import coverage, mounts, network, software
from provd.host_os.restore.apt.packages import PackageOutcome, installed
from provd.host_os.restore.coverage import Coverage
from provd.host_os.restore.data_disks import data_pools
from provd.host_os.restore.kernel.drivers import drivers
from provd.host_os.restore.plan import OLD_SUFFIX, RestorePlan

Differences = Mapping[str, Sequence[str]]
"""The names of what is missing, by a title for people."""

SETTLING = frozenset({"corosync links", "storages", "units"})
"""The kinds of differences that can last some seconds after a join."""

_REWRITTEN = re.compile(
    r"etc/network/interfaces\.d/sdn|etc/(dnsmasq\.d|iscsi/\w+)/.+/.*|etc/\.git/.*|.*(\.log|_history|known_hosts)"
)
"""The files that a running system changes by itself, as its jobs do in /root and /home."""
_ENABLED = re.compile(r"etc/systemd/system/[^/]+\.(?:wants|requires)/(\w[\w.@:\\-]*)", re.ASCII)


def differences(plan: RestorePlan, new: SystemFiles) -> Differences:
    """Return what the plan restores but the new system lacks or does not run, as sorted names by kind."""
    old = plan.old
    chosen = plan.packages(new.release)
    present = installed(new)
    kernel = new.read("provd/next-kernel").strip()
    pinned = plan.pinned_kernel(new.release)
    built = {driver.name for driver in drivers(new) if kernel in driver.kernels}
    missing: dict[str, Collection[str]] = {
        "corosync links": _broken_links(new) - _broken_links(old),
        "ZFS pools": _data_pools(old) - new.names("zfs-pools"),
        "volume groups": old.names("volume-groups") - new.names("volume-groups") - {"pve"},
        "storages": _active_storages(old) - _active_storages(new),
        "names of network cards": {
            name for _, name in plan.nic_mapping.items() - network.nic_names(new).items()
        },
        "interfaces": expected_interfaces(plan) - new.names("interfaces"),
        "addresses": _expected_addresses(plan, new) - _addresses(new),
        "mounts": _missing_mounts(plan, new),
        "units": stopped_units(plan, new),
        "kernel arguments": set(plan.kernel_arguments) - set(new.read("provd/cmdline").split()),
        "repository": {str(plan.repositories)} - {"None", str(software.repositories(new))},
        "packages": [package.name for package in chosen.unmet(present, PackageOutcome.CARRIED)],
        "holds": chosen.unheld(present),
        "drivers": {driver.name for driver in plan.kept_drivers(new.release)} - built,
        "pinned kernel": {pinned} - {""} if new.lines("provd/kernel") != [pinned] or kernel != pinned else (),
        "files": [f"/{path}" for path in _different_files(plan, new)],
        f"files to merge with their {OLD_SUFFIX}": [f"/{path}" for path in plan.conflicts(new)],
        # What the old system did not report is no difference, because no repair could remove it.
        "not compared": new.names("unread"),
    }
    return {kind: sorted(map(one_line, names)) for kind, names in missing.items() if names}


def _different_files(plan: RestorePlan, new: SystemFiles) -> Iterable[str]:
    """Yield the paths of the files that should have been restored, but are missing or differ.

    Files that a running system rewrites count only if they are missing. Links to files of packages never do.
    """
    missing = plan.missing_files(new)
    there = {*new.files, *new.sizes("skipped"), *new.defaults}
    there |= set(new.lines("provd/packaged")) & set(plan.old.lines("provd/packaged"))
    for path, item in coverage.files(plan, new.release).items():
        # The plan leaves out a file that it does not have, or that a package of the new system owns.
        if (
            item.coverage is Coverage.BACK
            and path in plan.topics
            and path not in there
            and path not in missing
        ):
            yield path
    for path, entry in missing.items():
        topic = paths.topic_of(path)
        # Ceph's installation, SDN and ACME write these after provd has.
        is_rewritten = (
            _REWRITTEN.fullmatch(path)
            or (topic is FileTopic.ADDITIONS and path.startswith(("root/", "home/")))
            or (topic is FileTopic.SOURCES and "ceph" in f"{path} {entry.text}")
            or (topic is FileTopic.NODE and plan.profile.acme is not None and path.endswith("/config"))
        )
        if not (is_rewritten and path in new.files) and not paths.is_package_link(path, entry):
            yield path


def expected_interfaces(plan: RestorePlan) -> frozenset[str]:
    """Return the interfaces that existed on the old system and that its restored network or SDN defines."""
    configured = {stanza.name for stanza in network.stanzas(plan.old) if plan.has_network}
    return plan.old.names("interfaces") & (configured | network.sdn_names(plan.old))


def _expected_addresses(plan: RestorePlan, new: SystemFiles) -> set[str]:
    """Return the IP addresses that were active on the old system and that its restored network files set."""
    configured = network.addresses(network.with_new_address(plan.old, new)) if plan.has_network else ()
    return {str(address.ip) for address in configured} & _addresses(plan.old)


def _addresses(system: SystemFiles) -> set[str]:
    """Return the IP addresses that were active on a system when it was read."""
    return set(re.findall(r" inet6? ([0-9a-f.:]+)", system.read("provd/addresses")))


def _missing_mounts(plan: RestorePlan, new: SystemFiles) -> set[str]:
    """Return the mount points that should be mounted on the new system but are not, or lack their entry."""
    wanted = {mount.target for mount in plan.mounts}
    automatic = {
        mounts.unescape(mount.target).rstrip("/") for mount in plan.mounts if "noauto" not in mount.options
    }
    before = mounts.mounted(plan.old)
    pools = _data_pools(plan.old)
    # The volumes of containers have moved away with them.
    automatic |= {
        target
        for target, source in before.items()
        if source.partition("/")[0] in pools and not (mounts.GUEST_VOLUME.search(source) or "@" in source)
    }
    unmounted = (automatic & before.keys()) - mounts.mounted(new).keys()
    return unmounted | (wanted - {mount.target for mount in mounts.mounts(new)})


def _data_pools(system: SystemFiles) -> frozenset[str]:
    """Return a system's ZFS pools except its root pool, or none if they were not read."""
    return data_pools(system) or frozenset()


def _active_storages(system: SystemFiles) -> set[str]:
    return {name for name, _, status in system.rows("provd/storages", 3) if status == "active"}


def _broken_links(system: SystemFiles) -> set[str]:
    """Return the disconnected corosync links, like `link 0 to node 2`, from `corosync-cfgtool -s`."""
    return {
        f"link {number} to node {node}"
        for number, text in re.findall(r"(?s)LINK ID (\d+)(.*?)(?=LINK ID|\Z)", system.read("provd/links"))
        for node in re.findall(r"nodeid:?\s+(\d+):\s+disconnected", text)
    }


def enabled_units(files: Iterable[str]) -> set[str]:
    """Return the systemd units that these paths enable, as links in a `.wants` or `.requires` directory."""
    return {unit[1] for path in files if (unit := _ENABLED.fullmatch(path))}


def stopped_units(plan: RestorePlan, new: SystemFiles) -> Sequence[str]:
    """Return the units that ran on the old system and are enabled on the new one, but do not run there."""
    return sorted(
        (plan.old.names("units") & enabled_units(new.files.keys() & plan.topics)) - new.names("units")
    )
