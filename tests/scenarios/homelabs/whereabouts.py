"""Tells the daemon on which simulated machine it runs. Each daemon imports this file."""

from pathlib import Path

from provd.system import own_machine


def settle_in(directory: Path, patch) -> None:
    """It has the network cards in this directory, and sees no router or name server of the real machine."""
    patch.setattr(own_machine, "SYS_NET", directory)
    patch.setattr(own_machine, "PROC_NET", directory)
    patch.setattr(own_machine, "RESOLVER_FILES", ())
