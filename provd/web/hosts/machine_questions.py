"""Asks operators about machines: is this the registered host?"""

from collections.abc import Sequence
from typing import TypedDict

from provd.domain.baremetal.identity import Identity, Question
from provd.domain.hosts import HostId
from provd.parts import Parts
from provd.store.baremetal import identities

UNKNOWN = "unknown"


class IdentityView(TypedDict):
    model: str
    serial: str
    uuid: str
    disks: Sequence[str]
    links: Sequence[str]
    """Its network cards."""


class MachineView(TypedDict):
    """A machine that asks to be a registered host."""

    host_id: HostId
    hostname: str
    mac: str
    question: Question
    key: str
    """Names the machine in the decision."""
    machine: IdentityView
    known: IdentityView | None
    """The machine that the host was until now."""


def undecided_machines(parts: Parts, only: HostId | None = None) -> Sequence[MachineView]:
    """Return the machines that wait until an operator confirms that they are a registered host.

    `only` limits them to one host.
    """
    undecided = parts.store.read(lambda db: list(identities.questions(db, parts.proxmox.access.must_confirm)))
    return [
        {
            "host_id": host.id,
            "hostname": host.hostname,
            "mac": str(host.mac),
            "question": question,
            "key": machine.key,
            "machine": identity_view(machine),
            "known": identity_view(known) if known is not None else None,
        }
        for host, question, machine, known in undecided
        if only in (None, host.id)
    ]


def identity_view(identity: Identity) -> IdentityView:
    """Return what identifies a machine, for the API: its model, serial numbers, UUID, disks and NICs."""
    return {
        "model": identity.product or UNKNOWN,
        "serial": ", ".join(identity.serials) or UNKNOWN,
        "uuid": identity.uuid or UNKNOWN,
        "disks": [disk.described for disk in identity.disks],
        "links": [f"{link.name} {link.mac}" for link in identity.links],
    }
