"""The steps that set up a manually installed system as the answer file and the first boot would."""

from collections.abc import Awaitable, Callable
from contextlib import suppress

import trio
from attrs import evolve

from provd.baremetal.installer.first_boot import manual_install_command
from provd.baremetal.installer.plan import plan_or_reason
from provd.domain.errors import CannotInstall, Incomplete, ProfileFailed
from provd.domain.failures import NoPlan
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.restore import Restore
from provd.domain.steps import Idle
from provd.domain.text.wording import duration
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.restore.operation_plan import restore_plan
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.scripts import cause
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.manual_install.adapt import address, nics, system
from provd.provisioning.rebuild.steps.clock import SET_CLOCK
from provd.store import hosts
from provd.store.baremetal import manual_installs
from provd.store.host_changes import Change

STEP_SECONDS = 600.0
"""The time limit for each step. A step may have to build the initrd."""


def _install_plan(context: Context) -> InstallPlan:
    """Return the install plan of the operation's host under its node name.

    Raises `CannotInstall` if invalid.
    """
    services = context.services
    host = evolve(context.host, hostname=context.node)
    plan = plan_or_reason(services.config, services[HostProfiles].server_types.of(host), host)
    if isinstance(plan, NoPlan):
        raise CannotInstall(plan.reason)
    return plan


async def _restore_plan(context: Context) -> RestorePlan:
    """Return the plan for restoring the configuration backup, or a clean plan if no backup is usable."""
    with suppress(Incomplete):  # The steps that restore report it.
        if (plan := await restore_plan(context)) is not None:
            return plan
    return RestorePlan(SystemFiles({}), Restore.CLEAN, context.services[HostProfiles].of(context.host))


async def _set_up_ssh(context: Context) -> str:
    """Run the first-boot script's SSH setup, remove earlier temporary keys, and add root's SSH keys.

    Returns the step's result text. Raises `ProfileFailed`.
    """
    ssh = context.ssh
    install = context.store.read(lambda db: manual_installs.last(db, context.host_id))
    assert install is not None
    command = manual_install_command(ssh_port=ssh.port)
    done = await evolve(ssh, port=install.ssh_port).run_command(context, command)
    if done.exit_status != 0:
        raise ProfileFailed(cause(done))
    await system.drop_earlier_keys(context.run, ssh.key.body)
    await system.add_keys(context.run, _install_plan(context).root_ssh_keys)
    return f"SSH answers on port {ssh.port}"


async def _set_address(context: Context) -> str:
    """Move the new system to the node's static address, if it has one, and store that address.

    Returns the step's result text.
    """
    ssh = context.ssh
    wanted = _install_plan(context).address
    if wanted is None:
        return f"it keeps {ssh.address}"
    ip = wanted.cidr.ip
    await address.set_address(address.run_at(ssh, ip, ssh.address), address.run_at(ssh, ip), wanted)

    def write(change: Change) -> None:
        hosts.set_found(change.db, context.host_id, ip, None)
        hosts.use_address(change.db, context.host_id, change.at)

    with trio.CancelScope(shield=True):  # A clean-up has to find the system.
        await context.app_state.change(write)
    return f"it has {wanted.cidr}"


async def _name_nics(context: Context) -> str:
    """Give the new system's NICs the names that the node had, and return what changed."""
    return await nics.name_nics(context.run, await _restore_plan(context))


async def _set_name(context: Context) -> str:
    """Set the new system's host name, domain, time zone and DNS server from the install plan."""
    return await system.set_name(context.run, _install_plan(context), context.ssh.address)


def _step(name: str, title: str, action: Callable[[Context], Awaitable[str]], advice: str) -> Step:
    """Build the step `adapt_NAME`, which runs `action` with a time limit.

    If that fails or times out, the step raises `CannotInstall` with `advice`.
    """

    async def do(context: Context) -> str:
        try:
            with trio.fail_after(STEP_SECONDS):
                return await action(context) or Idle("no change needed")
        except (ProfileFailed, trio.TooSlowError) as exc:
            why = str(exc) or f"it did not answer within {duration(STEP_SECONDS)}"
            raise CannotInstall(
                f"provd could not set up the system at {context.host.ip}: {why}.",
                advice=[advice, f"Then continue with `provd host repair {context.operation.hostname}`."],
            ) from exc

    return Step(name=f"adapt_{name}", title=title, do=do)


ADAPT = (
    _step("ssh", "Set up SSH", _set_up_ssh, "Check that it runs, and that no firewall blocks its SSH ports."),
    Step(name="adapt_clock", title="Set its clock", do=SET_CLOCK.do, warns=True),
    _step(
        "address",
        "Give it the node's address",
        _set_address,
        "It keeps the network of its installation. Check that the node's address is free, and that its "
        "switch port carries the node's network.",
    ),
    _step("cards", "Name its network cards", _name_nics, "Reboot it."),
    _step("name", "Give it the node's name", _set_name, "Read `journalctl -u pve-cluster` there."),
)
"""The steps that adapt the system, in order.

Only the first can log in before the cluster's SSH port is open.
"""
