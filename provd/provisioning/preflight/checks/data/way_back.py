"""What happens to a node if its PXE boot fails."""

from attrs import evolve

from provd.cluster.way_back.disable import console_advice_in
from provd.domain.checks import Check, blocked, ok
from provd.provisioning.preflight.facts import RebuildFacts


def way_back(facts: RebuildFacts) -> Check | None:
    """Say how the old system comes back, also without provd. Block while an earlier rebuild keeps it away."""
    if facts.cluster is None or facts.cluster_node is None:
        return None
    name = facts.name
    if facts.old_system.awaits_old_system:
        return blocked(
            "way back",
            f"The old system of {name} is not back from its last rebuild, so provd cannot check it anew.",
            advice=f"Start it from its disk. If it stays away, run `provd host repair {name}`. "
            "If that system no longer starts, replace the host, or override this check.",
        )
    if not facts.is_online:
        return None
    check = ok("way back", f"{name} keeps its old system until the installer gets its answer file.")
    if not facts.credentials.ssh_key or facts.choices.keep_entry:  # provd disables nothing.
        return check
    return evolve(check, advice=console_advice_in(facts.cluster, facts.cluster_node.name))
