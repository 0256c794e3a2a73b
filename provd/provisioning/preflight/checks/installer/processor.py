"""Whether the image is for the processor architecture of the cluster's nodes."""

from provd.domain.checks import Check, blocked, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.provisioning.products import Product
from provd.provisioning.preflight.facts import RebuildFacts

_DOWNLOAD = "Run `provd image download --processor {} --default`."


def processor(facts: RebuildFacts) -> Check | None:
    """Block or warn if the image is for another processor architecture than the node or the cluster.

    It only reports a difference, and never says that an image fits.
    """
    image = facts.installer.image_processor
    if image is None or facts.product is not Product.PVE or not isinstance(facts.survey, Survey):
        return None
    by_node = facts.survey.processors
    if facts.cluster_node is not None and (own := by_node.get(facts.cluster_node.name)):
        message = f"The image is for {image}, but {facts.name} runs on {own}."
        return None if own is image else blocked("processor", message, advice=_DOWNLOAD.format(own))
    # The processor of a new machine is unknown, and a cluster can have both kinds. So this only warns.
    if by_node and image not in by_node.values():
        usual = next(iter(by_node.values()))
        message = f"The image is for {image}, but the cluster runs on {usual}."
        return warning("processor", message, advice=_DOWNLOAD.format(usual))
    return None
