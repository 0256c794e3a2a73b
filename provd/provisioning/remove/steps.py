"""The step that removes a host from the inventory service."""

from provd.domain.activity import Event
from provd.domain.errors import InventoryFailed
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.hosts.inventory_outbox import InventoryOutbox


async def _leave_inventory(context: Context) -> str:
    """Remove the host from the inventory service, and log the result.

    A failure leaves the step incomplete.
    """
    try:
        result = await context.services[InventoryOutbox].remove(context.host)
    except InventoryFailed as exc:
        message = f"could not remove {context.operation.hostname} from the inventory. Remove it there: {exc}"
        raise context.incomplete(Event.INVENTORY_REMAINS, message) from exc
    await context.report(Event.INVENTORY_REMOVED, result)
    return result


LEAVE_INVENTORY = Step(name="leave_inventory", title="Remove from the inventory", do=_leave_inventory)
