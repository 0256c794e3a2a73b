"""Two operations on a running node: one applies its profile again, one finishes its unfinished steps."""

from collections.abc import Mapping, Sequence

from attrs import evolve

from provd.cluster.ceph import steps
from provd.cluster.drain import end_move, shutdown
from provd.cluster.drain import steps as guests
from provd.cluster.final_backup import restore as bring_back
from provd.cluster.guests import autostart, restore_steps
from provd.cluster.guests.unfinished import SETTLE_RESCUE
from provd.cluster.join import match_versions, weighted_votes
from provd.cluster.qdevice import steps as qdevice
from provd.cluster.replication import steps as replication
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import Conflict
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Operation
from provd.domain.provisioning.profile import Repositories
from provd.host_os.profile.apply import HostProfiles
from provd.operations import holds
from provd.operations.context import Services
from provd.operations.definition import Definition, Phase
from provd.operations.step import Situation, Step
from provd.provisioning.rebuild.steps import gpu, offline_install, restore, set_up, start_infrastructure
from provd.provisioning.rebuild.steps.join import MARK_AS_READY, has_joined
from provd.provisioning.rebuild.steps.other_nodes import TAKE_REPOSITORY
from provd.provisioning.rebuild.steps.root_volume import GROW_ROOT
from provd.provisioning.rebuild.steps.start_infrastructure import needing_uplink
from provd.provisioning.rebuild.steps.storage import ADD_STORAGE
from provd.proxmox.access import ClusterAccess
from provd.recovery.repair.options import ProfileOptions, RepairOptions
from provd.recovery.repair.other_holds import RELEASE_HOLDS
from provd.recovery.repair.quorum import WAIT_FOR_QUORUM
from provd.recovery.repair.way_back import CATCH_UP, MARK_READY, RELEASE_GUESTS, RETURN_OLD_SYSTEM
from provd.recovery.replace import steps as replace_steps
from provd.store import unfinished_steps
from provd.store.cluster import way_back
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.store.host_os import data_pools
from provd.updates.steps import fencing, reboot, restart, verify

SET_UP = (set_up.NETWORK, set_up.DATA_DISKS, set_up.PROFILE)

REPAIRS = (
    RETURN_OLD_SYSTEM,
    RELEASE_GUESTS,
    replace_steps.RENEW_KEY,
    replace_steps.REVOKE_KEYS,
    replace_steps.SHARE_KEY,
    start_infrastructure.POSTPONE,
    GROW_ROOT,
    needing_uplink(restore.PACKAGES),
    restore.FILES,
    restore.NETWORK,
    restore.SDN,
    weighted_votes.RESTORE_VOTES,
    needing_uplink(qdevice.CONNECT_QDEVICE),
    TAKE_REPOSITORY,
    *SET_UP,
    needing_uplink(steps.START_CEPH),
    set_up.FINISH_PROFILE,
    ADD_STORAGE,
    needing_uplink(match_versions.MATCH_VERSIONS),
    start_infrastructure.START_NETWORK,
    start_infrastructure.START_SERVERS,
    restore.SERVICES,
    restore.COMPARE,
    autostart.START_GUESTS,
    WAIT_FOR_QUORUM,
    shutdown.START_AGAIN,
    fencing.ARM_HA,
    RELEASE_HOLDS,
    steps.END_NOOUT,
    replication.RESUME_REPLICATION,
    verify.VERIFY_NODE,
    guests.END_MAINTENANCE,
    end_move.KEEP_OLD_DISK,
    *bring_back.STEPS,
    guests.RETURN_GUESTS,
    steps.WAIT_FOR_CEPH,
    SETTLE_RESCUE,
    restore_steps.RESTORE_GUESTS,
    offline_install.CATCH_UP,
    set_up.CHECK_RESTART,
    gpu.CHECK_GPU,
    offline_install.AWAIT,
)
"""The steps that can resolve an unfinished step on a running node, in order."""

_CHANGE_THE_BOOT = (restore.PACKAGES, restore.FILES, set_up.PROFILE, match_versions.MATCH_VERSIONS)

_CAUSES: Mapping[str, Sequence[Step]] = {
    **{step.name: start_infrastructure.STEPS for step in start_infrastructure.STEPS},
    WAIT_FOR_QUORUM.name: (
        shutdown.START_AGAIN,
        fencing.ARM_HA,
        replication.RESUME_REPLICATION,
        shutdown.RETURN_TO_HA,
    ),
    verify.VERIFY_NODE.name: (guests.END_MAINTENANCE, guests.RETURN_GUESTS),
    set_up.CHECK_RESTART.name: (set_up.CHECK_RESTART, *_CHANGE_THE_BOOT),
}
"""The unfinished steps for which a step runs, if that is not just itself."""

_NEED_A_RESTART = (restart.DECIDE_RESTART, reboot.WAIT_FOR_BOOT, reboot.CHECK_KERNEL)

NEEDS_KEY = (
    "provd can only log in to nodes of the cluster, with its own SSH key. `provd cluster connect` creates it"
)


def why_no_repair(db: Db, access: ClusterAccess, host: Host) -> str:
    """Return why no repair can start on the host, or an empty string if one can."""
    unfinished = unfinished_steps.steps(db, host.id)
    has_way_back = way_back.has_failed_early(db, host)
    has_work = any(step.name in unfinished for step in REPAIRS) or holds.without_step(db, host.id)
    if host.state is State.FAILED and not has_way_back:
        if has_joined(db, host.id):
            return f"{host.hostname} has failed, but it has joined the cluster. {MARK_AS_READY}"
        return (
            f"{host.hostname} has failed, and its join cannot be retried: it did not fail within the last "
            "day, or provd's temporary key was removed from the host. Rebuild, replace or add it again. If "
            "it works, mark it as ready"
        )
    if not has_way_back and not has_work:
        return f"{host.hostname} has no unfinished step that provd can repair{_other_way(host, unfinished)}"
    return "" if access.joins(host) and access.credentials.key is not None else NEEDS_KEY


def _other_way(host: Host, unfinished: frozenset[str]) -> str:
    """Return the end of a refusal that says how to resolve these steps without a repair."""
    if not unfinished:
        return ""
    if step := next((step.name for step in _NEED_A_RESTART if step.name in unfinished), None):
        return (
            f". Correct the cause, and run `provd host restart {host.hostname}`. "
            f"If an old kernel is pinned, run `provd host restart --unpin-kernel {host.hostname}` instead. "
            f"To do without that reboot, run `provd host unfinished {host.hostname} --dismiss {step}`"
        )
    return ". Each step says what it waits for"


def why_no_profile(access: ClusterAccess, host: Host) -> str:
    """Return why provd cannot apply a profile to the host, or an empty string if it can."""
    if host.state is not State.READY:
        return f"{host.hostname} is {host.state}. A profile can only be applied to a ready host"
    return "" if access.can_log_in(host) else f"{host.hostname} cannot get its profile: {NEEDS_KEY}"


def _start_profile(
    services: Services, change: Change, host: Host, operation: Operation, options: ProfileOptions
) -> None:
    """Raise `Conflict` unless the profile can be applied: the host is ready, and provd can log in.

    To apply only the repository, the profile must select `no-subscription`.
    """
    if reason := why_no_profile(services.access, host):
        raise Conflict(reason)
    if (
        options.only_repository
        and services[HostProfiles].of(host).repositories is not Repositories.NO_SUBSCRIPTION
    ):
        raise Conflict(f"first set `repositories: no-subscription` in the profile of {host.hostname}")
    data_pools.confirm(change.db, operation.id, options.pool_disks)


def _start_repair(
    services: Services, change: Change, host: Host, operation: Operation, options: RepairOptions
) -> None:
    """Log the start of a repair, or raise `Conflict` if the host cannot be repaired."""
    if reason := why_no_repair(change.db, services.access, host):
        raise Conflict(reason)
    data_pools.confirm(change.db, operation.id, options.pool_disks)
    message = f"repair started by {operation.started_by}"
    change.note(NewActivity(event=Event.REPAIR_STARTED, message=message, host_id=host.id))


def _is_late_download(situation: Situation) -> bool:
    options = situation.options
    return isinstance(options, RepairOptions) and options.only == offline_install.NEED_PACKAGES


def _is_only_repository(situation: Situation) -> bool:
    return isinstance(situation.options, ProfileOptions) and situation.options.only_repository


def _if_unfinished(step: Step) -> Step:
    """Return a copy of the step that runs only if it, or one of its `_CAUSES`, is unfinished on the host."""
    causes = {cause.name for cause in _CAUSES.get(step.name, [step])}

    def when(situation: Situation) -> bool:
        # The internet can fail again during the repair that has waited for it.
        waits_again = step.name == offline_install.AWAIT.name and _is_late_download(situation)
        verifies_return = step.name == verify.VERIFY_NODE.name and situation.has_failed_early
        releases = step is RELEASE_HOLDS and step.when(situation)
        return waits_again or verifies_return or releases or not causes.isdisjoint(situation.unfinished)

    return evolve(step, when=when)


_APPLY = (
    set_up.LOG_IN,
    evolve(set_up.FREE_REPOSITORY, when=_is_only_repository),
    *(
        step.unless(_is_only_repository)
        for step in (*SET_UP, steps.START_CEPH, set_up.FINISH_PROFILE, set_up.CHECK_RESTART)
    ),
    gpu.CHECK_GPU.unless(_is_only_repository),
)

PROFILE = Definition(
    phases=[Phase(State.READY, "Apply the profile", _APPLY)],
    options=ProfileOptions,
    on_start=_start_profile,
    strict=True,
)

REPAIR = Definition(
    phases=[
        Phase(State.READY, "Repair", [set_up.LOG_IN, CATCH_UP, *map(_if_unfinished, REPAIRS), MARK_READY])
    ],
    options=RepairOptions,
    on_start=_start_repair,
    strict=True,
)
