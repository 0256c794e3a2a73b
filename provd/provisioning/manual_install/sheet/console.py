"""Tells the owner how to make a new system reachable on a tagged VLAN or an LACP bond.

By default, the installer bridges one untagged NIC.
"""

import re

FILE = "/etc/network/interfaces"


def network_advice(tag: str, *, lacp: bool) -> str:
    """Return the advice on setting up the VLAN tag or LACP bond by hand. Empty if neither is needed."""
    needs = ([f"the tagged VLAN {tag}"] if tag else []) + (["LACP"] if lacp else [])
    if not needs:
        return ""
    start = (
        f"Before Proxmox VE 9.3, the installer cannot set up {' or '.join(needs)}. "
        "A later one has options for a VLAN and a bond: use either those or the console, never both."
    )
    if not console_commands(tag, lacp=lacp):
        return f"{start} At the console, set that up in {FILE}, and run `ifreload -a`."
    return (
        f"{start} If its port on the switch still needs that, log in as root at its console, and type once:"
    )


def console_commands(tag: str, *, lacp: bool) -> list[str]:
    """Return the shell commands that put a new system's bridge on the VLAN `tag`, an LACP bond, or both.

    The list is empty if neither is needed, or if `tag` is not a number: it is from a backed-up file, and root
    types the result.

    The commands work with any name of the NIC. `NIC.TAG` would be too long for a name like enx001122334455.
    The restored files can have `vlanTAG` on another device, and ifreload refuses to move a VLAN.
    """
    if not (tag or lacp) or not re.fullmatch("[0-9]{0,4}", tag):
        return []
    commands = [f"f={FILE}", "c=$(awk '/bridge-ports/ {print $2}' $f)"]
    port = "$c"
    if lacp:
        commands.append(r'printf "auto bond0\niface bond0\n bond-slaves $c\n bond-mode 802.3ad\n" >>$f')
        port = "bond0"
    if tag:
        commands.append(
            rf'printf "auto uplink\niface uplink\n vlan-id {tag}\n vlan-raw-device {port}\n" >>$f'
        )
        port = "uplink"
    return [*commands, f"sed -i 's/bridge-ports .*/bridge-ports {port}/' $f", "ifreload -a"]
