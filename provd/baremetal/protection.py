"""Which hosts must not be erased: those that an operator protects, and those that provd depends on."""

from attrs import frozen

from provd.domain.hosts import Host
from provd.proxmox.read.own_guest import OwnGuest
from provd.system.own_machine import is_own, own_macs


def runs_provd(host: Host) -> bool:
    return str(host.mac) in own_macs() or (host.ip is not None and is_own(host.ip))


@frozen(eq=False)
class Protection:
    own_guest: OwnGuest

    def reason(self, host: Host) -> str:
        """A sentence without full stop. Empty: the host is not protected."""
        return self.permanent(host) or self.own_guest_on(host)

    def permanent(self, host: Host) -> str:
        """Like `reason`, without what ends when provd's own guest moves to another node."""
        if host.protected:
            return f"{host.hostname} is protected: {host.protected}"
        if runs_provd(host):
            return f"provd runs on {host.hostname}"
        return ""

    def own_guest_on(self, host: Host) -> str:
        """Whether provd runs in a guest on `host`, as a sentence without full stop."""
        guest = self.own_guest.last
        if guest is not None and guest.node.lower() == host.hostname.lower():
            return f"provd runs in guest {guest.vmid} ({guest.name}) on {host.hostname}"
        return ""
