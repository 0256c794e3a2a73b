"""A system that the owner has installed, and that an operation takes instead of running the installer."""

from ipaddress import ip_address

from attrs import evolve, frozen

from provd.domain.baremetal.hardware import Hardware
from provd.domain.baremetal.identity import Identity
from provd.domain.hosts import Host, IPAddress
from provd.domain.provisioning.layout import Layout


@frozen(kw_only=True)
class ManualInstall:
    """A manually installed system, as the checks have seen it.

    This is stored, so it never has the password.
    """

    address: str
    ssh_port: int = 22
    fingerprint: str
    """The fingerprint of the SSH host key that the owner has confirmed."""
    machine_id: str
    host_keys: tuple[str, ...]
    machine: Identity
    hardware: Hardware
    layout: Layout
    overrides_type: bool = False
    """The host's server type names a file system or disks."""
    is_resumed: bool = False
    """An earlier attempt has begun to make it this host."""

    @property
    def ip(self) -> IPAddress:
        return ip_address(self.address)

    def given_to(self, host: Host) -> Host:
        """Return the host with this system's disks and file system, so that later rebuilds repeat them.

        A node keeps its own domain and time zone.
        """
        new = self.layout
        old = host.layout or Layout()
        is_named = self.overrides_type and not new.obstacle
        options = evolve(
            host.options,
            filesystem=new.filesystem if is_named else None,
            raid=new.raid if is_named else None,
            disks=(new.disks or None) if is_named or len(new.disks) == 1 else None,
        )
        layout = evolve(new, domain=old.domain or new.domain, timezone=old.timezone or new.timezone)
        return evolve(host, options=options, layout=layout)
