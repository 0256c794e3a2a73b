"""Whether a backup, a restore or another task still needs the node."""

from provd.cluster.ok_to_stop.data_locations import Places
from provd.cluster.ok_to_stop.facts import StopFacts, StopRequest
from provd.cluster.ok_to_stop.storage import provided
from provd.domain.checks import Check, ok, waiting
from provd.domain.text.wording import listed

NAME = "tasks"
MIGRATIONS = ("qmigrate", "vzmigrate", "hamigrate", "migrateall")
"""The task types of migrations. They run on the source, and do not name their target."""


def tasks(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check whether a running task or rescue still needs the node, and wait if so. None if it is offline.

    Migrations count on any node. So do all other tasks if the node provides a storage, because they may write
    to it.
    """
    if (survey := facts.node_survey) is None or not facts.is_online:
        return None
    if facts.name.lower() in facts.away.receiving:
        message = f"provd waits until a rescue has brought its guests up on {facts.name}."
        return waiting(NAME, message, advice="To go on sooner, cancel the rescue.")
    if survey.tasks is None:
        return facts.unreadable(NAME, f"provd could not read which tasks run on {facts.name}.", "tasks")
    serves = any(not share.place.unknown_server for share in provided(Places(stop_request, facts)))
    counted = (
        task for task in survey.tasks if serves or facts.is_this_host(task.node) or task.kind in MIGRATIONS
    )
    if running := [str(task) for task in counted]:
        message = f"provd waits until these tasks have ended: {listed(running)}."
        return waiting(NAME, message, advice="To go on sooner, stop them in Proxmox VE.")
    return ok(NAME, f"No backup or other task runs on {facts.name}.")
