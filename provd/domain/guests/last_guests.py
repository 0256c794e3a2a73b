"""The guests that a node had when it went offline, and where they are now.

provd remembers them, because Proxmox VE forgets the name and the state of a guest on an offline node.
"""

from collections.abc import Iterable, Sequence

from attrs import frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.text.wording import counted, guest_label, listed


@frozen(kw_only=True)
class LastGuest:
    vmid: int
    kind: str = ""
    name: str = ""
    was_off: bool = False
    """It was stopped when provd last saw it on its running node."""
    moved_to: str = ""
    runs_there: bool = False

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def is_down(self) -> bool:
        """Whether the guest counts as down: it runs on no other node, unless it was off and has moved.

        A node that shuts down stops its guests first, so each one that is still there counts.
        """
        return not (self.runs_there or (self.moved_to and self.was_off))


def track_guests(
    node: str, before: Sequence[LastGuest], guests: Iterable[Guest], *, is_online: bool
) -> tuple[LastGuest, ...]:
    """Return the node's remembered guests, updated with where they are and whether they run.

    `guests` are those of the whole cluster. An online node forgets those that have left it.
    """
    known = {last.vmid: last for last in before}
    found = []
    for guest in guests:
        is_here = guest.node.lower() == node
        if guest.template or not (is_here or (guest.vmid in known and not is_online)):
            continue
        old = known.get(guest.vmid, LastGuest(vmid=guest.vmid))
        found.append(
            LastGuest(
                vmid=guest.vmid,
                kind=guest.kind,
                name=guest.name or old.name,
                was_off=guest.status == "stopped" if is_online and guest.status != "unknown" else old.was_off,
                moved_to="" if is_here else guest.node,
                runs_there=not is_here and guest.status == "running",
            )
        )
    return tuple(sorted(found, key=lambda last: (last.was_off, last.vmid)))


def describe_locations(last_known_guests: Sequence[LastGuest]) -> str:
    """Return sentences that say which guests of an offline node are down, and where the others run."""
    sentences = []
    if down := [guest.label for guest in last_known_guests if guest.is_down]:
        sentences.append(f"{counted(down, 'guest')} {'are' if down[1:] else 'is'} down: {listed(down)}.")
    for node in sorted({guest.moved_to for guest in last_known_guests if guest.runs_there}):
        there = [guest.label for guest in last_known_guests if guest.runs_there and guest.moved_to == node]
        sentences.append(f"{node} now runs {listed(there)}.")
    return " ".join(sentences)
