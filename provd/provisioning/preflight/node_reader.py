"""Asks a running node what its cluster does not know. Each method returns the reason if that fails."""

from functools import partial
from urllib.parse import quote

import trio
from attrs import frozen

from provd.domain.data_loss import needs_override
from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed
from provd.domain.failures import NoAnswer
from provd.domain.provisioning.restore import Restore
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.read.collect import Detail, read_settings
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.restore.preview import PreviewItem, forecast
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.responses import rows
from provd.proxmox.api.root_shell import read_as_root
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.node.risks import Risks, parse_risks, risks_command
from provd.proxmox.read_limit import SEARCH_SECONDS, reading


@frozen(eq=False)
class NodeReader:
    admin: ClusterAdmin
    connection: ClusterConnection

    async def risks(self, node: str) -> Risks | NoAnswer:
        """Read over SSH what a rebuild of the node puts at risk, such as key files and Ceph services.

        Returns the reason if that fails. Needs the SSH key.
        """
        try:
            with reading(node, "its keys and services"):
                async with self.admin.open_node(node) as session:
                    return parse_risks(await session.run(risks_command(node)))
        except (ClusterFailed, SshFailed) as exc:
            return NoAnswer(str(exc))

    async def owner_data(self, node: str, password: Secret | None) -> list[PreviewItem] | NoAnswer:
        """List the owner's data on the node's system disks through the API, or return why that failed.

        This is for access without an SSH key, with which provd saves none of it. The API has no call that
        lists files, so this uses its shell.
        """
        try:
            with reading(node, "the data on its system disk"):
                api = await self.connection.api_client(password)
                if not api.is_root:
                    return NoAnswer(f"{api.user} may not open its shell")
                system = await read_settings(partial(read_as_root, api, node=node), Detail.SIZES)
        except (ClusterFailed, ProfileFailed) as exc:
            return NoAnswer(str(exc))
        preview = await trio.to_thread.run_sync(forecast, RestorePlan(system, Restore.CLEAN), system.release)
        return [item for item in preview.lost if needs_override(item.nature)]

    async def backups(self, node: str, password: Secret | None) -> int | NoAnswer:
        """Count the guest backups in the node's storage `local` through the API, or return why that failed.

        This is for access without an SSH key.
        """
        path = f"/nodes/{quote(node, safe='')}/storage/local/content?content=backup"
        try:
            with reading(node, "its backups", silence=SEARCH_SECONDS):
                api = await self.connection.api_client(password)
                if not api.is_root:  # The API silently omits what a token may not restore.
                    return NoAnswer(f"{api.user} may not see all backups")
                return len(rows(await api.get(path), f"{api.name}{path}"))
        except ClusterFailed as exc:
            return NoAnswer(str(exc))
