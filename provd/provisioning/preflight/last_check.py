"""Checks again that a node can come back, right before it leaves: moving its guests can take hours."""

from attrs import evolve, frozen

from provd.baremetal.images.files import IMPORT_AGAIN
from provd.domain.errors import CannotInstall, ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.operations import Kind
from provd.provisioning.preflight.checks.installer import image, installation, secure_boot
from provd.provisioning.preflight.checks.leaving import workload
from provd.provisioning.preflight.checks.networking import network
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.context import OperationContext
from provd.store import images, operations
from provd.store.cluster import safeguards
from provd.store.images import Image

CHECKS = (
    image.image,
    image.download,
    installation.plan,
    network.nic,
    network.profile,
    network.links,
    secure_boot.secure_boot,
)
_GIVE_UP_BACKUPS = {"backups", "system"}
"""The checks whose override accepts the loss of the backups on the system disk."""


@frozen(eq=False)
class LastCheck:
    """Repeats the checks of the image, the plan, the network and the backups before a node leaves."""

    preflight: Preflight

    async def run(self, context: OperationContext) -> None:
        """Repeat the checks of the image, download, plan and network with current facts about the host.

        Raises `CannotInstall` if one blocks that the operator has not overridden or cannot override, and
        `ClusterFailed` if the cluster does not answer.
        """
        facts = await self.preflight.collect_install_facts(context.host, context.password, _image(context))
        if isinstance(facts.survey, NoAnswer):
            raise ClusterFailed(facts.survey.reason)
        overridden = context.store.read(lambda db: safeguards.of(db, context.operation.id)).overridden
        if (
            facts.is_online
            and context.operation.kind is Kind.REBUILD
            and not _GIVE_UP_BACKUPS & {*overridden}
        ):
            await self._require_no_backups(context, facts)
        results = filter(None, (check(facts) for check in CHECKS))
        if blockers := [
            check for check in results if check.blocks and (check.final or check.name not in overridden)
        ]:
            raise CannotInstall(
                f"{context.node} stays in the cluster, because it might not come back. "
                + " ".join(check.message for check in blockers),
                evidence=dict.fromkeys(check.evidence for check in blockers if check.evidence),
                advice=dict.fromkeys(check.advice for check in blockers if check.advice),
            )

    async def _require_no_backups(self, context: OperationContext, facts: RebuildFacts) -> None:
        """Raise `CannotInstall` if a job has written a backup to the system disk since the first checks."""
        count = await self.preflight.count_backups(facts, context.password)
        if isinstance(count, NoAnswer):
            raise ClusterFailed(f"provd could not list the backups on {context.node}: {count.reason}")
        check = workload.backups(evolve(facts, old_system=evolve(facts.old_system, listed_backups=count)))
        if check is not None and check.blocks:
            raise CannotInstall(
                f"{context.node} stays in the cluster. {check.message}",
                advice=[check.advice, "Then start again."],
            )

    def require_image(self, context: OperationContext) -> None:
        """Raise `CannotInstall` if something is wrong with the files of the operation's image.

        This is for a rebuild that continues after `run`, perhaps from a backup of provd.
        """
        if problem := self.preflight.install_facts.image_problem(_image(context)):
            raise CannotInstall(problem, advice=[IMPORT_AGAIN])


def _image(context: OperationContext) -> Image | None:
    read = context.store.read
    image_id = read(lambda db: operations.image_of(db, context.operation.id))
    return read(lambda db: images.get(db, image_id)) if image_id is not None else None
