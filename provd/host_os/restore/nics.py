"""Reads the NICs of a running node, and the names that they get in a new installation.

The interactive installers pin names like nic0 with link files. provd installs without them, so udev derives
the names from the hardware (systemd.net-naming-scheme(7)). The old names come back with the network files.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress

from attrs import frozen

from provd.domain.baremetal.hardware import hardware_name
from provd.domain.errors import Invalid, ProfileFailed
from provd.domain.hosts import Mac
from provd.host_os.scripts import Run, cause
from provd.proxmox.ssh.shell import shell

# A bond replaces the addresses of its NICs.
_READ = """\
r="${PROVD_ROOT:-}"
for device in "$r"/sys/class/net/*/device; do
    [ -e "$device" ] || continue
    card="${device%/device}"
    name="${card##*/}"
    udevadm info --query=property --path="/sys/class/net/$name" || exit
    echo "INTERFACE=$name"
    echo "MAC=$(cat "$card/bonding_slave/perm_hwaddr" 2>/dev/null || cat "$card/address")"
    ! grep -qsxF "Name=$name" "$r"/etc/systemd/network/*.link "$r"/usr/local/lib/systemd/network/*.link \\
        || echo PINNED=1
    echo
done
"""

_NAME_POLICY = ("FROM_DATABASE", "ONBOARD", "SLOT", "PATH")


@frozen(kw_only=True)
class PhysicalNic:
    """A physical Ethernet NIC of a node."""

    name: str
    mac: Mac
    new_name: str
    """Its name in a new installation. Empty if it gets another name, which is unknown."""

    def __str__(self) -> str:
        renamed = "" if self.new_name == self.name else f", will be {self.new_name or 'renamed'}"
        return f"{self.name} ({self.mac}{renamed})"


async def read_nics(run: Run) -> Sequence[PhysicalNic]:
    """Read a host's physical Ethernet NICs, with their names in a new installation.

    Raises `ProfileFailed`.
    """
    done = await run(shell(_READ))
    nics = []
    if done.exit_status != 0:
        raise ProfileFailed(f"its network cards could not be read: {cause(done)}")
    for paragraph in done.stdout.split("\n\n"):
        udev = dict(line.partition("=")[::2] for line in paragraph.splitlines())
        with suppress(Invalid, KeyError):  # It is no Ethernet NIC.
            name = hardware_name(udev["INTERFACE"])
            mac = Mac.parse(udev["MAC"])
            nics.append(PhysicalNic(name=name, mac=mac, new_name=hardware_name(_new_name(udev))))
    return nics


def _new_name(udev: Mapping[str, str]) -> str:
    """Return the name that a NIC gets without a link file, from its udev properties, or "" if unknown."""
    # Debian names USB NICs after their MAC address (73-usb-net-by-mac.link).
    policy = ("MAC",) if udev.get("ID_BUS") == "usb" else _NAME_POLICY
    derived = (udev.get(f"ID_NET_NAME_{source}") for source in policy)
    return next(filter(None, derived), "" if "PINNED" in udev else udev["INTERFACE"])
