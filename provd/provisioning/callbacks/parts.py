"""Builds the parts that answer the requests of machines."""

from attrs import frozen

from provd.baremetal.installer.plan import plan_or_reason
from provd.baremetal.parts import BaremetalParts
from provd.operations.runner import Operations
from provd.provisioning.callbacks.boot_scripts import BootScripts
from provd.provisioning.callbacks.disk_reports import DiskReports
from provd.provisioning.callbacks.guest_check import GuestCheck
from provd.provisioning.callbacks.installer_log_reports import InstallerLogReports
from provd.provisioning.callbacks.installer_requests import InstallerRequests
from provd.provisioning.callbacks.live_reports import LiveReports
from provd.provisioning.callbacks.wipe_reports import WipeReports
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts


@frozen(kw_only=True, eq=False)
class Callbacks:
    """The handlers for the requests of machines."""

    boot_scripts: BootScripts
    installer_requests: InstallerRequests
    live_reports: LiveReports

    @classmethod
    def build(
        cls, core: CoreParts, proxmox: ProxmoxParts, operations: Operations, baremetal: BaremetalParts
    ) -> "Callbacks":
        config, server_types, fleet = core.config, core.server_types, core.fleet
        installer_access, heard = baremetal.installer_access, baremetal.boot_policy.heard
        disks = DiskReports(
            fleet, baremetal.deadlines, lambda host: plan_or_reason(config, server_types.of(host), host)
        )
        guests = GuestCheck(fleet, proxmox.admin, proxmox.passwords, operations)
        requests = InstallerRequests(
            config=config,
            server_types=server_types,
            fleet=fleet,
            runner=operations,
            seal=core.seal,
            installer_access=installer_access,
            heard=heard,
            mac_of=baremetal.boot.mac_of,
            other_sender=baremetal.boot.other_sender,
            clock_difference=proxmox.connection.clock_difference,
            members=proxmox.node_machines,
            disks=disks,
            guests=guests,
        )
        wipes = WipeReports(fleet, requests.identity, requests.check_state)
        logs = InstallerLogReports(fleet, operations, requests.identity, requests.rehearsals)
        return cls(
            boot_scripts=BootScripts(
                config, server_types, fleet, baremetal.tool_starter, installer_access, heard, disks
            ),
            installer_requests=requests,
            live_reports=LiveReports(
                fleet,
                operations,
                installer_access,
                heard,
                wipes,
                disks,
                logs,
                requests.rehearsals,
                guests,
                requests.check_state,
            ),
        )
