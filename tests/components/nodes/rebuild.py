"""The calls into provd for a rebuild, in the order of its steps."""

from collections.abc import Mapping, Sequence

from components.nodes.node import Node
from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.profile import NO_PROFILE, Profile, Repositories
from provd.domain.provisioning.restore import Restore
from provd.host_os import scripts
from provd.host_os.config_backup.read.collect import Detail, read_settings
from provd.host_os.restore import actions, compare
from provd.host_os.restore.data_disks import import_data_disks
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.restore.preview import RestorePreview, forecast

CONNECTED = Profile(repositories=Repositories.NO_SUBSCRIPTION)
"""What `provd cluster connect` proposes for these nodes."""


async def prepare(old: Node, choice: str, connected: bool) -> tuple[RestorePreview, RestorePlan]:
    """What the user sees before the rebuild, and the plan from the snapshot."""
    options = (Restore(choice), CONNECTED if connected else NO_PROFILE)
    shown = forecast(RestorePlan(await read_settings(old.run, Detail.SIZES), *options), "trixie")
    return shown, RestorePlan(await read_settings(old.run), *options)


async def restore(new: Node, plan: RestorePlan) -> Mapping[str, str]:
    """Returns the errors by step. As in a rebuild, the other steps go on."""
    errors = {}

    async def step(action, *arguments):
        try:
            await action(new.run, *arguments)
        except ProfileFailed as exc:
            errors[action.__name__] = str(exc)

    if not plan.is_clean:
        await step(actions.restore_packages, plan)
        await step(actions.restore_files, plan)
    await step(actions.restore_network, plan)
    await step(import_data_disks, plan.mounts)
    if plan.profile.repositories:
        await step(scripts.run_script, scripts.REPOSITORIES, plan.profile.repositories, "")
    if (await new.run("test -e /run/provd-restart-wanted")).exit_status == 0:
        new.restart()
    if not plan.is_clean:
        await step(actions.restore_services, plan)
    return errors


async def differences(new: Node, plan: RestorePlan) -> Mapping[str, Sequence[str]]:
    return compare.differences(plan, await read_settings(new.run, Detail.RESTORED))
