"""Moves a system to the node's address. The system reverts by itself unless provd logs in there."""

from collections.abc import Sequence
from functools import partial

import trio
from attrs import evolve

from provd.domain.errors import HostKeyMismatch, ProfileFailed, SshFailed
from provd.domain.hosts import IPAddress, StaticAddress
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry, encode
from provd.host_os.network import ATTEMPT_SECONDS, TRIAL_SECONDS, try_network
from provd.host_os.restore import interfaces, network
from provd.host_os.scripts import Run
from provd.proxmox.ssh.host import RECONNECT_SECONDS, HostSsh
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import AuthRefused, Completed, connect

COMMAND_SECONDS = 60.0
"""The time limit for a command, because its reply is lost if the address changes first."""


async def set_address(
    anywhere: Run, there: Run, wanted: StaticAddress, *, seconds: int = TRIAL_SECONDS
) -> None:
    """Change the system's static address and gateway to `wanted`, and verify that by logging in there.

    Without that login, the system reverts after `seconds`. `there` runs commands at the new address, and
    `anywhere` also at the former. Raises `ProfileFailed`.
    """
    new = SystemFiles(await transfer.fetch(anywhere, [interfaces.MAIN]))
    target = Entry.of(f"iface vmbr0 inet static\naddress {wanted.cidr}\ngateway {wanted.gateway}\n")
    moved = network.with_new_address(new, SystemFiles({interfaces.MAIN: target}))
    holders = [stanza.name for stanza in network.stanzas(moved) if wanted.cidr in stanza.addresses]
    if not holders:
        raise ProfileFailed(f"no interface in /{interfaces.MAIN} has a static address and a gateway")
    # The login proves the address, so another complaint of ifreload is no reason to go back.
    text = encode(moved.read(interfaces.MAIN))
    await try_network(anywhere, text, sufficient=holders, there=there, seconds=seconds)
    await there("true")


def run_at(ssh: HostSsh, *addresses: IPAddress) -> Run:
    """Return a function that runs each command over SSH at the first of these addresses that answers.

    It keeps retrying, so the caller sets the deadline.
    """
    return partial(_run, [evolve(ssh, address=address) for address in dict.fromkeys(addresses)])


async def _run(targets: Sequence[HostSsh], command: str, stdin: bytes = b"") -> Completed:
    """Run the command over the first of these SSH targets that answers, and retry until one does.

    Raises `ProfileFailed` for a wrong host key, and `AuthRefused`.
    """
    pauses = Pauses(RECONNECT_SECONDS)
    while True:
        for ssh in targets:
            try:
                with trio.move_on_after(ATTEMPT_SECONDS) as attempt:
                    async with connect(
                        str(ssh.address), ssh.port, ssh.user, ssh.key, ssh.host_keys
                    ) as session:
                        attempt.relative_deadline = COMMAND_SECONDS
                        return await session.run(command, stdin)
            except HostKeyMismatch as exc:
                raise ProfileFailed(f"another machine answers at {ssh.address}") from exc
            except AuthRefused:
                raise
            except SshFailed:
                continue
        await pauses.wait()
