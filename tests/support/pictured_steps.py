"""The steps that the picture of a rebuild shows. They are recorded beside the pictures."""

from provd.domain.lifecycle import State
from provd.provisioning.rebuild.sequence import REBUILD

FILE = "steps.txt"


def outline() -> str:
    """Return the titles of the phases, and of the steps up to the installation, whose log is pictured."""
    installing = [phase.key for phase in REBUILD].index(State.INSTALLING)
    lines = []
    for number, phase in enumerate(REBUILD):
        lines.append(phase.title)
        if number <= installing:
            lines += [f"  {step.title}" for step in phase.steps]
    return "\n".join(lines) + "\n"
