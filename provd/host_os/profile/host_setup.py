"""The steps of one host's profile, and what they would change on its running node."""

from collections.abc import Sequence
from functools import partial

from attrs import evolve, frozen

from provd.domain.errors import OutsideFailed, ProfileFailed, ScriptFailed, StoreError
from provd.domain.hosts import Host, OperationId
from provd.domain.provisioning.drift import Drift
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.host_os.profile import own_script, steps
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.profile.data_pools import DataPools
from provd.host_os.profile.gpu import gpu_step
from provd.host_os.profile.steps import SetupStep
from provd.host_os.scripts import Run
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


@frozen(kw_only=True, eq=False)
class HostSetup:
    """Builds the steps of a host's profile, and compares its node with them."""

    profiles: HostProfiles
    admin: ClusterAdmin
    store: Store
    seal: Seal
    backup_files: ConfigBackupFiles

    def steps(self, host: Host, operation_id: OperationId | None = None) -> list[SetupStep]:
        """Return the steps of the host's profile in their order, without its network.

        The operation has the disks that the owner has confirmed, and keeps the last lines of a failed script.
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
        found = [*steps.steps_of(profile), *(steps.storage_step(storage, pools) for storage in storages)]
        if (server_type := self.profiles.server_types.of(host)) is not None and server_type.gpu:
            found.append(gpu_step())
        if profile.script:
            environment = own_script.environment_of(host, profile.variables)
            script = steps.script_step(self.profiles.server_types.scripts / profile.script, environment)
            found.append(evolve(script, take=partial(self._run_script, script, operation_id)))
        return found

    def described_steps(self, host: Host) -> list[SetupStep]:
        """Return a step for everything that the host's type and profile describe on a running node."""
        network = self.profiles.of(host).network
        return [*([steps.network_step(network)] if network is not None else []), *self.steps(host)]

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
        if not (wanted := self.described_steps(host)):
            return Comparison()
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
        except OutsideFailed as exc:
            unread.append(str(exc))
        has_run = steps.SCRIPT in results and not results[steps.SCRIPT]
        return Comparison(
            differences=[difference for found in results.values() for difference in found],
            unread=unread,
            script=(self.profiles.of(host).script or "") if has_run else "",
        )


def _seal_context(operation_id: OperationId) -> str:
    return f"operations/{operation_id}/script-output"
