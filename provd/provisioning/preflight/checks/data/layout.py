"""Whether a node gets its file system, RAID, domain and time zone again."""

from collections.abc import Iterator, Sequence

from provd.baremetal.installer.sizes import inherits_sizes
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.inspection import have_similar_sizes
from provd.domain.checks import Check, blocked, impossible, ok, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.disks.contents import LUKS
from provd.domain.failures import NoPlan
from provd.domain.provisioning.disk_options import LvmOptions, options_key
from provd.domain.provisioning.disk_sizes import NewDisk, fitted
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.local_storage import (
    LOCAL_STORAGES,
)
from provd.domain.text.wording import listed
from provd.host_os.system_disk import size
from provd.provisioning.preflight.checks.joining.storage import how_to_restrict
from provd.provisioning.preflight.facts import RebuildFacts

LOCAL_STORAGE = {kind: storage.id for kind, storage in LOCAL_STORAGES.items()}
"""The storage that the installer creates for guests on the system disk, by the kind of file system."""


def layout(facts: RebuildFacts) -> Check | None:
    """Check that the planned disk layout can be installed, and report how it differs from the old one.

    It blocks if encryption, other partitions or a storage would be lost, or if the disks are unhealthy or too
    unequal in size.
    """
    plan = facts.plan
    old = facts.host.layout
    choose = _how_to_choose(facts)
    if isinstance(plan, NoPlan):
        return None
    chosen = facts.host.options.filesystem or (facts.server_type and facts.server_type.filesystem)
    if old is not None and old.obstacle and not chosen and facts.cluster_node is not None:
        message = f"provd cannot install {facts.name} as it is: {old.obstacle}. It would get {_system(plan)}."
        return blocked("layout", message, advice=choose)
    if old is not None and facts.contents and (trouble := _check_disk_state(facts, old)):
        return trouble
    if unequal := _unequal_disks(plan, facts.disk_selection.chosen):
        return (impossible if facts.contents else blocked)(
            "layout",
            f"The installer refuses {_system(plan)} if their sizes differ by more than 10%: "
            f"{' and '.join(disk.detailed for disk in unequal)}.",
            advice=f"{choose} You can install on the smaller disk, and make a mirror of that size later, "
            "which erases the other disk. Give it the same partitions, add the third with `zpool attach`, "
            "and set the second up with `proxmox-boot-tool`.",
        )
    if old is not None and old.other_partitions and facts.contents:
        return blocked(
            "layout",
            f"The installer erases whole disks, so {listed(old.other_partitions)} would be lost.",
            advice="Move the data of these partitions to another disk, or rebuild it anyway.",
        )
    if storage := _missing_storage(facts, plan):
        return (warning if facts.cluster_node is None else blocked)(
            "layout",
            f"With {plan.filesystem}, {facts.name} cannot have the cluster's storage {storage}, so guests "
            "that use it cannot run there.",
            advice=f"{choose} {how_to_restrict(facts, storage)}".strip(),
        )
    if old is None:
        return None
    sizes = list(_new_sizes(facts, old, plan))
    if changed := list(changes(old, plan)):
        return warning("layout", " ".join([*changed, *sizes]))
    return ok("layout", " ".join([f"{facts.name} keeps {listed(list(kept(old, plan)))}.", *sizes]))


def _new_sizes(facts: RebuildFacts, old: Layout, plan: InstallPlan) -> Iterator[str]:
    """Yield a sentence on the sizes that the system gets on a larger disk, if it may get one."""
    if plan.disk_options is None or not inherits_sizes(old, facts.server_type, plan.filesystem):
        return
    disk = NewDisk.selected(facts.disk_selection, old)
    new = fitted(plan.disk_options, old, disk)
    if facts.choices.is_move or (not disk.size and facts.choices.is_replacement):
        yield "If the new disk is larger, the system also uses the added space, or the result says how to."
    elif isinstance(new, LvmOptions) and disk.size and new.maxroot and new != plan.disk_options:
        pool = f", and the thin pool up to {size(new.maxvz)}" if new.maxvz else ""
        yield f"On this disk, the root volume gets up to {size(new.maxroot)}{pool}."
    elif disk.size and new != plan.disk_options:
        yield f"On this disk, the system gets {size(new.hdsize or disk.size)}."


def _how_to_choose(facts: RebuildFacts) -> str:
    """Return the advice on how to choose another file system or other disks."""
    if facts.choices.chooses_system:
        return "Choose another file system, or other disks."
    return "Set `filesystem`, `raid` and `disks` in the host's options or its server type."


def _check_disk_state(facts: RebuildFacts, old: Layout) -> Check | None:
    """Return a blocking check if the running node's system disks are encrypted or unhealthy, and else None.

    This applies whichever file system it gets.
    """
    erased = facts.disk_selection.chosen
    problems = []
    choose = _how_to_choose(facts)
    if old.is_encrypted or any(
        content.kind == LUKS for disk in facts.disks or () if disk.system for content in disk.contents or ()
    ):
        message = (
            f"The system disks of {facts.name} are encrypted. The installer does not encrypt the new system."
        )
        problems.append((message, "Rebuild it anyway only if it may come back unencrypted."))
    if bad := [disk.described for disk in erased if disk.device in old.unhealthy]:
        message = f"The new system would get {listed(bad)}, which is out of use in its pool, or has errors."
        problems.append(
            (message, f"Check `zpool status`, and make the pool healthy. Or leave that disk out. {choose}")
        )
    if not problems:
        return None
    messages, advice = zip(*problems, strict=True)
    return blocked("layout", " ".join(messages), advice=" ".join(advice))


def kept(old: Layout, plan: InstallPlan) -> Iterator[str]:
    """Yield a phrase for each setting that the installer repeats, such as `the domain lab.example`."""
    return (f"the {name} {new}" for name, before, new in _settings(old, plan) if before == new)


def changes(old: Layout, plan: InstallPlan) -> Iterator[str]:
    """Yield a sentence for each way in which the planned installation differs from the old layout."""
    for name, before, new in _settings(old, plan):
        if before != new:
            yield f"The {name} becomes {new}" + (f" instead of {before}." if before else ".")
    if plan.filesystem == old.filesystem and plan.disk_options != getattr(old, options_key(plan.filesystem)):
        yield "The server type sets other sizes or options for the system disks."
    yield from old.differences


def _settings(old: Layout, plan: InstallPlan) -> Iterator[tuple[str, str | None, str]]:
    """Yield the name, the old value and the new value of the domain, the time zone and the file system."""
    yield "domain", old.domain, plan.domain
    yield "time zone", old.timezone, plan.timezone
    yield "file system", _system(old), _system(plan)


def _system(setup: Layout | InstallPlan) -> str:
    """Describe a file system with its RAID level and number of disks, such as `zfs raid1 on 2 disks`."""
    disks = f"on {len(setup.disks)} disks" if len(setup.disks) > 1 else ""
    return " ".join(filter(None, [setup.filesystem, setup.raid, disks]))


def _unequal_disks(plan: InstallPlan, disks: Sequence[Disk]) -> Sequence[Disk]:
    """Return two disks whose sizes differ too much for one ZFS mirror or RAIDZ, or nothing if all fit.

    The installer measures against the first one.
    """
    if plan.filesystem != "zfs" or plan.raid == "raid0" or not all(disk.size for disk in disks):
        return ()
    # Their order can change at each boot, so the pairs of a RAID10 are unknown. These are the best ones.
    ordered = sorted(disks, key=lambda disk: disk.size)
    groups = [ordered[n : n + 2] for n in range(0, len(ordered), 2)] if plan.raid == "raid10" else [ordered]
    return next(
        ((group[0], group[-1]) for group in groups if group and not have_similar_sizes(group[0], group[-1])),
        (),
    )


def _missing_storage(facts: RebuildFacts, plan: InstallPlan) -> str:
    """Return the cluster's local storage, such as `local-lvm`, that the planned file system cannot provide.

    Empty if there is none. A join replaces the new system's list of storages with that of the cluster.
    """
    storages = facts.survey.storages if isinstance(facts.survey, Survey) else None
    here = {
        storage.id
        for storage in storages or ()
        if not storage.disabled and (not storage.nodes or any(map(facts.is_this_host, storage.nodes)))
    }
    old = facts.host.layout
    new = LOCAL_STORAGE[options_key(plan.filesystem)]
    if old is not None and old.filesystem:
        here &= {LOCAL_STORAGE[options_key(old.filesystem)]}
    return "" if new in here else min(here & set(LOCAL_STORAGE.values()), default="")
