"""Does what an owner would: orders operations through provd's API, and presses the machines' buttons."""

from collections.abc import Collection

import trio
from attrs import frozen

from deploy.lab.vm_lab.daemon import Json, Provd
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.judge import CLUSTER_NAME
from deploy.lab.vm_lab.iso.machine import BlankMachine
from deploy.lab.vm_lab.iso.options import BootMode
from deploy.lab.vm_lab.iso.provd_warnings import ProvdWarnings
from deploy.lab.vm_lab.iso.timeline import Timeline
from deploy.lab.vm_lab.lan import ROUTER
from provd.domain.activity import Event

SERVER_TYPE = "vm"
POOL_TYPE = "vm-with-pool"
POLL_SECONDS = 1.0
QUESTIONS = (Event.DISKS_UNDECIDED, Event.HOST_OTHER_MACHINE, Event.HOST_SECOND_MACHINE)
"""After these events provd waits for a decision, which it should need only for a used system disk."""
NEEDLESS_QUESTION = "provd asks a question that it should not need"


@frozen(kw_only=True)
class Owner:
    """Each method raises `Failed` or `Refused` unless provd reports a success."""

    provd: Provd
    timeline: Timeline
    warnings: ProvdWarnings
    boot_mode: BootMode

    async def create_cluster(self, machine: BlankMachine) -> None:
        """Install the first node as the dashboard would: with a static address, and a disk that is named."""
        settings = {
            "disks": [machine.system_serial],
            "address": {"cidr": f"{machine.address}/24", "gateway": ROUTER, "dns": ROUTER},
        }
        # Without a subscription provd would switch the repositories, which the nodes cannot reach.
        cluster = {"subscription": True}
        if self.boot_mode is BootMode.ORIGINAL:
            self.timeline.enter("checks")
            host_id = await self._register(machine, serial=machine.serial, options=settings)
            creation = cluster | {"name": CLUSTER_NAME, "hosts": [host_id]}
            [operation] = (await self.provd.call("POST", "/api/cluster/create", creation))["operations"]
            await machine.power_on()
        else:
            self.timeline.enter("inspection")
            path = f"/api/hosts/{await self._register(machine)}"
            inspection = await self.provd.call("POST", f"{path}/inspect")
            await machine.power_on()
            await self._follow(inspection, machine)
            self.timeline.enter("checks")
            request = {"inspection": inspection["id"], "hostname": machine.name, "new_cluster": CLUSTER_NAME}
            operation = await self.provd.call("POST", f"{path}/install", settings | cluster | request)
        await self._follow(operation, machine)

    async def install(self, machine: BlankMachine) -> None:
        """Install a further node with the plain requests. Confirm its unknown machine, and its used disk."""
        self.timeline.enter("checks")
        operation = await self.provd.call("POST", f"/api/hosts/{await self._register(machine)}/rebuild")
        await machine.power_on()
        # In the other boot modes, the server type names the disk by its serial number.
        asks_for_disk = machine.is_used and self.boot_mode is BootMode.AUTO
        await self._follow(operation, machine, {"machine", "disks"} if asks_for_disk else {"machine"})

    async def _register(self, machine: BlankMachine, **more: object) -> int:
        server_type = POOL_TYPE if machine.has_pool else SERVER_TYPE
        host = {"hostname": machine.name, "mac": machine.mac, "server_type": server_type}
        return int((await self.provd.call("POST", "/api/hosts", host | more))["id"])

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
        operation = await self.provd.call("POST", f"{await self._path(machine)}/rebuild", {})
        self.timeline.enter("preparation")
        await self._follow(operation, machine)

    async def _path(self, machine: BlankMachine) -> str:
        hosts = (await self.provd.call("GET", "/api/hosts"))["hosts"]
        for host in hosts:
            if host["mac"] == machine.mac:
                return f"/api/hosts/{host['id']}"
        raise Failed(f"provd has no host for {machine.name}")

    async def _follow(self, operation: Json, machine: BlankMachine, questions: Collection[str] = ()) -> None:
        """Show the operation until it is done, without an unfinished step.

        provd has to wait once for each reason in `questions`, and gets its answer.
        """
        last_row = 0
        unasked = set(questions)
        while True:
            # The activity is read second, so that it is complete if the operation has ended.
            operation = await self.provd.call("GET", f"/api/operations/{operation['id']}")
            path = f"/api/activity?operation_id={operation['id']}&after={last_row}&limit=1000"
            for row in sorted((await self.provd.call("GET", path))["activity"], key=lambda row: row["id"]):
                last_row = row["id"]
                if row["after"] == "installing" and "disks" in unasked:
                    raise Failed(f"provd erases the data on {machine.system_serial} without a question")
                await self._react(row, machine, asks_for_disk="disks" in questions)
            await self.warnings.read()
            if operation["paused"]:
                raise Failed(f"provd has paused the {operation['noun']}: {operation['paused']}")
            if not operation["active"]:
                break
            wait = operation["waiting_for"]
            if wait is not None and wait["reason"] in unasked:
                unasked.remove(wait["reason"])
                await (self._select_disk if wait["reason"] == "disks" else self._confirm)(machine, wait)
            elif wait is not None and wait["request"] is not None:
                raise Failed(f"{NEEDLESS_QUESTION}: {wait['message']}")
            await trio.sleep(POLL_SECONDS)
        if operation["outcome"] != "done":
            cause = operation["cause"] or operation["detail"]
            raise Failed("\n".join([cause, *operation["evidence"], *operation["advice"]]))
        for step in operation["unfinished_steps"]:
            raise Failed(f"The {operation['noun']} has left a step unfinished: {step['message']}")
        if unasked:
            missing = " and ".join(sorted(unasked, reverse=True))
            raise Failed(f"provd has let {machine.name} join without a confirmation of its {missing}")

    async def _select_disk(self, machine: BlankMachine, wait: Json) -> None:
        """Select the system disk among those that the question lists, if provd has seen data on it."""
        request = wait["request"]
        disks = (await self.provd.call("GET", request["path"]))["disks"]
        keys = [disk["key"] for disk in disks if disk["serial"] == machine.system_serial and disk["contents"]]
        if not keys:
            raise Failed(
                f"provd asks, but has not seen the data on {machine.system_serial}: {wait['message']}"
            )
        await self.provd.call(request["method"], request["path"], request["body"] | {"disks": keys})
        self.timeline.say(f"    confirmed the loss of the data on {machine.system_serial}")

    async def _confirm(self, machine: BlankMachine, wait: Json) -> None:
        """Send the request that the operation names, if its question shows the machine's serial number."""
        if machine.serial not in wait["message"]:
            raise Failed(f"provd asks about another machine than {machine.serial}: {wait['message']}")
        request = wait["request"]
        await self.provd.call(request["method"], request["path"], request["body"])
        self.timeline.say(f"    confirmed the machine with the serial number {machine.serial}")

    async def _react(self, row: Json, machine: BlankMachine, *, asks_for_disk: bool) -> None:
        if (row["before"], row["after"]) == ("installing", "first_boot"):
            raise Failed(f"{machine.name} has booted, but the installer's webhook has not reached provd")
        # A failure is reported with the state in which it has happened.
        if row["after"] not in (row["before"], "failed"):
            self.timeline.enter(row["after"])
        self.timeline.quote(row["message"])
        if row["event"] in QUESTIONS and not (asks_for_disk and row["event"] == Event.DISKS_UNDECIDED):
            raise Failed(f"{NEEDLESS_QUESTION}: {row['message']}")
        if row["event"] == Event.REHEARSAL_RESET_NEEDED:
            await machine.reset()
