"""Reads the settings of a running node, as options with which a rebuild restores them."""

import re
import secrets
from collections.abc import Mapping, Sequence

from attrs import evolve, frozen

from provd.domain.errors import ProfileFailed
from provd.domain.hosts import HostOptions, StaticAddress
from provd.domain.provisioning.network import Management, Special
from provd.domain.provisioning.profile import NO_PROFILE, Profile
from provd.domain.text.input_parser import InputErrors, new_parser, parse, show_path
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore import network as restored
from provd.host_os.restore.interfaces import MAIN, stanzas
from provd.host_os.restore.nics import read_nics
from provd.host_os.scripts import Run
from provd.proxmox.ssh.shell import shell

# $1 separates the parts. It is random, so that no file can contain it.
_READ = """\
cd "${PROVD_ROOT:-/}" || exit
cat etc/network/interfaces
echo "$1"
cat etc/resolv.conf
echo "$1"
cat etc/resolv.pre-tailscale-backup.conf 2>/dev/null
echo "$1"
tunnelled
echo "$1"
cat etc/chrony/sources.d/*.sources etc/chrony/chrony.conf 2>/dev/null \\
    | sed -n 's/^server  *\\([^ ]*\\).*/\\1/p'
echo "$1"
cat proc/cmdline
echo "$1"
grep -hs '^[^#]*pve-no-subscription' etc/apt/sources.list etc/apt/sources.list.d/*
echo "$1"
for file in $(sed -n 's|^source-directory *\\(.*\\)|\\1/*|p; s|^source  *||p' etc/network/interfaces |
    sed 's|^[^/]|/etc/network/&|; s|^|.|'); do
    [ "${file##*/}" = sdn ] || grep -ls iface "$file" | cut -c 2-
done
"""

_LISTS = frozenset({"bridge_ports", "bond_slaves"})
_KEYS = _LISTS | {"address", "mtu", "bridge_vids", "bond_mode", "bond_primary", "bond_xmit_hash_policy"}
_DEFAULTS = frozenset({"bridge_stp off", "bridge_fd 0", "bond_miimon 100"})
"""The options that every bridge and bond has."""
_USUAL_ARGUMENTS = re.compile(r"(BOOT_IMAGE|root|initrd|boot)=.*|ro|rw|quiet")

PARSER = new_parser(strict=True)


@frozen(kw_only=True)
class Present:
    """The current settings of a running node, in the form of host options."""

    options: HostOptions
    """The options of the host, with its present settings."""
    problems: Sequence[str]
    """What a profile cannot have."""
    management_ports: frozenset[str] = frozenset()
    """The interfaces that carry the management address without a VLAN tag."""


async def read_current_settings(run: Run, options: HostOptions) -> Present:
    """Read a node's address, network, DNS and time servers, kernel arguments and repository into `options`.

    Raises `ProfileFailed` if they cannot be read, or no interface has an address and a gateway.
    """
    separator = secrets.token_hex(16)
    done = await run(shell(restored.FUNCTIONS + _READ, separator))
    output = done.stdout.split(f"{separator}\n")
    if done.exit_status != 0 or len(output) != 8:
        raise ProfileFailed("the host did not report its settings")
    network, resolv, former_resolv, tunnelled, ntp, arguments, free, included = output
    renamed = restored.renamed(network, {nic.name: nic.new_name for nic in await read_nics(run)})
    texts = {MAIN: renamed, restored.RESOLV: resolv, restored.BEFORE_TAILSCALE: former_resolv}
    system = SystemFiles(
        {path: Entry.of(text) for path, text in (texts | {"provd/tunnelled": tunnelled}).items()}
    )
    dns = restored.dns_servers(system)
    if (static := restored.static_address(system)) is None:
        raise ProfileFailed("no interface in /etc/network/interfaces has an address and a gateway")
    management = Management(static.cidr, static.gateway)
    interfaces, problems = _interfaces(renamed, management)
    problems += included.splitlines()
    own_arguments = [word for word in arguments.split() if not _USUAL_ARGUMENTS.fullmatch(word)]
    given = {
        # A rebuild restores the files themselves, unless the profile has a network.
        "network": None if problems else interfaces,
        # The profile applies before the services run that some DNS servers need.
        "dns": dns if dns == restored.early_dns_servers(system) else None,
        "ntp": ntp.split() or None,
        "kernel_arguments": own_arguments or None,
        "repositories": "no-subscription" if free.strip() else None,
    }
    profile = options.profile or NO_PROFILE
    for key, value in given.items():
        try:
            if value is not None:
                profile = parse(Profile, {key: value}, PARSER).over(profile)
        except InputErrors as exc:
            problems += [f"{show_path(path)} {reason}" for path, reason in exc.found]
    servers = profile.dns or (static.dns,)
    address = StaticAddress(cidr=management.address, gateway=management.gateway, dns=servers[0])
    return Present(
        options=evolve(options, address=address, dhcp=False, profile=profile),
        problems=problems,
        management_ports=restored.management_ports(system),
    )


def _interfaces(text: str, management: Management) -> tuple[Sequence[Mapping[str, object]], list[str]]:
    """Convert /etc/network/interfaces to the interfaces of a profile.

    Also returns what that cannot express.
    """
    interfaces: list[dict[str, object]] = []
    problems = []
    for stanza in stanzas(text):
        name = stanza.name
        interface: dict[str, object] = {"name": name}
        if stanza.method not in ("", "static", "manual", "loopback") or any(
            earlier["name"] == name for earlier in interfaces
        ):
            problems.append(f"{name}: {' '.join([stanza.method, *stanza.values('address')])}")
            continue
        for option, value in stanza.options:
            key = option.replace("-", "_")
            if (key, value) == ("address", str(management.address)):
                interface[key] = Special.MANAGEMENT
            elif key == "bridge_vlan_aware":
                interface[key] = value == "yes"
            elif key in _KEYS and key not in interface:
                interface[key] = _value(key, value)
            elif f"{key} {value}" not in (*_DEFAULTS, f"gateway {management.gateway}"):
                problems.append(f"{name}: {option} {value}")
        if len(interface) > 1:
            interfaces.append(interface)
    return interfaces, problems


def _value(key: str, text: str) -> object:
    """Convert the text of an interface option to its value in a profile: a port list, an MTU, or the text."""
    if key in _LISTS:
        return [] if text == "none" else text.split()
    return int(text) if key == "mtu" and text.isdecimal() else text
