"""The steps of one host's profile, and what they would change on its running node."""

from collections.abc import Sequence
from functools import partial

from attrs import evolve, frozen

from provd.domain.errors import OutsideFailed, ProfileFailed, ScriptFailed, StoreError
from provd.domain.hosts import Host, OperationId
from provd.domain.provisioning.drift import Drift
from provd.domain.provisioning.profile import EarlierProfiles
from provd.domain.provisioning.profile_storage import pools_first
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.host_os.profile import own_script, steps
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.profile.data_pools import DataPools
from provd.host_os.profile.gpu import gpu_step
from provd.host_os.profile.steps import SetupStep
from provd.host_os.scripts import Run, read_script
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read_limit import reading
from provd.store.database import Store
from provd.store.host_os import data_pools, profile_steps
from provd.system.keys import Seal


@frozen(kw_only=True)
class Comparison:
    """How a node differs from its profile."""

    differences: Sequence[Drift] = ()
    unread: Sequence[str] = ()
    """What provd could not compare, and why."""
    script: str = ""
    """The name of the profile's script, if it has run on the node in its present version."""
    reboot_for: Sequence[str] = ()
    """The changes that wait for a reboot."""

    @property
    def pool_disks(self) -> list[str]:
        """The blank disks of new pools that the owner has to confirm."""
        return [disk for drift in self.differences for disk in drift.pool_disks]


@frozen(kw_only=True, eq=False)
class HostSetup:
    """Builds the steps of a host's profile, and compares its node with them."""

    profiles: HostProfiles
    admin: ClusterAdmin
    store: Store
    seal: Seal
    backup_files: ConfigBackupFiles

    def steps(
        self, host: Host, operation_id: OperationId | None = None, request: str = "", *, removes: bool = False
    ) -> list[SetupStep]:
        """Return the steps of the host's profile in their order, without its network.

        The operation has the disks that the owner has confirmed, and keeps the last lines of a failed script.
        The script starts once for the `request`. With `removes`, they undo what only an earlier profile had.
        """
        profile = self.profiles.of(host)
        storages = profile.storage or ()
        pools = DataPools(
            host=host,
            storages=storages,
            store=self.store,
            backup_files=self.backup_files,
            confirmed=self.store.read(lambda db: data_pools.confirmed(db, operation_id))
            if operation_id is not None
            else (),
        )
        found = [
            *steps.steps_of(profile, self._earlier(host) if removes else steps.NEW_SYSTEM),
            *(steps.storage_step(storage, pools) for storage in pools_first(storages)),
        ]
        if (server_type := self.profiles.server_types.of(host)) is not None and server_type.gpu:
            found.append(gpu_step())
        if profile.script:
            environment = own_script.environment_of(host, profile.variables)
            path = self.profiles.server_types.scripts / profile.script
            script = steps.script_step(path, environment, request)
            found.append(evolve(script, take=partial(self._run_script, script, operation_id)))
        return found

    def may_differ(self, host: Host) -> bool:
        """Whether the host's type or profile describes anything, or a profile may have left something."""
        return self.profiles.of(host).network is not None or bool(self.steps(host, removes=True))

    def _earlier(self, host: Host) -> EarlierProfiles:
        return self.store.read(lambda db: self.profiles.earlier(db, host))

    async def _run_script(self, step: SetupStep, operation_id: OperationId | None, run: Run) -> str:
        """Take the step of the owner's script, and store its last lines encrypted if it fails."""
        try:
            return await step.take(run)
        except ScriptFailed as exc:
            failure = exc
        if operation_id is not None and failure.output:
            sealed = self.seal.seal(failure.output.encode(), _seal_context(operation_id))
            await self.store.write(lambda db: profile_steps.set_output(db, operation_id, step.title, sealed))
        raise failure

    def script_output(self, operation_id: OperationId) -> str:
        """Return the last lines of the script that has failed in this operation, or an empty text."""
        sealed = self.store.read(lambda db: profile_steps.output(db, operation_id))
        try:
            return self.seal.open(sealed, _seal_context(operation_id)).decode() if sealed else ""
        except StoreError:
            return "provd cannot read these lines: they were encrypted with another database key."

    async def compare(self, host: Host) -> Comparison:
        """Read the host's running node over SSH, and return what its profile would change there."""
        network = self.profiles.of(host).network
        wanted = [
            *([steps.network_step(network)] if network is not None else []),
            *self.steps(host, removes=True),
        ]
        if not wanted:
            return Comparison()
        reboot_for: Sequence[str] = ()
        results: dict[str, Sequence[Drift]] = {}
        unread = []
        try:
            with reading(host.hostname, "the settings of its profile"):
                await self.admin.cluster(None)  # This finds the node's address.
                async with self.admin.open_node(host.hostname) as session:
                    for step in wanted:
                        assert step.compare is not None, "a profile describes this step"
                        try:
                            results[step.title] = await step.compare(session.run)
                        except ProfileFailed as exc:
                            unread.append(f"{step.title}: {exc}")
                    reboot_for = await _reboot_causes(session.run)
        except OutsideFailed as exc:
            unread.append(str(exc))
        has_run = steps.SCRIPT in results and not results[steps.SCRIPT]
        return Comparison(
            differences=[difference for found in results.values() for difference in found],
            unread=unread,
            script=(self.profiles.of(host).script or "") if has_run else "",
            reboot_for=reboot_for,
        )


async def _reboot_causes(run: Run) -> list[str]:
    """Return the changes of provd that apply at the node's next reboot. Raises `ProfileFailed`."""
    causes = await read_script(run, '[ ! -e "$r/run/$1" ] || cat "$r/run/$1"', "provd-restart-wanted")
    return [one_line(cause) for cause in causes.splitlines()]


def _seal_context(operation_id: OperationId) -> str:
    return f"operations/{operation_id}/script-output"
