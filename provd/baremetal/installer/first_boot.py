"""The script for the first boot of a new system, and the reboot that its setup may request.

The installer downloads the script before it erases a disk. It stays on the host, readable only by root. Each
placeholder in the template is replaced by one quoted shell word.
"""

import re
from collections.abc import Mapping, Sequence
from datetime import datetime
from importlib.resources import files
from shlex import quote

from provd.domain.activity import Event
from provd.domain.errors import HostKeyMismatch, Invalid, SshFailed
from provd.domain.hosts import parse_hostname
from provd.domain.provisioning.first_network import FirstNetwork
from provd.domain.provisioning.ssh_keys import parse_ssh_public_key
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.proxmox.context import OperationContext
from provd.proxmox.read.node.machine import DESCRIBE_GPUS
from provd.proxmox.ssh.host import HostSsh
from provd.proxmox.ssh.shell import shell
from provd.proxmox.ssh.temporary_key import KEY_LIVES
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import AuthRefused

RESTART_SECONDS = 5.0
"""Seconds until the host is checked again after the reboot command, because it still answers for a moment."""

TEMPLATE = (
    files("provd.baremetal.installer")
    .joinpath("first-boot.sh")
    .read_text("utf-8")
    .replace("# provd puts gpus.sh here.\n", DESCRIBE_GPUS)
)
_PLACEHOLDER = re.compile(r"@([A-Z_]+)@")
_TOKEN = re.compile(r"[A-Za-z0-9._~+/-]+=*")
"""A bearer token (RFC 6750 §2.1). It contains no special characters of curl's config syntax."""


def build_first_boot_script(
    *,
    phone_home_url: str,
    token: Secret,
    public_key_line: str,
    key_expires: datetime,
    hostname: str,
    network_entries: Sequence[int] = (),
    ssh_port: int = 22,
    network: FirstNetwork | None = None,
) -> bytes:
    """Build the POSIX shell script that a new system runs at its first boot to report to provd.

    It must be smaller than 1 MiB: the installer truncates it. The host accepts the public key until
    `key_expires` (with time zone), or for `KEY_LIVES` by its own clock if that is later. `network_entries`
    are the numbers of the UEFI boot entries that become first again. Raises `Invalid`.
    """
    if _TOKEN.fullmatch(token.reveal()) is None:
        raise Invalid("the machine token is not a valid bearer token", "token")
    if not re.fullmatch(r"https?://[!-~]{1,2000}", phone_home_url):
        raise Invalid(f"{phone_home_url[:80]!r} is not an HTTP URL", "phone_home_url")
    key_line = parse_ssh_public_key(public_key_line)
    network = network or FirstNetwork()
    script = fill(
        TEMPLATE,
        {
            "PHONE_HOME_URL": phone_home_url,
            "TOKEN": token.reveal(),
            "KEY_EXPIRES": str(int(key_expires.timestamp())),
            "KEY_LIVES": str(int(KEY_LIVES.total_seconds())),
            "KEY_LINE": key_line,
            "KEY_BODY": key_line.split()[1],
            "HOSTNAME": parse_hostname(hostname),
            "SSH_PORT": str(ssh_port),
            "CARDS": " ".join(network.cards),
            "VLAN_TAG": str(network.tag or ""),
            "BRIDGE_VIDS": network.bridge_vids,
            "BOND": network.bond,
            "BOND_MODE": network.bond_mode or "",
            "NETWORK_ENTRIES": " ".join(f"{entry:04X}" for entry in network_entries),
        },
    )
    return script.encode()


def manual_install_command(*, ssh_port: int) -> str:
    """Return the command that runs the part of the first-boot script that a manual installation needs."""
    values = {"SSH_PORT": str(ssh_port)}
    return shell(fill(TEMPLATE, dict.fromkeys(_PLACEHOLDER.findall(TEMPLATE), "") | values), "by-hand")


def fill(template: str, values: Mapping[str, str]) -> str:
    """Replace each `@NAME@` by a quoted value. Raises `KeyError` if placeholders and values do not match.

    Placeholders inside values are not replaced.
    """
    unused = set(values) - set(_PLACEHOLDER.findall(template))
    if unused:
        raise KeyError(f"the template has no placeholders for {', '.join(sorted(unused))}")
    return _PLACEHOLDER.sub(lambda match: quote(values[match[1]]), template)


# SSH answers long before the boot ends with pve-guests. After a join, that would start the node's guests
# before their storages and networks are there. A systemd that does not answer may still boot.
_RESTART = """\
if [ -e "${PROVD_ROOT:-}/run/provd-restart-wanted" ]; then
    echo restarting
    cat "${PROVD_ROOT:-}/run/provd-restart-wanted"
    systemctl reboot
elif ! jobs="$(systemctl list-jobs --no-legend pve-guests.service)" || echo "$jobs" | grep -q pve-guests; then
    echo booting
fi
"""


def restart_command() -> str:
    """Return the shell command that reboots the host if a package or setting has requested that.

    It prints `restarting` and a line for each cause, or `booting`, and nothing once the host is up.
    """
    return shell(_RESTART)


async def restart_if_needed(context: OperationContext, ssh: HostSsh) -> bool:
    """Reboot the host over SSH if a package or setting needs that, and wait until it has booted.

    Returns whether it has rebooted.
    """
    reported = False
    pauses = Pauses(RESTART_SECONDS)
    while True:
        state = ""
        try:
            async with ssh.open() as session:
                done = await session.run(restart_command())
                if not (state := done.stdout.strip()) and done.exit_status == 0:
                    return reported
        except AuthRefused, HostKeyMismatch:
            raise
        except SshFailed:
            pass  # the reboot ended the connection
        if not reported and state != "booting":
            causes = dict.fromkeys(filter(None, map(one_line, state.splitlines()[1:])))
            await context.report(
                Event.HOST_RESTARTED, f"rebooting once, for {listed(causes) or 'a package or setting'}"
            )
            reported = True
        await pauses.wait()
