"""Asks a running member what its cluster does not know. Each method returns the reason if that fails."""

from urllib.parse import quote

import trio
from attrs import evolve, frozen

from provd.cluster.api.responses import rows
from provd.cluster.changes import ClusterAdmin
from provd.cluster.connection import ClusterConnection
from provd.cluster.status.risks import Risks, parse_risks, risks_command
from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed
from provd.domain.text.secrets import Secret
from provd.profile import ceph
from provd.profile.ceph_health import read_status
from provd.profile.scripts import Run

READ_SECONDS = 15.0


@frozen(eq=False)
class MemberReader:
    admin: ClusterAdmin
    connection: ClusterConnection

    async def risks(self, node: str) -> Risks | str:
        """Needs the SSH key."""
        found: Risks | str = f"no response within {READ_SECONDS:.0f} s"
        with trio.move_on_after(READ_SECONDS):
            try:
                async with self.admin.open_node(node) as session:
                    found = parse_risks(await session.run(risks_command(node)))
                    if found.ceph_services:
                        found = evolve(found, ceph_objection="Ceph did not answer in time")
                        found = await _ask_ceph(session.run, found)
            except (ClusterFailed, SshFailed) as exc:
                return str(exc)
        return found

    async def backups(self, node: str, password: Secret | None) -> int | str:
        """How many backups of guests are in its storage `local`, for access without an SSH key."""
        path = f"/nodes/{quote(node, safe='')}/storage/local/content?content=backup"
        with trio.move_on_after(READ_SECONDS):
            try:
                member = await self.connection.member(password)
                if not member.is_root:  # The API silently omits what a token may not restore.
                    return f"{member.user} may not see all backups"
                return len(rows(await member.get(path), f"{member.name}{path}"))
            except ClusterFailed as exc:
                return str(exc)
        return f"no response within {READ_SECONDS:.0f} s"


async def _ask_ceph(run: Run, found: Risks) -> Risks:
    try:
        await ceph.check_safe(run)
        status = await read_status(run)
    except ProfileFailed as exc:
        return evolve(found, ceph_objection=str(exc))
    return evolve(found, ceph_objection="", ceph_problems=tuple(status.problems))
