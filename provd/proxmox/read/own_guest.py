"""Finds the virtual machine or container in which provd runs, by the MAC addresses in its configuration."""

import logging
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from urllib.parse import quote

from provd.domain.cluster.cluster import Guest
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import NodeRefused, unexpected
from provd.system.own_machine import hides_nics, own_macs

log = logging.getLogger("provd.cluster")

MAC = re.compile(r"(?:[0-9A-F]{2}:){5}[0-9A-F]{2}", re.IGNORECASE)
NAME_IT = "Name its guest with `provd settings set proxmox.own_guest ID`, or 0 if it runs in none."


class OwnGuest:
    """Tracks which guest of the cluster provd itself runs in."""

    def __init__(self, macs: Callable[[], Collection[str]] = own_macs) -> None:
        self.last: Guest | None = None
        """provd's guest as the cluster listed it last. None if provd is not known to run in one."""
        self.named: int | None = None
        """The guest ID that the owner has set, for when no MAC address tells. 0: provd runs in no guest."""
        self._macs = macs
        self._others: set[int] = set()
        """The guests in which provd does not run. It cannot move to one of them without a restart."""

    @property
    def doubt(self) -> str:
        """Why provd cannot tell whether it runs in a guest, without a full stop. Empty if it can."""
        if self.last is not None or self.named == 0:
            return ""
        if self.named is not None:
            return f"proxmox.own_guest is {self.named}, but no such guest runs"
        return "its container hides the network cards of the machine" if hides_nics() else ""

    def recognize(self, guests: Iterable[Guest], macs: Mapping[int, Collection[str]]) -> None:
        """Find provd's guest among the running ones by MAC addresses already read, unless it is known.

        This is for when `update` is refused or runs out of time.
        """
        own = set(self._macs())
        running = (guest for guest in guests if guest.status == "running")
        self.last = self.last or next(
            (guest for guest in running if own.intersection(macs.get(guest.vmid, ()))), None
        )

    async def update(self, api: ApiClient, guests: Iterable[Guest]) -> None:
        """Find provd's guest among the cluster's `guests`, or follow it to its current node, and set `last`.

        It reads the configuration of each running guest only once.
        """
        running = {guest.vmid: guest for guest in guests if guest.status == "running"}
        if self.last is not None:
            self.last = running.get(self.last.vmid, self.last)  # it may have moved
            return
        if self.named is not None:
            self.last = running.get(self.named)
        if self.last is not None:
            return
        macs = self._macs()
        for vmid in running.keys() - self._others if macs else ():
            try:
                found = await read_macs(api, running[vmid])
            except NodeRefused as exc:  # for example, it has just been moved
                log.info("cannot read the configuration of guest %s: %s", vmid, exc)
                continue
            if found & set(macs):
                self.last = running[vmid]
                return
            self._others.add(vmid)


async def read_macs(api: ApiClient, guest: Guest) -> set[str]:
    """Return the MAC addresses in a guest's configuration, in lower case. Raises `ClusterFailed`."""
    path = f"/nodes/{quote(guest.node, safe='')}/{guest.kind}/{guest.vmid}/config"
    config = await api.get(path)
    if not isinstance(config, dict):
        raise unexpected(f"{api.name}{path}", "no object")
    nics = [str(value) for key, value in config.items() if re.fullmatch(r"net[0-9]+", key)]
    return {mac.lower() for nic in nics for mac in MAC.findall(nic)}
