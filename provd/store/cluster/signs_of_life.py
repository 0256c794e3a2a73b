"""Records that a node has run during an operation that needs it off. The record is a line of its log."""

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.health import Contact
from provd.domain.operations import Kind, Operation, Stage
from provd.store import activity, operations
from provd.store.baremetal import manual_installs
from provd.store.cluster import departures
from provd.store.database import Db
from provd.store.guests import guest_orders


def new_record(operation: Operation) -> NewActivity:
    """Return the activity row which warns that the operation's node has shown a sign of life."""
    return NewActivity(
        event=Event.NODE_SIGN_OF_LIFE,
        level=Level.WARNING,
        message=f"{operation.hostname} has shown a sign of life, so it no longer counts as off",
        host_id=operation.host_id,
        operation_id=operation.id,
    )


def is_recorded(db: Db, operation: Operation) -> bool:
    """Whether the operation's log says that its node has shown a sign of life."""
    return activity.has_in(db, operation.id, [Event.NODE_SIGN_OF_LIFE])


def watched(db: Db) -> list[tuple[Operation, tuple[Contact, ...]]]:
    """Return the operations that take their node for off, each with the contacts that disprove that."""
    return [
        (operation, _disproving_contacts(db, operation))
        for operation in operations.active(db)
        if _needs_node_off(db, operation) and not is_recorded(db, operation)
    ]


def _needs_node_off(db: Db, operation: Operation) -> bool:
    """Whether the operation relies on its node being off.

    That holds for guest orders that move a guest or state that it is off, and for a replacement until the
    node has left the cluster.
    """
    if operation.kind is Kind.RESCUE:
        orders = guest_orders.orders(db, operation.id)
        return orders.old_system_is_off or any(order.target for order in orders.guests)
    departure = departures.of(db, operation.id) if operation.kind is Kind.REPLACE else None
    return departure is not None and departure.stage is not Stage.LEFT


def _disproving_contacts(db: Db, operation: Operation) -> tuple[Contact, ...]:
    """Return the kinds of contact with the node which prove that its old system runs."""
    successor = manual_installs.of(db, operation.id)
    if successor is not None and successor.is_resumed:  # It can have the node's address and certificate.
        return (Contact.ONLINE,)
    return Contact.ONLINE, Contact.CUT_OFF
