"""The port of the switch to which a machine is connected. It outlasts the machine's disk."""

import json
from pathlib import Path

from attrs import asdict, frozen

CUT_OFF = "run/cut-off"
"""This file exists while the network of a system does not fit its port."""


@frozen(kw_only=True)
class SwitchPort:
    tag: str = ""
    """Of the management network."""
    lacp: bool = False
    """The management network needs it."""
    boots: bool = True
    """It has an untagged VLAN and LACP fallback, so the firmware and the installer reach provd."""

    def connect(self, directory: Path) -> None:
        """Connect the machine to this port. A running system notices that at its next `ifreload`."""
        (directory / "switch-port.json").write_text(json.dumps(asdict(self)))


def port_of(directory: Path) -> SwitchPort | None:
    """Return the machine's switch port, or None if the switch accepts everything."""
    file = directory / "switch-port.json"
    return SwitchPort(**json.loads(file.read_text())) if file.exists() else None
