"""An owner whose PXE boot has failed, and who takes whatever provd offers next."""

import re
from collections import defaultdict
from functools import partial

from deploy.lab.machine.machine import Phase
from scenarios.rebuild.failed_boots import HOST, NAME
from scenarios.rebuild.offers import commands_in, offers_of
from scenarios.updates.small_clusters import SHUT_DOWN
from support.daemon.command import provd

ACTIONS = {
    "cancel": r"\[Cancel…\]|\[Watch or cancel .*\]|provd operation cancel \d+",
    "repair": r"\[(Bring the old system back|(Return|Start) the guests|Finish th.* steps?|Mark as ready)…\]"
    r"( leftovers)?|provd host repair pve3",
    "retry": r"\[Finish the setup…\]( leftovers)?|provd host retry pve3",
    "mark_ready": r"\[Mark (it )?as ready[^…]*\]|provd host repair pve3 --mark-ready",
    "dismiss": r"\[Dismiss\] leftovers \w+|provd host unfinished pve3 --dismiss \w+",
    "type_commands": r"(rm|mv|systemctl|ha-manager|pvesr|qm start|pct start) .*",
    "lower_votes": r"pvecm expected \d",
    "recover": r"provd host recover pve3",
    "rescue": r"\[(Rescue|Regain quorum|Keep the old data).*\]|provd host rescue pve3",
    "replace": r"\[Replace( again)?…\]|provd host replace pve3( --all-nodes-are-off)?",
    "rebuild": r"\[(Rebuild|Install)( again)?…\]|provd host rebuild pve3( --(back-up|migrate)-guests)*",
    "rehearse": r"\[Rehearse( again)?…\]|provd host rebuild (pve3 --rehearse|--rehearse pve3)",
    "reboot": r"\[Reboot…\]|provd host restart pve3",
    "update": r"\[Update…\]",
    "maintain": r"\[Maintenance…\]",
    "end_maintenance": r"\[End maintenance\] .*|provd host maintenance pve3 off",
    "apply_profile": r"\[Apply profile…\]",
    "protect": r"\[Protect…\]",
    "unprotect": r"\[Remove protection\]|provd host unprotect (pve3|HOST)",
    "remove": r"\[Remove…\]|provd host remove pve3 --cluster keep",
    "decommission": r"\[Remove…\]",
    "check": r"provd cluster check",
}
"""The methods of `Owner`, each with the offers for which it stands."""
LIKELY = ("cancel", "repair", "mark_ready", "dismiss", "type_commands", "recover")

NOT_DRAWN = {
    "only reads": r"\[(More|Wrap|Time since start|Full screen|Copy|Load all|Fault report.*)\]"
    r"|\[(Download .*|Open .*|Check again|Check now|Show .*)\].*|journalctl .*|.* --dry-run"
    r"|provd (doctor|(recovery )?status|recovery check.*|operation (show|log) .*)"
    r"|pvecm status|provd host (show|unfinished|guests|files) pve3",
    "changes only what provd stores": r"\[(Edit…|Boot options…|Change product…|Back up now)\]"
    r"|provd host edit pve3 --boot-mode original",
    "needs a BMC, a tool or another machine": r"\[(Power…|Boot once…|Move to new hardware…)\]"
    r"|provd host move .*",
    "discards data": r"\[Erase disks…\]|\[Erase disks\] disks-form|provd operation disks \d+",
}


class Owner:
    def __init__(self, node):
        self.node = node
        self.world = node.world
        self.unknown_offers = set()
        self._refusal = ""
        self.notes = []
        """The commands that provd has printed at the removal. The owner types them when the node runs."""

    @property
    def has_removed_host(self):
        return not self.world.rows("SELECT id FROM hosts")

    async def choices(self):
        """Return the actions that are possible now, each with its offers."""
        choices = defaultdict(list)
        if self.has_removed_host:
            return {}
        for offer in sorted({*await offers_of(self.world), *commands_in(self._refusal)}):
            for action in (actions := _matches(ACTIONS, offer)):
                choices[action].append(offer)
            if not actions and not _matches(NOT_DRAWN, offer):
                self.unknown_offers.add(offer)
        if self.node.machine.phase is not Phase.IDLE:
            choices.pop("type_commands", None)
        return dict(choices)

    async def running_operation(self):
        [operation] = (await self.world.call("GET", "/api/operations?limit=1"))["operations"]
        return operation if operation["active"] else None

    async def _send(self, method, path, body=None):
        """Send a request that provd may refuse, and return whether it has accepted it."""
        response = await self.world.client.request(method, path, json=body)
        print(method, path, response.status_code, "" if response.is_success else response.text[:600])
        assert response.is_success or response.status_code == 409, response.text
        self._refusal = "" if response.is_success else response.text
        return response.is_success

    # --- the actions: each gets its offers, and returns whether provd has accepted it ---

    async def cancel(self, offers=()):
        operation = await self.running_operation()
        return operation is not None and await self._send("POST", f"/api/operations/{operation['id']}/cancel")

    async def repair(self, offers):
        return await self._send("POST", f"{HOST}/repair")

    async def retry(self, offers):
        return await self._send("POST", f"{HOST}/rejoin")

    async def mark_ready(self, offers):
        return await self._send("POST", f"{HOST}/ready")

    async def dismiss(self, offers):
        """A dismissal says that the step is resolved. So the owner first types the commands that it names."""
        steps = await self.node.unfinished()
        accepted = []
        for step in sorted({offer.split()[-1] for offer in offers} & steps.keys()):
            accepted.append(await self._send("DELETE", f"{HOST}/leftovers/{step}"))
            if accepted[-1]:
                self.notes += commands_in(steps[step])
        return any(accepted)

    async def type_commands(self, offers):
        """The advice for the console also says to cancel the rebuild."""
        for command in sorted(offers, key=lambda command: " start " in command):
            await self._type(command)
        await self.cancel()
        return True

    async def type_notes(self):
        while self.notes and self.node.machine.phase is Phase.IDLE:
            if "type_commands" in _matches(ACTIONS, command := self.notes.pop(0)):
                await self._type(command)

    async def _type(self, command):
        """`ID` stands for each guest of the node."""
        kind = "lxc" if command.startswith("pct") else "qemu"
        guests = self.world.cluster.read().guests
        vmids = [str(guest.vmid) for guest in guests if (guest.node, guest.type) == (NAME, kind)]
        for line in [command.replace("ID", vmid) for vmid in vmids] if " ID" in command else [command]:
            print(f"{NAME}# {line}")
            await self.node.type_at_console(line, check=False)

    async def lower_votes(self, offers):
        """The advice is only for a node that has lost its quorum."""
        if self.world.cluster.read().quorate or "pve1" not in self.world.node_states():
            return False
        await self.node.type_at_console(offers[0], root=self.world.nodes["pve1"].root)
        return True

    async def recover(self, offers):
        found = await self.world.call("POST", f"{HOST}/recovery/check", {})
        print("next step:", found["step"], found["message"])
        if found["step"] in ("rescue", "replace", "repair"):
            return await getattr(self, found["step"])(offers)
        if found["step"] == "rejoin":
            return await self.retry(offers)
        if found["step"] == "guests":
            return await self._send("POST", f"{HOST}/guests", {"guests": found["orders"]})
        if found["step"] == "return":
            return await self._send("POST", f"{HOST}/return", {"guests": found["returning"]})
        assert found["step"] in ("wait", "find_node", "blocked", "none"), found["step"]
        return False

    def _confirmations(self):
        """The owner confirms only what is true."""
        is_off = self.node.machine.phase is not Phase.IDLE
        return {"old_system_is_off": is_off, "lower_expected_votes": is_off}

    async def rescue(self, offers):
        return await self._send("POST", f"{HOST}/rescue", self._confirmations())

    async def replace(self, offers):
        request = {**self._confirmations(), "start_as_before": True, "accept_untested": ["replication"]}
        request["all_nodes_are_off"] = request["old_system_is_off"] and len(self.world.node_states()) == 1
        return await self._send("POST", f"{HOST}/replace", request)

    async def rebuild(self, offers):
        request = {"drain": True, "back_up_guests": True, "accept_untested": ["replication"]}
        return await self._send("POST", f"{HOST}/rebuild", request)

    async def rehearse(self, offers):
        return await self._send("POST", f"{HOST}/rehearse", SHUT_DOWN)

    async def reboot(self, offers):
        return await self._send("POST", f"{HOST}/restart", SHUT_DOWN)

    async def update(self, offers):
        return await self._send("POST", f"{HOST}/update", SHUT_DOWN)

    async def maintain(self, offers):
        return await self._send("POST", f"{HOST}/maintenance", {"restart_guests": True})

    async def end_maintenance(self, offers):
        return await self._send("DELETE", f"{HOST}/maintenance")

    async def apply_profile(self, offers):
        return await self._send("POST", f"{HOST}/apply-profile")

    async def protect(self, offers):
        return await self._send("PUT", f"{HOST}/protection", {"reason": "its boot has failed"})

    async def unprotect(self, offers):
        return await self._send("DELETE", f"{HOST}/protection")

    async def check(self, offers):
        return await self._send("POST", "/api/cluster")

    async def remove(self, offers):
        """Remove it from provd only, and note the commands that this prints."""
        run = partial(provd, config=self.world.lab.configuration, COLUMNS="1000")
        done = await run("host", "remove", NAME, "--cluster", "keep", "--yes")
        print(done.out, done.err)
        if self.has_removed_host:
            self.notes += commands_in(done.out + done.err)
        return self.has_removed_host

    async def decommission(self, offers):
        return await self._send("DELETE", f"{HOST}?cluster=remove")


def _matches(patterns, offer):
    return [name for name, pattern in patterns.items() if re.fullmatch(pattern, offer)]
