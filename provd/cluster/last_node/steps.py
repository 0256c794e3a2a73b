"""When no node is left, the new system does not join: it becomes a cluster with the saved /etc/pve."""

import re
from collections.abc import Sequence
from functools import partial
from importlib.resources import files

import trio
from attrs import evolve, frozen

from provd.baremetal.boot_steps import manual_install_of
from provd.cluster.connect.revoke import accepts_token
from provd.cluster.create.create import begin_first_node, wait_until_ready
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.join.rules import membership_problem
from provd.cluster.last_node.facts import NEW_ID, held_back, open_cluster_files, still_running
from provd.cluster.last_node.revival import revival_of
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import cluster_label
from provd.domain.cluster.recognition import NodeMachine
from provd.domain.errors import CannotInstall, ClusterFailed, JoinFailed, ProfileFailed, ProvdError
from provd.domain.hosts import IPAddress
from provd.domain.lifecycle import ANSWERED
from provd.domain.operations import Kind
from provd.domain.recovery.last_node import Revival
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.host_os.config_backup import etc_pve, transfer
from provd.host_os.config_backup.browse.diff_versions import ROOT_KEY
from provd.host_os.config_backup.etc_pve.prepare import CLUSTER_ID, ClusterFiles
from provd.host_os.config_backup.etc_pve.save import PVE
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.storage.tar import Entry
from provd.operations.context import Context
from provd.operations.step import Step
from provd.proxmox.api.client import check_certificate
from provd.proxmox.credentials.others import find_other_credentials, remove_other_credentials
from provd.proxmox.ssh import certificate
from provd.proxmox.ssh.host import HostSsh
from provd.proxmox.ssh.shell import shell
from provd.store import hosts, unfinished_steps
from provd.store.cluster import nodes
from provd.store.cluster.nodes import KnownNode
from provd.store.host_changes import Change
from provd.store.host_os import config_backup
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import Session

SOURCE = "run/provd-cluster-files"
REFUSED = "var/lib/pve-cluster/provd-refused"
HELD_BACK = "held_back"
"""The name of an unfinished step that only the owner can resolve."""

WATCH_SECONDS = 2.0

WRITE = files(etc_pve).joinpath("write.sh").read_text()


async def require_others_off(context: Context, revival: Revival) -> None:
    """Raise `CannotInstall` if another node of the cluster that is being restored still answers."""
    if running := await context.services[OldMachines].running(revival.others):
        check = still_running(running)
        raise CannotInstall(check.message, advice=["Switch them off. If they work, replace the host again."])


def while_old_system_is_off(step: Step) -> Step:
    """Wrap a step so that it fails as soon as the host's old system answers, if the host is the last node.

    No cluster is left to lock the old system out. Use it only for steps before the files are restored, which
    can give the new system the old certificate.
    """

    async def do(context: Context) -> str | None:
        """Run the step. For a last node, abort it with `CannotInstall` if the old system answers."""
        if revival_of(context) is None:
            return await step.do(context)
        is_over = False
        detail = None
        failure = None
        async with trio.open_nursery() as nursery:
            nursery.start_soon(_until_old_system_runs, context, nursery.cancel_scope)
            try:
                detail = await step.do(context)
            except ProvdError as exc:
                failure = exc
            is_over = True
            nursery.cancel_scope.cancel(reason="the step is over")
        # With one address for both, the login can meet the old system before the watch does.
        if not is_over or (failure is not None and await old_system_runs(context)):
            raise _old_system_error(context)
        if failure is not None:
            raise failure
        return detail

    return evolve(step, do=do)


async def old_system_runs(context: Context) -> bool:
    """Whether the API of the host's old system answers."""
    return await context.services[OldMachines].api_answers(context.node, manual_install_of(context))


async def _until_old_system_runs(context: Context, scope: trio.CancelScope) -> None:
    """Poll until the host's old system answers, then cancel `scope`."""
    pauses = Pauses(WATCH_SECONDS)
    while not await old_system_runs(context):
        await pauses.wait()
    scope.cancel(reason="the old system answers")


def _old_system_error(context: Context) -> CannotInstall:
    """Return the error for a host whose old system runs again."""
    if context.operation.kind is Kind.REBUILD:  # Its guests may now have newer data than their backups.
        return CannotInstall(f"{context.node} has started its old system instead of the new one.")
    advice = ["Switch it off, and replace the host again."]
    if context.host.state not in ANSWERED:
        advice.append("To keep it instead, mark the host as ready.")
    cause = f"The old system of {context.node} runs again, at the address that the new one gets."
    return CannotInstall(cause, advice=advice)


@frozen
class LastNodeRestore:
    """Takes the place of the join for a host that restores its cluster as the only node."""

    revival: Revival

    async def acquire_lock(self, context: Context) -> None:
        """Take the membership lock, and mark the host `joining`."""
        message = f"restoring {cluster_label(self.revival.cluster)}"
        await begin_first_node(context.services[MembershipLock], context, message)

    async def run(self, context: Context, ssh: HostSsh, links: Sequence[IPAddress] = ()) -> None:
        """Create the cluster on the host from the saved /etc/pve, and wait until it answers provd.

        It first verifies that the other nodes and the old system are off. Raises `ClusterFailed`. The caller
        sets the deadline.
        """
        saved, revoked = await self._read(context)
        if held := " ".join(held_back(saved)):
            await context.mark_unfinished(HELD_BACK, held)
        await require_others_off(context, self.revival)
        await _require_old_system_off(context)
        if refused := await self._write(context, saved, revoked, links or (ssh.address,)):
            held = f"/etc/pve did not take {listed(refused, 20)}. Copies are in /{REFUSED}. {held}".rstrip()
            await context.mark_unfinished(HELD_BACK, held)
        node = KnownNode(
            name=context.node,
            address=str(ssh.address),
            fingerprint=certificate.parse_fingerprint(await context.run(certificate.COMMAND)),
            seen_at=context.operation.started_at,
        )
        await context.app_state.change(partial(_remember_node, context, node))
        await self._verify(context, ssh, node)
        await ssh.run(context, partial(_remove_former_provds, context))
        role = f"the only node of {self.revival.cluster}" if self.revival.cluster else "standalone again"
        message = f"{context.node} is {role}, with its saved configuration"
        await context.report(Event.CLUSTER_CREATED, message)
        if CLUSTER_ID in saved.files:
            await context.report(Event.CLUSTER_CREATED, NEW_ID)
        if held:
            await context.report(Event.CLUSTER_CREATED, held, Level.WARNING)

    async def _read(self, context: Context) -> tuple[ClusterFiles, list[str]]:
        """Return the saved /etc/pve to restore, and the old system's root SSH key, which is to be revoked.

        The node's own files come from its own configuration backup. Raises `JoinFailed`.
        """
        backup = context.store.read(lambda db: config_backup.find(db, self.revival.config_backup_id))
        saved = await open_cluster_files(context.services[SystemReader], backup) if backup else None
        if saved is None:
            cause = (
                f"The cluster's files in configuration backup {self.revival.config_backup_id} cannot be read."
            )
            raise JoinFailed(cause, advice=["Replace the host again."])
        old = await context.services[SystemReader].settings(context, context.config_backup)
        if old is None:
            return saved, []
        own = {path.removeprefix(PVE): entry for path, entry in old.files.items() if path.startswith(PVE)}
        own.pop(f"nodes/{context.node}/lrm_status", None)
        return evolve(saved, files={**saved.files, **own}), old.read(ROOT_KEY).split()[1:2]

    async def _write(
        self, context: Context, saved: ClusterFiles, revoked: Sequence[str], links: Sequence[IPAddress]
    ) -> list[str]:
        """Upload the saved files, create the cluster and fill /etc/pve.

        Return the files that it did not take.
        """
        key = context.services.access.credentials.key
        entry = context.membership
        if key is None:
            raise JoinFailed("provd has no SSH key for the cluster.")
        prepared = {
            f"{SOURCE}/{path}": Entry(file.content, 0o600)
            for path, file in saved.for_last_node(revoked).items()
        }
        try:
            await transfer.upload(context.run, {SOURCE: Entry(mode=0o700, is_directory=True), **prepared})
        except ProfileFailed as exc:
            raise JoinFailed(f"{context.node} did not get the cluster's configuration: {exc}") from exc
        options = ["--nodeid", str(entry.nodeid or 1), "--votes", str(max(1, entry.votes))]
        options += [word for number, link in enumerate(links) for word in (f"--link{number}", str(link))]
        create = [self.revival.cluster, *options] if self.revival.cluster else []
        done = await context.run(shell(WRITE, context.node, key.public_line, *create))
        if done.exit_status != 0:
            raise JoinFailed(f"{context.node} could not restore the cluster: {done.last_lines}")
        return sorted(map(one_line, re.findall(r"(?m)^refused (.+)", done.stdout)))

    async def _verify(self, context: Context, ssh: HostSsh, node: KnownNode) -> None:
        """Wait until the restored cluster answers with quorum. Issue a new API token if provd's fails.

        The saved configuration can be older than provd's token.
        """
        services = context.services
        has_issued = False

        async def find_problem() -> str | None:
            """Return why the restored cluster is not ready, or None.

            Issues a new API token once if needed.
            """
            nonlocal has_issued
            try:
                await check_certificate(node.address, services.access.section.api_port, node.fingerprint)
            except ClusterFailed:
                return "pveproxy does not answer with its new certificate"
            if not has_issued and not await _accepts_token(context, node):
                await ssh.run(context, services.own_token.issue)
                has_issued = True
            return membership_problem(await services.admin.cluster(None), context.node, ssh.address)

        await wait_until_ready(context, find_problem)


async def _require_old_system_off(context: Context) -> None:
    """Raise `JoinFailed` if the host's old system runs again.

    The old machine has the address of the new one, so only the certificate tells them apart.
    """
    machines = context.services[OldMachines].node_machines
    own = certificate.parse_fingerprint(await context.run(certificate.COMMAND))
    is_own = any(node.fingerprint == own for node in machines.connection.remembered())
    if not is_own and await machines.is_running(NodeMachine(name=context.node)):
        raise JoinFailed(
            f"The old system of {context.node} runs again.", advice=["Switch it off, and retry."]
        )


async def _accepts_token(context: Context, node: KnownNode) -> bool:
    access = context.services.access
    token = access.credentials.token
    return token is not None and await accepts_token(node, access.section.api_port, token)


def _remember_node(context: Context, node: KnownNode, change: Change) -> None:
    """Store the restored node's address, certificate and host keys as those by which provd knows the cluster.

    It also resolves the unfinished steps that earlier operations have left in the old cluster, which is gone.
    """
    nodes.remember(change.db, [evolve(node, seen_at=change.at)])
    nodes.pin_host_keys(change.db, node.name, hosts.host_keys(change.db, context.host_id))
    context.services.access.identify_by(change.db, node)
    for step in OF_THE_OLD_CLUSTER:
        unfinished_steps.resolve(change.db, context.host_id, step)


async def _remove_former_provds(context: Context, session: Session) -> None:
    """Remove the tokens and SSH keys of earlier provd installations from the restored cluster.

    The configuration can be from before a recovery of provd.
    """
    own = context.services.access.credentials
    await remove_other_credentials(session, await find_other_credentials(session, own), own)


OF_THE_OLD_CLUSTER = (
    "renew_key",
    "remove_dead",
    "revoke_keys",
    "share_key",
    "forget_ceph",
    "start_ceph",
    "wait_for_ceph",
    "restore_votes",
    "connect_qdevice",
    "end_maintenance",
    unfinished_steps.RETURN_GUESTS,
    unfinished_steps.RESUME_REPLICATION,
)
"""The names of the steps that need other nodes."""
