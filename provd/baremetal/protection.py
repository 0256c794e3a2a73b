"""Which hosts must not be erased: those that an operator protects, and those that provd depends on."""

from attrs import frozen

from provd.domain.hosts import Host
from provd.proxmox.read.own_guest import OwnGuest
from provd.system.own_machine import is_own, own_macs


def runs_provd(host: Host) -> bool:
    """Whether the host's MAC or IP address belongs to the machine that provd runs on."""
    return str(host.mac) in own_macs() or (host.ip is not None and is_own(host.ip))


@frozen(eq=False)
class Protection:
    """Tells why a host must not be erased."""

    own_guest: OwnGuest

    def reason(self, host: Host) -> str:
        """Return why the host must not be erased, as a sentence without full stop. Empty if it may be.

        An operator has protected it, or provd runs on it, directly or in a guest.
        """
        return self.permanent(host) or self.own_guest_reason(host)

    def permanent(self, host: Host) -> str:
        """Return why the host must not be erased: an operator has protected it, or provd runs directly on it.

        Unlike `reason`, it ignores provd's own guest, which can move to another node. Empty if neither
        applies.
        """
        if host.protected:
            return f"{host.hostname} is protected: {host.protected}"
        if runs_provd(host):
            return f"provd runs on {host.hostname}"
        return ""

    def own_guest_reason(self, host: Host) -> str:
        """Return a sentence, without full stop, that provd runs in a guest on `host`.

        Empty if it does not.
        """
        guest = self.own_guest.last
        if guest is not None and guest.node.lower() == host.hostname.lower():
            return f"provd runs in {guest.label} on {host.hostname}"
        return ""
