"""Gives a new system the files of the host's configuration backup, and verifies the result."""

import json
from collections.abc import Awaitable, Callable
from contextlib import suppress

import trio
from attrs import evolve

from provd.domain.activity import Event, Level
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import Incomplete, ProfileFailed
from provd.domain.lifecycle import State
from provd.domain.provisioning.restore import Restore
from provd.domain.steps import Idle
from provd.host_os.config_backup.read.collect import Detail, read_settings
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.profile import steps as profile_steps
from provd.host_os.profile.apply import HostProfiles, run_profile_steps
from provd.host_os.restore import actions
from provd.host_os.restore.compare import SETTLING, Differences, differences
from provd.host_os.restore.operation_plan import restore_plan
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.restore.preview import forecast, shown
from provd.host_os.restore.still_missing import without_later_changes
from provd.host_os.scripts import Run
from provd.operations.context import Context
from provd.operations.step import Situation, Step
from provd.provisioning.rebuild.steps.set_up import cluster_needs_network
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, ReadTimedOut, reading
from provd.store.cluster import safeguards
from provd.store.host_changes import Change
from provd.store.host_os import config_backup

SETTLE_SECONDS = (2, 8, 20)
"""The pauses between comparisons, while links, storages or units may still be starting."""

NOTHING = "no files were saved"


def _has_config_backup(situation: Situation) -> bool:
    """Whether the host joins a cluster, and is a node or has a pinned configuration backup to restore.

    Only the identity of a host that joins is verified, and the files have secrets.
    """
    return situation.joins and (situation.is_node or situation.pinned)


def part_title(name: str) -> str:
    """Return the title under which the restore step `name` saves its result among those of the profile."""
    return f"old {name.removeprefix('restore_')}"


def _restore_step(
    part: str, action: Callable[[Run, RestorePlan], Awaitable[str]], seconds: float, advice: str
) -> Step:
    """Build the step that restores one `part` of the configuration backup by running `action` on the host.

    `seconds` is its time limit, and `advice` is shown if it fails.
    """

    async def do(context: Context) -> str:
        """Restore this part on the host.

        A running node's network is only checked if the cluster depends on it.
        """
        plan = await restore_plan(context)
        if plan is None or not plan.old.source:
            return NOTHING

        take = action
        if action is actions.restore_network and not context.has_temporary_key:
            take = actions.check_network if await cluster_needs_network(context) else action
        step = profile_steps.SetupStep(
            title=part_title(part), take=lambda run: take(run, plan), advice=advice, seconds=seconds
        )
        return await run_profile_steps(context, context.run, [step], is_restore=True)

    def when(situation: Situation) -> bool:
        """Whether the operation needs this restore step: there is a backup, and this part is wanted."""
        # A clean system still gets the NIC names that its profile uses.
        is_wanted = situation.options.restore is not Restore.CLEAN or action is actions.restore_network
        return _has_config_backup(situation) and is_wanted

    return Step(
        name=f"restore_{part}",
        title=f"Restore its {part}",
        do=do,
        when=when,
        keeps_login=action not in (actions.restore_network, actions.restore_services),
        restores=True,
    )


async def _apply_sdn(context: Context) -> str:
    """Apply the cluster's SDN configuration on the new node, if there is one."""
    # The step below reports a host that does not answer.
    with suppress(ReadTimedOut), reading(context.node, "whether it has an SDN", silence=RETRY_LOGIN_SECONDS):
        if not await actions.has_sdn(context.run):
            return Idle("the cluster has none")
    advice = "Apply it in Proxmox VE: Datacenter → SDN"
    step = profile_steps.SetupStep(title="SDN", take=actions.apply_sdn, advice=advice, seconds=300)
    return await run_profile_steps(context, context.run, [step])


async def _compare(context: Context) -> str:
    """Compare the new system with the configuration backup, and record what has not come back.

    It repeats the comparison while links, storages or units may still be starting. Raises `Incomplete` if
    differences remain.
    """
    backup = context.config_backup
    plan = await restore_plan(context)
    if backup is None or plan is None:
        return NOTHING
    if not plan.old.source:
        return "an earlier release of provd saved the files, so only the mounts were restored"
    for pause in (0, *SETTLE_SECONDS):
        await trio.sleep(pause)
        missing, new = await _differences(context, plan)
        if not missing.keys() & SETTLING:
            break
    # In a repair, the owner has used the system. What it had got back and lacks now is the owner's change.
    machine_id = backup.facts.compared_with if context.host.state is State.READY else new.machine_id
    if backup.missing and backup.facts.compared_with == new.machine_id != "":
        missing = without_later_changes(missing, json.loads(backup.missing))
    result = "restore verified"
    # If corosync did not run on the old system, each broken link of the new one counts.
    if unread := plan.old.names("unread") - {"corosync"}:
        result += f", except for what provd could not read on the old system: {shown(sorted(unread))}"
    level = Level.INFO
    if missing:
        listed = "; ".join(f"{kind}: {shown(names)}" for kind, names in missing.items())
        result = f"the new system differs from the old one in {listed}"
        level = Level.WARNING

    announced = await _announced_losses(context, backup, plan, new.release)

    def write(change: Change) -> None:
        """Save the differences with the configuration backup, and log them and the announced losses."""
        config_backup.set_missing(change.db, backup.id, json.dumps(missing))
        config_backup.set_facts(change.db, backup.id, evolve(backup.facts, compared_with=machine_id))
        for line in announced:
            change.note(context.activity(Event.SETTINGS_MISSING, line))
        change.note(context.activity(Event.SETTINGS_MISSING, result, level))

    await context.app_state.change(write)
    if missing:
        raise Incomplete(result)
    return result


async def _announced_losses(
    context: Context, backup: ConfigBackup, plan: RestorePlan, release: str
) -> list[str]:
    """Return log lines about what was never meant to come back: what is archived, not restored or lost.

    The archive is that of the operation that took the configuration backup.
    """
    taken_by = backup.operation_id
    read = context.store.read
    room = read(lambda db: safeguards.of(db, taken_by)).archive_room if taken_by is not None else 0
    plan = evolve(plan, archive_room=room, is_saved=True)
    arguments = context.services[HostProfiles].server_types.installer_arguments(context.host)
    preview = await trio.to_thread.run_sync(forecast, plan, release, arguments)
    titles = {
        f"not restored, but in the archive (`provd host files {context.host.hostname}`)": preview.archived,
        "not restored": preview.saved,
        "lost, as announced": preview.lost,
    }
    return [
        f"{title}: {listed}"
        for title, items in titles.items()
        if (listed := "; ".join(str(item) for item in items if not item.is_usual))
    ]


async def _differences(context: Context, plan: RestorePlan) -> tuple[Differences, SystemFiles]:
    """Read the new system, and return how it differs from the restore plan, and that system.

    Raises `Incomplete` if it cannot be read.
    """
    try:
        with reading(context.node, "its configuration", silence=RETRY_LOGIN_SECONDS):
            new = await read_settings(context.run, Detail.RESTORED)
    except (ProfileFailed, ReadTimedOut) as exc:
        result = f"the new system could not be compared with the old one: {exc}"
        raise context.incomplete(Event.SETTINGS_MISSING, result) from exc
    return await trio.to_thread.run_sync(differences, plan, new), new


_IN_ARCHIVE = "The page of the rebuild has an archive with the old files"

# Packages come first: the network may need them, and they must not overwrite restored files.
PACKAGES = _restore_step("packages", actions.restore_packages, 1800, "Check `apt update` on the host")
FILES = _restore_step("files", actions.restore_files, 900, _IN_ARCHIVE)
NETWORK = _restore_step("network", actions.restore_network, 600, _IN_ARCHIVE)
SERVICES = _restore_step("services", actions.restore_services, 600, _IN_ARCHIVE)
SDN = Step(name="sdn", title="Apply the cluster's SDN", do=_apply_sdn, when=lambda situation: situation.joins)
COMPARE = Step(
    name="compare",
    title="Compare with the old system",
    do=_compare,
    when=_has_config_backup,
    keeps_login=True,
    restores=True,
)
