"""Whether the host's server type can give it what it describes."""

from provd.baremetal.installer.type_problems import passthrough_problem
from provd.domain.checks import Check, blocked
from provd.provisioning.preflight.facts import RebuildFacts


def passthrough(facts: RebuildFacts) -> Check | None:
    """Block the installation if the host would get devices for passthrough from a type without IOMMU."""
    server_type = facts.server_type
    if server_type is None or not facts.profile.pci_passthrough:
        return None
    if not (problem := passthrough_problem(server_type)):
        return None
    message = f"`pci_passthrough` of the server type {server_type.key} {problem}."
    return blocked("server type", message, advice="Add that to the server type, or remove `pci_passthrough`.")
