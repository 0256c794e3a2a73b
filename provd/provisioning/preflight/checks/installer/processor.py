"""Whether the image is for the processor architecture of the cluster's nodes."""

from provd.domain.checks import Check, blocked, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.provisioning.products import Product
from provd.provisioning.preflight.facts import RebuildFacts


def processor(facts: RebuildFacts) -> Check | None:
    """Block or warn if the image is for another processor architecture than the node or the cluster.

    It only reports a difference, and never says that an image fits.
    """
    ours = facts.installer.image_processor
    if ours is None or facts.product is not Product.PVE or not isinstance(facts.survey, Survey):
        return None
    theirs = facts.survey.processors
    own = theirs.get(facts.cluster_node.name) if facts.cluster_node is not None else None
    wanted = own or next(iter(theirs.values()), ours)
    if wanted is ours or (own is None and ours in theirs.values()):
        return None
    advice = f"Run `provd image download --processor {wanted} --default`."
    if own is not None:
        return blocked(
            "processor", f"The image is for {ours}, but {facts.name} runs on {own}.", advice=advice
        )
    return warning("processor", f"The image is for {ours}, but the cluster runs on {wanted}.", advice=advice)
