"""The step that takes over a manually installed system, in place of the PXE boot and the installation.

The request has given it the temporary SSH key, so no step needs its password.
"""

from functools import partial

from provd.baremetal import boot_steps
from provd.baremetal.boot_steps import manual_install_of
from provd.cluster.last_node.revival import revival_of
from provd.domain.baremetal.identity import HostIdentity
from provd.domain.errors import CannotInstall, OutsideFailed
from provd.domain.lifecycle import SETTLED, Fact, State
from provd.domain.provisioning.manual_install import ManualInstall
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.hosts.hardware_history import replace_hardware
from provd.provisioning.manual_install.system import read_system
from provd.provisioning.rebuild.options import is_manual_install
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, reading
from provd.store import hosts, steps
from provd.store.baremetal import identities
from provd.store.host_changes import Change


async def _take_over(context: Context) -> str:
    """Verify that the manually installed system is still unused, and record it as the host's system.

    A repeated step skips both. Returns its address and description, or raises `CannotInstall`.
    """
    system = manual_install_of(context)
    assert system is not None
    if context.host.state in SETTLED:
        if problem := await _recheck_unused(context, system):
            raise CannotInstall(
                f"provd does not take the system at {system.address}: {problem.rstrip('.')}.",
                advice=["Check that system, and start again."],
            )
        await context.app_state.change(partial(_record, context, system))
    return f"{system.address}: {system.machine.described}"


async def _recheck_unused(context: Context, system: ManualInstall) -> str:
    """Read the system again, and return why it cannot be taken over, or an empty text if it is still unused.

    The operation may have waited since its checks.
    """
    try:
        with reading(context.node, "whether it is unused", silence=RETRY_LOGIN_SECONDS):
            run = partial(context.services.keys.ssh_to(context, system).run_command, context)
            installed = await read_system(run)
    except OutsideFailed as exc:
        return str(exc)
    return installed.why_used(continues_revival=system.is_resumed and revival_of(context) is not None)


def _record(context: Context, system: ManualInstall, change: Change) -> None:
    """Store the system's layout, address, host keys, identity and hardware, and record the takeover."""
    db = change.db
    host_id = context.host_id
    host = system.given_to(hosts.get(db, host_id))
    hosts.set_options(db, host_id, host.options)
    hosts.learn_installed(db, host_id)
    hosts.set_layout(db, host_id, host.layout)
    hosts.set_found(db, host_id, system.ip, system.hardware.memory_mib)
    hosts.set_host_keys(db, host_id, system.host_keys)
    identities.put(db, host_id, HostIdentity(known=system.machine, confirmed=True))
    replace_hardware(change, host_id, system.hardware)
    # Pages would show the lock-out of the old system under the title of the PXE boot.
    lock_out = [row.name for row in steps.of(db, context.operation.id) if row.phase == State.PXE_READY]
    steps.move(db, context.operation.id, lock_out, TAKE_OVER.name)
    by = context.operation.started_by
    message = f"took over the system at {system.address}. {by} confirmed its fingerprint {system.fingerprint}"
    change.fact(host_id, Fact.TAKEN_OVER, message)


TAKE_OVER = Step(
    name=boot_steps.TAKE_OVER,
    title="Take over the installed system",
    do=_take_over,
    when=is_manual_install,
)
