"""Keeps virtual machines away from a node whose QEMU is too old for them."""

import re
from collections.abc import Sequence

from provd.baremetal.boot_steps import NEW_SYSTEM_STEPS
from provd.cluster.join.match_versions import MATCH_VERSIONS, read_installed, record_lags
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed
from provd.domain.updates.versions import RUN_MACHINES, Lag, lags, may_lack_machine
from provd.operations.context import Context
from provd.proxmox.read import guests
from provd.store import steps, unfinished_steps
from provd.store.updates import version_lags as stored_lags


async def why_too_old_for(context: Context, guest: Guest) -> str:
    """Return why the host's packages are too old to run this VM of another node, or "" if they are not.

    A lag is recorded as an unfinished step, which the owner can repair, or accept by dismissing it. Raises
    `ClusterFailed`.
    """
    if guest.kind != "qemu":
        return ""
    theirs = await context.services.admin.versions(guest.node, context.password, avoid=context.node)
    own = (await read_installed(context)).versions
    behind = lags(own, theirs, RUN_MACHINES)
    if not behind or _is_accepted(context, behind):
        return ""
    reason = f"{context.node} has {' and '.join(map(str, behind))}"
    if guest.status == "stopped":
        machine = await _pinned_machine(context, guest)
        if not may_lack_machine(machine, own, theirs):
            return ""
        reason = f"it has the machine type {machine}, and {reason}"
    await record_lags(context, behind)
    if not context.has_unfinished(MATCH_VERSIONS.name):
        message = f"It has older packages than {guest.node}: {', '.join(map(str, behind))}."
        await context.app_state.change(
            lambda change: unfinished_steps.put_failure(
                change.db, context.host_id, MATCH_VERSIONS.name, message
            )
        )
    return reason


def _is_accepted(context: Context, behind: Sequence[Lag]) -> bool:
    """Whether provd has reported these versions, and the owner has since dismissed the unfinished step."""
    if context.has_unfinished(MATCH_VERSIONS.name):
        return False
    store = context.store
    host_id = context.host_id
    installed = store.read(lambda db: steps.last_planned(db, host_id, *NEW_SYSTEM_STEPS))
    return store.read(lambda db: stored_lags.accepted(db, host_id, installed)).issuperset(behind)


async def _pinned_machine(context: Context, guest: Guest) -> str:
    """Return the versioned QEMU machine type in the guest's configuration.

    Empty means that it starts with the newest machine type of its node.
    """
    for stored in await guests.read_guests(context.run, context.node, [guest.vmid]):
        if stored.vmid == guest.vmid:
            found = re.search(
                r"(?:^|,)(?:type=)?([\w-]+-\d[\w.+]*)", stored.config.settings.get("machine", "")
            )
            return found[1] if found else ""
    raise ClusterFailed(f"{context.node} does not have the configuration of {guest.label}")
