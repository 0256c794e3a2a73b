"""Makes a fresh system reachable behind a tagged port or LACP. By default, it bridges one plain card."""

import re

FILE = "/etc/network/interfaces"


def network_advice(tag: str, *, lacp: bool) -> str:
    needs = [f"the tagged VLAN {tag}"] * bool(tag) + ["LACP"] * lacp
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
    """They work with any name of the card. `CARD.TAG` would be too long for a name like enx001122334455.

    The restored files can have `vlanTAG` on another device, and ifreload refuses to move a VLAN.
    `tag` is from a saved file, and root types the result. So only a number gets into it.
    """
    if not (tag or lacp) or not re.fullmatch("[0-9]{0,4}", tag):
        return []
    commands, port = [f"f={FILE}", "c=$(awk '/bridge-ports/ {print $2}' $f)"], "$c"
    if lacp:
        commands.append(r'printf "auto bond0\niface bond0\n bond-slaves $c\n bond-mode 802.3ad\n" >>$f')
        port = "bond0"
    if tag:
        commands.append(
            rf'printf "auto uplink\niface uplink\n vlan-id {tag}\n vlan-raw-device {port}\n" >>$f'
        )
        port = "uplink"
    return [*commands, f"sed -i 's/bridge-ports .*/bridge-ports {port}/' $f", "ifreload -a"]
