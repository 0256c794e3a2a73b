"""Looks for guests on the system of a failed installation, where the live system cannot: in ZFS and btrfs."""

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
        """Add to the facts that the unfinished system has no guest, if a login shows that."""
        known = facts.old_system.known
        if not known.clearance.own_tables or facts.is_running_node or not await self._is_empty(facts.host):
            return facts
        known = evolve(known, clearance=evolve(known.clearance, own_has_no_guests=True))
        return evolve(facts, old_system=evolve(facts.old_system, known=known))

    async def _is_empty(self, host: Host) -> bool:
        """Whether the system accepts the key that was kept for a retry, and has no guest."""
        with trio.move_on_after(SECONDS), suppress(ClusterFailed, SshFailed, StoreError):
            if (ssh := self.store.read(lambda db: self.keys.kept_ssh(db, host))) is not None:
                async with connect(str(ssh.address), ssh.port, ssh.user, ssh.key, ssh.host_keys) as session:
                    return not parse_risks(await session.run(risks_command(host.hostname))).guests
        return False
