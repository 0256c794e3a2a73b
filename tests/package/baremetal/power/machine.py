"""A host for the tests of power drivers."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml

from provd.baremetal.power.control import PowerControl
from provd.baremetal.power.passwords import PowerPasswords
from provd.config.server_types import ServerTypes
from provd.domain.baremetal.power import PowerAction, PowerState
from provd.domain.hosts import Host
from provd.store.host_changes import AppState
from provd.system.keys import Seal

Json = dict[str, Any]
Control = Callable[[Json], "Machine"]


class Machine:
    """A host with one power driver, set for its server type."""

    def __init__(self, directory: Path, app_state: AppState, host: Host, settings: Json) -> None:
        settings = dict(settings)
        if password := settings.pop("password", None):
            settings["password_file"] = str(directory / "password")
            (directory / "password").touch(mode=0o600)
            (directory / "password").write_text(password)
        nuc = {"display_name": "NUC", "boot_disk": "/dev/sda", "hostname_prefix": "nuc", "power": [settings]}
        (directory / "types.yaml").write_text(yaml.safe_dump({"server_types": {"nuc": nuc}}))
        types = ServerTypes(directory / "types.yaml")
        passwords = PowerPasswords(Seal(bytes(32)), None)
        self.power = PowerControl(app_state, types, passwords, lambda: None)
        self.host = host

    async def state(self) -> PowerState:
        return await self.power.state(self.host, self.power.drivers(self.host)[0])

    async def act(self, *actions: PowerAction) -> None:
        for action in actions:
            await self.power.act(self.host.id, action, "a test")
