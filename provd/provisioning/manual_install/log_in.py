"""Installs the temporary SSH key on a manually installed system, while the request has its password."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

import trio
from attrs import evolve

from provd.domain.errors import Conflict, ProvdError, SshFailed
from provd.domain.provisioning.manual_install import ManualInstall
from provd.provisioning.manual_install.target import ManualInstallReader, ManualLogin
from provd.provisioning.rebuild.options import RebuildOptions
from provd.proxmox.ssh.key_removal import remove_key_command
from provd.proxmox.ssh.temporary_key import add_key_command
from provd.store.database import now
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import connect

SECONDS = 30.0


@asynccontextmanager
async def with_temporary_key(
    reader: ManualInstallReader, manual_install: ManualLogin | None, options: RebuildOptions
) -> AsyncIterator[RebuildOptions]:
    """Install a new temporary SSH key on the system `manual_install`, and yield the options with that key.

    Start the operation inside the block. If it is refused, the key is removed again. Without a manual
    installation, the options are yielded unchanged. Raises `Conflict`.
    """
    if manual_install is None or options.manual_install is None:
        yield options
        return
    key = KeyPair.generate("provd-operation")
    async with reader.open_shell(manual_install, options.manual_install.address) as run:
        try:
            if (done := await run(add_key_command(key, now()))).exit_status != 0:
                raise Conflict(
                    f"{options.manual_install.address} did not take provd's SSH key: {done.last_lines}"
                )
            await _require_login(options.manual_install, key)
            yield evolve(options, temporary_key=key.seed)
        except ProvdError, trio.Cancelled:
            # A key that stays is harmless, because nobody has its private part any more.
            with trio.move_on_after(SECONDS, shield=True), suppress(ProvdError):
                await run(remove_key_command(key.body))
            raise


async def _require_login(system: ManualInstall, key: KeyPair) -> None:
    """Raise `Conflict` unless provd can log in to the system as root over SSH with `key`."""
    try:
        with trio.fail_after(SECONDS):
            async with connect(system.address, system.ssh_port, "root", key, system.host_keys):
                return
    except (SshFailed, trio.TooSlowError) as exc:
        raise Conflict(
            f"provd cannot log in to {system.address} over SSH: {str(exc) or 'it does not answer'}.",
            advice=[f"Check that no firewall blocks its port {system.ssh_port}, and try again."],
        ) from exc
