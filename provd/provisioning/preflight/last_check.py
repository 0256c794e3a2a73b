"""Checks again that a member can come back, right before it leaves: moving its guests can take hours."""

from attrs import frozen

from provd.baremetal.images.files import IMPORT_AGAIN
from provd.domain.errors import CannotInstall, ClusterFailed
from provd.provisioning.preflight.checks import image, installation, network
from provd.provisioning.preflight.collect import Preflight
from provd.proxmox.context import OperationContext
from provd.store import images, operations
from provd.store.cluster import safeguards
from provd.store.images import Image

CHECKS = (image.image, image.download, installation.plan, network.nic, network.profile, network.links)


@frozen(eq=False)
class LastCheck:
    preflight: Preflight

    async def run(self, context: OperationContext) -> None:
        """Raises `CannotInstall`, and `ClusterFailed` if the cluster does not answer."""
        facts = await self.preflight.collect_install_facts(context.host, context.password, _image(context))
        if isinstance(facts.survey, str):
            raise ClusterFailed(facts.survey)
        overridden = context.store.read(lambda db: safeguards.of(db, context.operation.id)).overridden
        results = filter(None, (check(facts) for check in CHECKS))
        if blockers := [one for one in results if one.blocks and (one.final or one.name not in overridden)]:
            raise CannotInstall(
                f"{context.node} stays in the cluster, because it might not come back. "
                + " ".join(one.message for one in blockers),
                evidence=dict.fromkeys(one.evidence for one in blockers if one.evidence),
                advice=dict.fromkeys(one.advice for one in blockers if one.advice),
            )

    def require_image(self, context: OperationContext) -> None:
        """For a rebuild that continues after `run`, perhaps from a backup. Raises `CannotInstall`."""
        if problem := self.preflight.install_facts.image_problem(_image(context)):
            raise CannotInstall(problem, advice=[IMPORT_AGAIN])


def _image(context: OperationContext) -> Image | None:
    read = context.store.read
    image_id = read(lambda db: operations.image_of(db, context.operation.id))
    return read(lambda db: images.get(db, image_id)) if image_id is not None else None
