"""Whether the host's server type can give it what it describes."""

from provd.baremetal.installer.type_problems import passthrough_problem
from provd.domain.checks import Check, blocked, warning
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts

_GPU_VENDORS = ("10de:", "1002:")
"""NVIDIA and AMD's graphics. Other IDs may be of controllers, which an inspection does not list."""


def passthrough(facts: RebuildFacts) -> Check | None:
    """Block the installation if the host would get devices for passthrough from a type without IOMMU."""
    server_type = facts.server_type
    if server_type is None or not facts.profile.pci_passthrough:
        return None
    if not (problem := passthrough_problem(server_type)):
        return None
    message = f"`pci_passthrough` of the server type {server_type.key} {problem}."
    return blocked("server type", message, advice="Add that to the server type, or remove `pci_passthrough`.")


def absent_gpus(facts: RebuildFacts) -> Check | None:
    """Warn of the IDs in `pci_passthrough` that are of a GPU which the machine does not have."""
    if facts.hardware is None or (gpus := facts.hardware.gpus) is None or facts.choices.is_other_machine:
        return None
    present = {function.id for gpu in gpus for function in gpu.functions}
    absent = [
        id for id in facts.profile.pci_passthrough or () if id.startswith(_GPU_VENDORS) and id not in present
    ]
    if not absent:
        return None
    return warning(
        "passthrough",
        f"{facts.name} has reported no GPU with the ID {listed(absent)}, which `pci_passthrough` names.",
        f"its GPUs: {'; '.join(gpu.described for gpu in gpus) or 'none'}",
        "If you mean one of its GPUs, correct the profile.",
    )
