"""Names the button that starts a repair after what that repair does."""

from collections.abc import Iterable

from provd.cluster.ceph.steps import END_NOOUT
from provd.cluster.drain.steps import END_MAINTENANCE
from provd.provisioning.rebuild.steps import offline_install, start_infrastructure
from provd.recovery.repair.operation import REPAIRS
from provd.store import unfinished_steps

_RETURNS = frozenset({unfinished_steps.RETURN_GUESTS, END_MAINTENANCE.name})
_STARTS = frozenset({unfinished_steps.START_AGAIN, unfinished_steps.START_GUESTS})
_END_A_DRAIN = frozenset(
    {
        unfinished_steps.RESUME_REPLICATION,
        unfinished_steps.RETURN_TO_HA,
        unfinished_steps.ARM_HA,
        END_NOOUT.name,
    }
)
_LEAD_TO_MORE = frozenset(
    {offline_install.CATCH_UP.name, *(step.name for step in start_infrastructure.STEPS)}
)
"""The steps whose repair runs others that change the node, so that their title would say too little."""


def repair_label(unfinished: Iterable[str], *, joins: bool = False) -> str:
    """Return the label of the button that repairs a host with the unfinished steps of these names.

    `joins` means a failed join. Without either, a repair is only possible for a failed host whose old
    system is back.
    """
    steps = frozenset(unfinished)
    if joins:
        return "Finish the setup"
    if not steps:
        return "Mark as ready"
    if unfinished_steps.RETURN_OLD_SYSTEM in steps:
        return "Bring the old system back"
    if steps <= _RETURNS | _STARTS | _END_A_DRAIN:
        if steps & _RETURNS:
            return "Return the guests"
        if steps & _STARTS:
            return "Start the guests"
    titles = [step.title for step in REPAIRS if step.name in steps]
    return titles[0] if len(titles) == 1 and not steps & _LEAD_TO_MORE else "Finish these steps"
