"""The interface through which the boot servers record packets."""

from typing import Protocol

from provd.domain.hosts import Mac


class Recorder(Protocol):
    """Records the packets of booting machines.

    It must not block or raise: a boot does not depend on its capture.
    """

    def record(self, mac: Mac, *, source: tuple[str, int], target: tuple[str, int], payload: bytes) -> None:
        """Keep one UDP datagram that `mac` sent or received."""
