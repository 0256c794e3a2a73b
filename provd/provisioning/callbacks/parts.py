"""Builds the parts that answer the requests of machines."""

from attrs import frozen

from provd.baremetal.installer.plan import plan_or_reason
from provd.baremetal.parts import BaremetalParts
from provd.operations.runner import Operations
from provd.provisioning.callbacks.boot_scripts import BootScripts
from provd.provisioning.callbacks.disk_reports import DiskReports
from provd.provisioning.callbacks.erase_check import EraseCheck
from provd.provisioning.callbacks.installer_log_reports import InstallerLogReports
from provd.provisioning.callbacks.installer_requests import InstallerRequests
from provd.provisioning.callbacks.lease_check import LeaseCheck
from provd.provisioning.callbacks.live_reports import LiveReports
from provd.provisioning.callbacks.new_machines import NewMachineQuestions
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
    ) -> Callbacks:
        config = core.config
        server_types = core.server_types
        app_state = core.app_state
        installer_access = baremetal.installer_access
        on_contact = baremetal.boot_policy.on_contact
        disks = DiskReports(
            app_state, baremetal.deadlines, lambda host: plan_or_reason(config, server_types.of(host), host)
        )
        leases = LeaseCheck(app_state, operations, baremetal.boot.mac_of)
        erase_check = EraseCheck(
            app_state,
            proxmox.admin,
            proxmox.passwords,
            operations,
            leases,
            proxmox.connection.clock_difference,
        )
        new_machines = NewMachineQuestions(app_state, proxmox.access.must_confirm)
        requests = InstallerRequests(
            config=config,
            server_types=server_types,
            app_state=app_state,
            runner=operations,
            seal=core.seal,
            installer_access=installer_access,
            on_contact=on_contact,
            mac_of=baremetal.boot.mac_of,
            other_sender=baremetal.boot.other_sender,
            node_machines=proxmox.node_machines,
            disks=disks,
            erase_check=erase_check,
            records=baremetal.loader_records,
            new_machines=new_machines,
        )
        wipes = WipeReports(app_state, requests.identity, erase_check)
        logs = InstallerLogReports(
            app_state, operations, requests.identity, requests.rehearsals, baremetal.boot_tracker
        )
        return cls(
            boot_scripts=BootScripts(
                config, server_types, app_state, baremetal.tool_starter, installer_access, on_contact, disks
            ),
            installer_requests=requests,
            live_reports=LiveReports(
                app_state,
                operations,
                installer_access,
                on_contact,
                wipes,
                disks,
                logs,
                requests.rehearsals,
                erase_check,
                new_machines,
                baremetal.loader_records,
            ),
        )
