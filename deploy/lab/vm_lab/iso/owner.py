"""Does what an owner would: orders operations through provd's API, and presses the machines' buttons."""

import trio
from attrs import frozen

from deploy.lab.vm_lab.daemon import Json, Provd
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.judge import CLUSTER_NAME
from deploy.lab.vm_lab.iso.machine import BlankMachine
from deploy.lab.vm_lab.iso.options import BootMode
from deploy.lab.vm_lab.iso.timeline import Timeline
from deploy.lab.vm_lab.lan import ROUTER
from provd.domain.activity import Event

SERVER_TYPE = "vm"
POLL_SECONDS = 1.0
QUESTIONS = (
    Event.DISKS_UNDECIDED,
    Event.HOST_MACHINE_NEW,
    Event.HOST_OTHER_MACHINE,
    Event.HOST_SECOND_MACHINE,
)
"""After these events provd waits for a decision, which it should not need for the trial's machines."""


@frozen(kw_only=True)
class Owner:
    """Each method raises `Failed` or `Refused` unless provd reports a success."""

    provd: Provd
    timeline: Timeline
    boot_mode: BootMode

    async def set_root_password(self, password: str) -> None:
        await self.provd.call("PUT", "/api/settings/root-password", {"password": password})

    async def install(self, machine: BlankMachine, *, creates_cluster: bool) -> None:
        """Register the blank machine, switch it on, and install it."""
        settings = {
            "disks": [machine.system_serial],
            "address": {"cidr": f"{machine.address}/24", "gateway": ROUTER, "dns": ROUTER},
        }
        host = {"hostname": machine.name, "mac": machine.mac, "server_type": SERVER_TYPE}
        if self.boot_mode is BootMode.ORIGINAL:
            host_with_disk = host | {"serial": machine.serial, "options": settings}
            operation = await self._start_directly(host_with_disk, creates_cluster=creates_cluster)
            await machine.power_on()
        else:
            operation = await self._start_after_inspection(
                machine, host, settings, creates_cluster=creates_cluster
            )
        await self._follow(operation, machine)

    async def _start_directly(self, host: Json, *, creates_cluster: bool) -> Json:
        self.timeline.enter("checks")
        host_id = (await self.provd.call("POST", "/api/hosts", host))["id"]
        if not creates_cluster:
            return await self.provd.call("POST", f"/api/hosts/{host_id}/rebuild", {})
        request = {"name": CLUSTER_NAME, "hosts": [host_id], "subscription": True}
        first: Json = (await self.provd.call("POST", "/api/cluster/create", request))["operations"][0]
        return first

    async def _start_after_inspection(
        self, machine: BlankMachine, host: Json, settings: Json, *, creates_cluster: bool
    ) -> Json:
        self.timeline.enter("inspection")
        path = f"/api/hosts/{(await self.provd.call('POST', '/api/hosts', host))['id']}"
        inspection = await self.provd.call("POST", f"{path}/inspect")
        await machine.power_on()
        await self._follow(inspection, machine)
        self.timeline.enter("checks")
        request = settings | {"inspection": inspection["id"], "hostname": machine.name}
        if creates_cluster:
            # Without a subscription provd would switch the repositories, which the nodes cannot reach.
            request |= {"new_cluster": CLUSTER_NAME, "subscription": True}
        return await self.provd.call("POST", f"{path}/install", request)

    async def rehearse(self, machine: BlankMachine) -> None:
        self.timeline.enter("checks")
        operation = await self.provd.call("POST", f"{await self._path(machine)}/rehearse", {})
        self.timeline.enter("rehearsal")
        await self._follow(operation, machine)
        result = await self.provd.call("GET", f"/api/operations/{operation['id']}/rehearsal")
        if result["problem"] or not result["reached_installer_at"]:
            raise Failed(result["problem"] or "The rehearsal has not reached the installer")

    async def rebuild(self, machine: BlankMachine) -> None:
        self.timeline.enter("checks")
        request = {"restore": "everything"}
        operation = await self.provd.call("POST", f"{await self._path(machine)}/rebuild", request)
        self.timeline.enter("preparation")
        await self._follow(operation, machine)

    async def _path(self, machine: BlankMachine) -> str:
        hosts = (await self.provd.call("GET", "/api/hosts"))["hosts"]
        for host in hosts:
            if host["mac"] == machine.mac:
                return f"/api/hosts/{host['id']}"
        raise Failed(f"provd has no host for {machine.name}")

    async def _follow(self, operation: Json, machine: BlankMachine) -> None:
        """Show the operation until it is done, without an unfinished step."""
        last_row = 0
        while True:
            # The activity is read second, so that it is complete if the operation has ended.
            operation = await self.provd.call("GET", f"/api/operations/{operation['id']}")
            path = f"/api/activity?operation_id={operation['id']}&after={last_row}&limit=1000"
            for row in sorted((await self.provd.call("GET", path))["activity"], key=lambda row: row["id"]):
                last_row = row["id"]
                await self._react(row, machine)
            if operation["paused"]:
                raise Failed(f"provd has paused the {operation['noun']}: {operation['paused']}")
            if not operation["active"]:
                break
            await trio.sleep(POLL_SECONDS)
        if operation["outcome"] != "done":
            cause = operation["cause"] or operation["detail"]
            raise Failed("\n".join([cause, *operation["evidence"], *operation["advice"]]))
        unfinished = await self.provd.call("GET", f"/api/hosts/{operation['host_id']}/leftovers")
        for step in unfinished["leftovers"]:
            raise Failed(f"The {operation['noun']} has left a step unfinished: {step['message']}")

    async def _react(self, row: Json, machine: BlankMachine) -> None:
        # A failure is reported with the state in which it has happened.
        if row["after"] not in (row["before"], "failed"):
            self.timeline.enter(row["after"])
        self.timeline.note(row["message"])
        if row["event"] in QUESTIONS:
            raise Failed(f"provd asks a question that it should not need: {row['message']}")
        if row["level"] == "warning":
            self.timeline.say(f"    warning: {row['message']}")
        if row["event"] == Event.REHEARSAL_RESET_NEEDED:
            await machine.reset()
