"""Sets up a system as its profile and its configuration backup describe.

Each step changes only what differs.
"""

from functools import partial

import trio
from attrs import evolve

from provd.baremetal.installer import first_boot
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.cluster.infrastructure_guests import uplink
from provd.cluster.ok_to_stop.gate import Gate
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, DeadlinePassed, Incomplete, ProfileFailed
from provd.domain.lifecycle import State
from provd.domain.operations import BY_PROVD
from provd.domain.provisioning.restore import Restore
from provd.domain.steps import Idle
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.network import check_network
from provd.host_os.next_boot.checks import check_next_boot
from provd.host_os.next_boot.facts import read_next_boot
from provd.host_os.profile import steps as profile_steps
from provd.host_os.profile.apply import HostProfiles, run_profile_steps
from provd.host_os.profile.host_setup import HostSetup
from provd.host_os.profile.own_script import NO_REQUEST
from provd.host_os.restore.kernel.next_boot import keep_nic_drivers, pin_nic_names
from provd.host_os.restore.operation_plan import restore_plan
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.rebuild.steps import gpu, join
from provd.proxmox.read.guests import output_of
from provd.proxmox.ssh.shell import shell
from provd.store import images
from provd.store.updates import pending

ANSWER_SECONDS = 60.0
BOOT_CHECK_SECONDS = 1800.0
"""Time limit for checking the next boot, which may have to build the initrd of each kernel."""

RESTART_WANTED = """\
[ ! -e "${PROVD_ROOT:-}/run/provd-restart-wanted" ] || echo yes
"""


async def _log_in(context: Context) -> None:
    """Wait until the host answers over SSH, and for a new system mark its image as proven.

    A test installation does not mark it. The time limits of the following steps begin when the host answers.
    """
    if context.has_temporary_key:
        with context.services[HostDeadlines].deadline(context.host_id, State.FIRST_BOOT):
            await context.run("true")
        if not context.host.is_test:  # A test has more to verify.
            await context.store.write(lambda db: images.set_proven(db, context.operation.id))
    else:
        if not context.awaits_old_system:  # That system reports no cluster, and may answer alone.
            await context.services.admin.cluster(None)  # This finds the node's address.
        await _ask_node(context, "true")


async def _ask_node(context: Context, command: str) -> str:
    """Run a command on the host over SSH and return its output. Raises `DeadlinePassed` after a minute."""
    with trio.move_on_after(ANSWER_SECONDS):
        return await output_of(context.run, command)
    raise DeadlinePassed(
        f"provd cannot log in to {context.node} over SSH.",
        advice=["Check that it is running: `provd cluster check`."],
    )


async def cluster_needs_network(context: Context) -> bool:
    """Whether the node's network must not be changed, because quorum needs its vote or it runs HA services.

    HA resets nodes without quorum after a minute, but a wrong network is only undone after 90 s.
    """
    admin = context.services.admin
    # A single node keeps its quorum, and there is no other one to ask.
    return len((await admin.cluster(None)).nodes) > 1 and (
        not await context.services[Gate].has_vote_to_spare(context)
        or bool(await admin.services_on(context.node, None))
    )


async def _set_up_network(context: Context) -> str:
    """Set up the network of the host's profile.

    On a running node that the cluster depends on, only check it.
    """
    interfaces = context.services[HostProfiles].of(context.host).network
    if interfaces is None:
        return Idle("its profile has none")
    step = profile_steps.network_step(interfaces)
    if not context.has_temporary_key and await cluster_needs_network(context):
        step = evolve(step, take=partial(check_network, interfaces=interfaces))
    return await run_profile_steps(context, context.run, [step])


async def _import_data_disks(context: Context) -> str:
    """Import the old system's ZFS data pools, and restore its mounts."""
    plan = await restore_plan(context)
    step = profile_steps.data_disks_step(plan, uplink.awaited_mounts(context))
    return await run_profile_steps(context, context.run, [step])


def _needs_free_repository(context: Context) -> bool:
    """Whether the host is a newly installed node that must be switched to the no-subscription repository.

    A running or restored system keeps its repositories, because the owner may have subscribed since.
    """
    services = context.services
    host = context.host
    backup = context.config_backup
    restores = backup is not None and backup.has_archive and backup.facts.restore is not Restore.CLEAN
    is_new_node = context.has_temporary_key and services.access.joins(host) and not restores
    return is_new_node and services[SystemReader].needs_free_repository(host)


async def _apply_profile(state: State, context: Context) -> str:
    """Apply those parts of the host's profile that belong to `state`: before or after the join.

    Parts that download are left out while the downloads are postponed. A new system has nothing to remove.
    """
    is_new = context.has_temporary_key
    host = context.host
    profile = context.services[HostProfiles].of(host)
    request = NO_REQUEST if context.operation.started_by == BY_PROVD else context.run_name
    steps = context.services[HostSetup].steps(host, context.operation.id, request, removes=not is_new)
    if profile.packages and uplink.catches_up_later(context):  # The script starts once, so it waits for them.
        steps = [step for step in steps if step.title != profile_steps.SCRIPT]
    if is_new and profile.has_secrets:  # A host that joins no cluster has no step for this.
        await join.CONFIRM.do(context)
    if any(step.downloads and step.state is state for step in steps) and await uplink.are_downloads_postponed(
        context
    ):
        steps = [step for step in steps if not step.downloads]  # This step runs again later.
    if state is State.FIRST_BOOT and _needs_free_repository(context):
        steps.insert(0, profile_steps.free_repository_step())
    if state is State.FIRST_BOOT:
        await gpu.plan_check(context)
    return await run_profile_steps(context, context.run, [step for step in steps if step.state is state])


async def _free_repository(context: Context) -> str:
    """Switch the host to the no-subscription repository.

    A failure raises `ProfileFailed` and ends the operation, because no repair would repeat this step.
    """
    step = profile_steps.free_repository_step()
    try:
        return await run_profile_steps(context, context.run, [step])
    except Incomplete as exc:
        raise ProfileFailed(f"{str(exc).rstrip('.')}. {step.advice}") from exc


async def _secure_nics(context: Context) -> None:
    """Make sure that the host's NICs keep their drivers and names after a reboot, and log what was undone."""
    if taken_back := await keep_nic_drivers(context.run):
        await context.report(Event.PROFILE_FAILED, taken_back, Level.WARNING)
    await pin_nic_names(context.run, is_new=context.has_temporary_key)


async def _reboot_if_needed(context: Context) -> str:
    """Secure the NIC drivers and names, and reboot the new system if a package or setting needs it."""
    with context.services[HostDeadlines].deadline(context.host_id, State.FIRST_BOOT):
        await _secure_nics(context)
        has_rebooted = await first_boot.restart_if_needed(context, context.ssh)
    return "" if has_rebooted else Idle("none needs it")


async def _boot_obstacles(context: Context) -> str:
    """Check the node's next boot, and return what would keep it from coming back. Empty if nothing would.

    It first secures the NICs, because a power cut reboots the node without any check.
    """
    try:
        with trio.fail_after(BOOT_CHECK_SECONDS):
            await _secure_nics(context)
            checks = check_next_boot(context.node, await read_next_boot(context.run))
    except (ClusterFailed, ProfileFailed, trio.TooSlowError) as exc:
        return f"provd could not prepare its next boot: {str(exc) or 'it took too long'}."
    return " ".join(f"{check.message} {check.advice}".strip() for check in checks if check.blocks)


async def _check_restart(context: Context) -> str:
    """Tell the owner if the node needs a reboot, after checking its next boot. It does not reboot it.

    Raises `Incomplete` if a reboot is needed, but not safe.
    """
    if not await _ask_node(context, shell(RESTART_WANTED)):
        return Idle("none is needed")
    node = context.node
    await context.app_state.change(lambda change: pending.request_restart(change.db, context.host_id))
    await context.mark_unfinished(
        CHECK_RESTART.name, "provd has not checked its next boot. Repair it before a reboot."
    )
    if obstacles := await _boot_obstacles(context):
        message = f"do not reboot {node} yet. {obstacles} Then repair the host"
        raise context.incomplete(Event.PROFILE_FAILED, message)
    message = f"reboot {node} to apply the changes to its kernel: `provd host restart {node}`"
    await context.report(Event.PROFILE_APPLIED, message, Level.WARNING)
    return message


LOG_IN = Step(name="log_in", title="Log in over SSH", do=_log_in)
# These are always planned, because the operator can change the profile while the machine is installed.
NETWORK = Step(name="network", title="Set up the network", do=_set_up_network)
DATA_DISKS = Step(
    name="data_disks", title="Import its data disks", do=_import_data_disks, keeps_login=True, restores=True
)
PROFILE = Step(name="profile", title="Apply the profile", do=partial(_apply_profile, State.FIRST_BOOT))
FINISH_PROFILE = Step(
    name="finish_profile",
    title="Finish the profile",
    do=partial(_apply_profile, State.JOINING),
)
FREE_REPOSITORY = Step(name="free_repository", title="Change only its repository", do=_free_repository)
RESTART = Step(name="restart", title="Reboot if a package or setting needs it", do=_reboot_if_needed)
CHECK_RESTART = Step(name="check_restart", title="Check whether it needs a reboot", do=_check_restart)
