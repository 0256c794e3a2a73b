"""Finds out which machine a host is, so that the inventory gets the same ID before and after a rebuild."""

from provd.domain.baremetal.identity import Identity, Match, compare
from provd.domain.errors import Conflict
from provd.domain.hosts import Host
from provd.inventory.requests import hardware_id_of
from provd.proxmox.admin import ClusterAdmin
from provd.store import inventory_outbox
from provd.store.baremetal import identities
from provd.store.database import Db, Store


def hardware_id(db: Db, host: Host, machine: Identity | None) -> str:
    """Return the ID under which the inventory gets a host that runs on `machine`.

    An ID that was sent with a MAC address stays as long as the machine has that NIC: an installation can
    report another of its NICs.
    """
    sent = inventory_outbox.last_delivery(db, host.id)
    if machine is None:
        return hardware_id_of(host)
    if sent is not None and any(sent.hardware_id == f"mac-{link.mac}" for link in machine.links):
        return sent.hardware_id
    return host.hardware_id or machine.uuid or hardware_id_of(host)


async def read_machine(store: Store, admin: ClusterAdmin, host: Host) -> Identity:
    """Return the machine of a ready host that has never reported a first boot. It stores nothing.

    If the node does not answer over SSH, an earlier reading counts. Raises `Conflict` if there is none, or if
    the node is another machine.
    """
    name = host.hostname
    stored = store.read(lambda db: identities.get(db, host.id))
    running = await admin.machine_of(name)
    if running is not None and running.identity.links:
        if not running.identity.has(host.mac) or compare(stored.known, running.identity) is Match.OTHER:
            raise Conflict(
                f"the node {name} is another machine than the host: {running.identity.described}.",
                advice=[f"Run `provd host remove {name} --cluster keep`, and then `provd cluster import`."],
            )
        return running.identity
    if stored.confirmed and stored.known is not None and stored.known.has(host.mac):
        return stored.known
    if running is not None and not running.unread:
        return Identity()  # It lists no physical NIC, so only the host's MAC address identifies it.
    raise Conflict(
        f"provd cannot read the hardware ID of {name} over SSH.",
        advice=[
            "Run `provd cluster connect`, which creates provd's SSH key."
            if admin.key is None
            else "Start it, and check the login with `provd cluster check`."
        ],
    )
