"""Applies profiles over SSH, as root."""

from collections.abc import Sequence
from functools import partial

import trio
from attrs import frozen

from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, Level
from provd.domain.errors import Incomplete, ProfileFailed
from provd.domain.hosts import Host, IPAddress
from provd.domain.operations import Outcome
from provd.domain.provisioning.network import link_addresses
from provd.domain.provisioning.products import Product
from provd.domain.provisioning.profile import EarlierProfiles, Profile
from provd.domain.steps import Idle
from provd.domain.text.wording import duration
from provd.host_os.network import read_management
from provd.host_os.profile.steps import REMOVING, SCRIPT, SetupStep
from provd.host_os.scripts import Run
from provd.proxmox.context import OperationContext
from provd.proxmox.ssh.host import HostSsh
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.store.host_os import profile_steps


@frozen
class HostProfiles:
    """Looks up the profile that applies to a host."""

    server_types: ServerTypes

    def of(self, host: Host) -> Profile:
        """Return a host's current profile."""
        return self.server_types.profile_of(host)

    def earlier(self, db: Db, host: Host) -> EarlierProfiles:
        """Return how provd treats what earlier profiles have written on the host.

        It replaces the settings that the host's profile has or has had here: an imported node keeps the
        others. If the host's type is gone, it replaces none.
        """
        types, profile = self.server_types, self.of(host)
        results = {key: profile_steps.results_of(db, host.id, title) for key, title in REMOVING.items()}
        owned = (key for key in REMOVING if results[key] or getattr(profile, key) is not None)
        has_type = types.of(host) is not None and types.product_of(host) is Product.PVE
        return EarlierProfiles(
            replaced=frozenset(owned if has_type else ()),
            kernel_arguments=frozenset(" ".join(results["kernel_arguments"]).split()),
        )

    async def links(self, context: OperationContext, ssh: HostSsh) -> Sequence[IPAddress]:
        """Return the host's addresses for the second and further corosync links.

        They come from its `links` option, or else from the network of its profile. The caller sets the
        deadline.
        """
        interfaces = self.of(context.host).network or ()
        if context.host.options.links is not None:
            return context.host.options.links
        if not any(interface.corosync_link for interface in interfaces):
            return ()
        return link_addresses(interfaces, await read_management(partial(ssh.run_command, context)))


async def run_profile_steps(
    context: OperationContext, run: Run, steps: Sequence[SetupStep], *, is_restore: bool = False
) -> str:
    """Run those profile steps on the host that this operation has not run yet, and return a summary.

    A failed step does not stop the others. One that may need the owner's script runs again after that.
    Raises `Incomplete` at the end if any has failed.
    """
    if not steps:
        return Idle("its profile has none")
    titles = [step.title for step in steps]
    state = context.host.state
    verb = "restoring" if is_restore else "setting up"

    def plan(change: Change) -> None:
        """Record the steps as planned, and log that the setup begins."""
        profile_steps.plan(change.db, context.operation.id, [(title, state) for title in titles])
        change.note(context.activity(Event.PROFILE_STARTED, f"{verb}: {', '.join(titles)}"))

    await context.app_state.change(plan)
    taken = {record.title for record in context.profile_steps if record.outcome is not None}
    due = [step for step in steps if step.title not in taken]
    has_script = any(step.title == SCRIPT for step in due)
    details = []
    postponed = []
    for step in due:
        outcome, detail = await _attempt(run, step)
        if outcome is Outcome.FAILED and step.may_need_script and has_script:
            await context.report(Event.PROFILE_APPLIED, f"{step.title} follows after the script: {detail}")
            postponed.append(step)
        else:
            details.append(await _record(context, step, outcome, detail, is_restore))
    details += [await _record(context, step, *await _attempt(run, step), is_restore) for step in postponed]
    results = [record for record in context.profile_steps if record.title in titles]
    failed = [record for record in results if record.outcome is Outcome.FAILED]
    summary = "; ".join(f"{record.title}: {record.detail}" for record in failed or results)
    if failed:
        raise Incomplete(summary)
    is_idle = len(details) == len(steps) and all(isinstance(detail, Idle) for detail in details)
    return Idle(summary) if is_idle else summary


async def _attempt(run: Run, step: SetupStep) -> tuple[Outcome, str]:
    """Run one profile step within its time limit, and read the host to see whether it has had its effect.

    Returns its outcome, and what it did or why it failed.
    """
    with trio.move_on_after(step.seconds):
        try:
            detail = await step.take(run)
            if remaining := await step.compare(run) if step.compare is not None else ():
                return Outcome.FAILED, "; ".join(filter(None, [detail, *map(str, remaining)]))
            return Outcome.DONE, detail or Idle("no change needed")
        except ProfileFailed as exc:
            return Outcome.FAILED, str(exc)
    return Outcome.FAILED, f"it took longer than {duration(step.seconds)}"


async def _record(
    context: OperationContext, step: SetupStep, outcome: Outcome, detail: str, is_restore: bool
) -> str:
    """Store and log the result of a profile step, and return its `detail`.

    A failure is only logged as a warning, because the host works without the step.
    """
    message = f"{step.title}: {detail}"
    if isinstance(detail, Idle):
        message = Idle(message)
    elif is_restore:
        message = f"restored from the configuration backup: {detail}"
    activity = (
        context.activity(Event.PROFILE_APPLIED, message)
        if outcome is Outcome.DONE
        else context.activity(
            Event.PROFILE_FAILED, f"{step.title} failed: {detail}. {step.advice}", Level.WARNING
        )
    )

    def finish(change: Change) -> None:
        profile_steps.finish(change.db, context.operation.id, step.title, outcome, detail)
        change.note(activity)

    await context.app_state.change(finish)
    return detail
