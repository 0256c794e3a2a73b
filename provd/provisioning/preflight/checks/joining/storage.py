"""Whether provd adds the new system's storage for guests to the cluster after the join."""

from provd.domain.checks import Check, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.failures import NoPlan
from provd.domain.provisioning.disk_options import LvmOptions, options_key
from provd.domain.provisioning.local_storage import (
    LOCAL_STORAGES,
    LocalStorage,
    addition,
    of_other_systems,
    restriction,
)
from provd.host_os.config_backup.browse.diff_versions import machine_of
from provd.provisioning.preflight.facts import RebuildFacts


def guest_storage(facts: RebuildFacts) -> Check | None:
    """Announce the storage that provd adds for the node. Without this note, it adds none."""
    if (own := _new_storage(facts)) is None:
        return None
    if facts.choices.new_cluster:
        return warning("guest storage", f"If the new cluster lacks {own.id}, provd adds it for {facts.name}.")
    storages = facts.survey.storages if isinstance(facts.survey, Survey) else None
    if (change := addition(own, facts.name, storages or ())) is None:
        return None
    message = f"After the join, provd gives {facts.name} the storage {change.id} for its guests."
    return warning("guest storage", message, change.command)


def unusable_storage(facts: RebuildFacts) -> Check | None:
    """Warn if the cluster expects another thin pool on the new system disk, or has disabled its storage."""
    storages = facts.survey.storages if isinstance(facts.survey, Survey) else None
    if (own := _new_storage(facts)) is None or storages is None:
        return None
    name = "unusable storage"
    unless = ", unless your script creates it" if facts.profile.script else ""
    for storage in filter(own.has_place_of, of_other_systems(own, facts.name, storages)):
        message = (
            f"The installer creates no thin pool {storage.pool}/{storage.thinpool}, so guests on the storage "
            f"{storage.id} cannot run on {facts.name}{unless}."
        )
        return warning(name, message, advice=how_to_restrict(facts, storage.id))
    entries = [storage for storage in storages if own.is_defined_by(storage)]
    if entries and all(storage.disabled for storage in entries):
        return warning(name, f"{entries[0].id} is disabled, so no guest can use the disk of {facts.name}.")
    return None


def adds_storage(facts: RebuildFacts) -> bool:
    return guest_storage(facts) is not None


def how_to_restrict(facts: RebuildFacts, name: str) -> str:
    """Return a sentence with the command that takes the storage `name` away from the host, or nothing."""
    if not isinstance(facts.survey, Survey) or facts.cluster is None:
        return ""
    nodes = [node.name for node in facts.cluster.nodes]
    when = "once no guest needs it there" if facts.cluster_node is not None else "on a node"
    return "".join(
        f"To take {name} away from {facts.name}, "
        f"run `{restriction(storage, facts.name, nodes).command}` {when}."
        for storage in facts.survey.storages or ()
        if storage.id == name
    )


def _new_storage(facts: RebuildFacts) -> LocalStorage | None:
    """Return the installer's storage, if the host is new or is known to get another kind of file system.

    Any other node keeps the storages that its owner has given it.
    """
    plan = facts.plan
    old = facts.restoration.newest
    layout = facts.host.layout
    if isinstance(plan, NoPlan):
        return None
    own = LOCAL_STORAGES[options_key(plan.filesystem)]
    if facts.manual_install is not None:
        if own.id not in facts.manual_install.fresh.storages:
            return None
        machine = machine_of(old) if old is not None else None  # The host has the new layout already.
        layout = machine.layout if machine is not None else None
    elif isinstance(plan.disk_options, LvmOptions) and plan.disk_options.maxvz == 0:
        return None
    if facts.cluster_node is None and facts.restoration.plan is None:
        return own
    before = layout.filesystem if layout is not None else None
    return own if before and options_key(before) != options_key(plan.filesystem) else None
