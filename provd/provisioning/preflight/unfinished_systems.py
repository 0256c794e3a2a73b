"""Looks for guests on the system of a failed installation, also where the live system cannot see them."""

from contextlib import suppress

import trio
from attrs import evolve, frozen

from provd.domain.errors import ClusterFailed, SshFailed, StoreError
from provd.domain.hosts import Host
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.read.node.risks import parse_risks, risks_command
from provd.proxmox.ssh.temporary_key import TemporaryKeys
from provd.store.database import Store
from provd.system.ssh.ssh_client import connect

SECONDS = 10.0
"""The machine is often off. Without an answer, the rebuild only has to ask."""


@frozen(eq=False)
class UnfinishedSystems:
    store: Store
    keys: TemporaryKeys

    async def add_to(self, facts: RebuildFacts) -> RebuildFacts:
        """Add to the facts whether the unfinished system has guests, if a login shows that."""
        known = facts.old_system.known
        if not known.is_unfinished or facts.is_running_node:
            return facts
        if (guests := await self._guests(facts.host)) is None:
            return facts
        clearance = evolve(known.clearance, own_has_no_guests=not guests)
        known = evolve(known, clearance=clearance, may_have_been_used=bool(guests))
        return evolve(facts, old_system=evolve(facts.old_system, known=known))

    async def _guests(self, host: Host) -> frozenset[int] | None:
        """Return the system's guests, or None unless it accepts the key that was kept for a retry."""
        with trio.move_on_after(SECONDS), suppress(ClusterFailed, SshFailed, StoreError):
            if (ssh := self.store.read(lambda db: self.keys.kept_ssh(db, host))) is not None:
                async with connect(str(ssh.address), ssh.port, ssh.user, ssh.key, ssh.host_keys) as session:
                    return parse_risks(await session.run(risks_command(host.hostname))).guests
        return None
