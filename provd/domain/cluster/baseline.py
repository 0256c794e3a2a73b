"""Compares the record of an operation, which may be old, with the cluster of today."""

from collections.abc import Sequence
from enum import Enum, auto

from attrs import frozen

from provd.domain.cluster.cluster import Node
from provd.domain.operations import Departure, Stage


@frozen(kw_only=True)
class Baseline:
    """The state of a node when an operation began. It is stored as JSON, so each field needs a default."""

    certificate: str = ""
    """The fingerprint of its certificate. Empty: provd knew no such node."""
    host_keys: Sequence[str] = ()
    guests: Sequence[int] = ()

    def is_reinstalled(self, certificate: str, host_key: str) -> bool:
        """Whether the node's SSH host key, or else its certificate, differs from the recorded one.

        The host key comes first, because certificates are renewed and restored. An empty value is unknown.
        """
        shown = host_key.split()[:2]
        recorded = [key.split()[:2] for key in self.host_keys]
        if of_same_type := [key for key in recorded if key[:1] == shown[:1]]:
            return shown not in of_same_type
        return bool(self.certificate and certificate) and certificate != self.certificate


class Drift(Enum):
    """What a node has done that the record lacks."""

    JOINED = auto()
    LEFT = auto()


def drift(
    baseline: Baseline, departure: Departure | None, entry: Node | None, *, is_reinstalled: bool
) -> Drift | None:
    """Return whether the node has joined or left the cluster without the operation's record showing it.

    This is for an operation that has not erased its host yet. `entry` is what the cluster lists now. None:
    the record fits.
    """
    if entry is None:
        return Drift.LEFT if departure is not None and departure.stage is Stage.ASKED else None
    if departure is None:
        is_unexpected = not baseline.certificate
    else:
        is_unexpected = departure.stage is Stage.LEFT and (entry.online or not departure.keep_entry)
    return Drift.JOINED if is_unexpected or is_reinstalled else None
