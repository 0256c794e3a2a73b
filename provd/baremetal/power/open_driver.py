"""Chooses the driver for its settings. Wake-on-LAN has none, and is not listed here."""

from provd.baremetal.power.amt import AmtDriver
from provd.baremetal.power.commands import CommandDriver
from provd.baremetal.power.driver import Driver
from provd.baremetal.power.fence import FenceDriver
from provd.baremetal.power.http_calls import HttpDriver
from provd.baremetal.power.ipmi import IpmiDriver
from provd.baremetal.power.redfish import RedfishDriver
from provd.domain.baremetal.power import Amt, Commands, Fence, HttpCalls, Ipmi, Redfish
from provd.domain.text.secrets import Secret
from provd.store.database import Store


def open_driver(
    settings: Redfish | Ipmi | Amt | Fence | HttpCalls | Commands, password: Secret, store: Store
) -> Driver:
    """Create the power driver that matches the type of `settings`. It does not connect yet."""
    match settings:
        case Redfish():
            return RedfishDriver(settings=settings, password=password, store=store)
        case Ipmi():
            return IpmiDriver(settings=settings, password=password)
        case Amt():
            return AmtDriver(settings=settings, password=password, store=store)
        case Fence():
            return FenceDriver(settings=settings, password=password)
        case HttpCalls():
            return HttpDriver(settings=settings, password=password, store=store)
        case Commands():
            return CommandDriver(settings=settings)
