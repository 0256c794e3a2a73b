"""OpenStack's Redfish emulator for one machine, which it controls through a `Chassis`."""

import os
from typing import Any

from sushy_tools.emulator import main
from sushy_tools.emulator.resources.systems import fakedriver
from werkzeug.serving import WSGIRequestHandler

from support.bmc.chassis_control import tell

CHASSIS = os.environ["CHASSIS"]
ORDERS = {"On": "power 1", "ForceOn": "power 1", "ForceOff": "power 0", "ForceRestart": "reset 1"}


class SystemsDriver(fakedriver.FakeDriver):  # type: ignore[misc]
    def get_power_state(self, identity: str) -> str:
        return "On" if tell(CHASSIS, "get", "power") == "power:1\n" else "Off"

    def set_power_state(self, identity: str, state: str) -> None:
        tell(CHASSIS, "set", ORDERS[state])

    def set_boot_device(self, identity: str, boot_source: str) -> Any:
        super().set_boot_device(identity, boot_source)
        tell(CHASSIS, "set", "boot", boot_source.lower())


fakedriver.FakeDriver = SystemsDriver
# Nagle's algorithm holds the body of a response back for 40 ms, while this process sleeps. The simulator
# would move its clock meanwhile, past the time limit of the request.
WSGIRequestHandler.disable_nagle_algorithm = True
main.main()
