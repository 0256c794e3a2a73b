"""The owner of a homelab, who does only what provd offers."""

import json
import re
import subprocess
from collections.abc import Iterable

import trio
from attrs import Factory, define

from deploy.lab.machine.installed_system import InstalledSystem
from deploy.lab.machine.machine import Phase
from scenarios.homelabs.builder import Site, write_network
from scenarios.self_backup.provd_backups import lose_provd
from support.daemon.command import provd
from support.daemon.world import Json, World

ATTEMPTS = 4
_COMMAND = re.compile(r"`((?:pvecm|pvesr(?= disable)|corosync-\w+|pct|qm|ha-manager|systemctl) [^`]+)`")


class DeadEnd(Exception):
    """provd offers nothing that leads on."""


@define(eq=False)
class Owner:
    site: Site
    path: str = ""
    """Of the victim in the API."""
    failures: list[str] = Factory(list)
    """Operations that provd has offered, and then not completed."""

    @property
    def world(self) -> World:
        return self.site.world

    @property
    def survivors(self) -> list[str]:
        return [node for node in self.site.home.nodes if node != self.site.home.victim]

    async def post(self, path: str, **body: object) -> Json:
        response = await self.world.client.post(path, json=body or None)
        print("POST", path, json.dumps(body), "->", response.text.strip())
        if response.is_error:
            raise DeadEnd(f"{path}: {response.json()['detail']}")
        return response.json()

    async def type_at(self, node: str, line: str) -> str:
        machine = self.site.machines[node]
        system = InstalledSystem(root=machine.root, ip=machine.ip, ssh_port=0, say=print)
        with self.world.judge.while_owner_types():
            done = await trio.run_process(
                ["sh", "-c", line.replace(" /etc/pve/", f" {machine.root}/etc/pve/")],
                env=system.environment,
                capture_stdout=True,
                stderr=subprocess.STDOUT,
                check=False,
            )
        print(f"{node}# {line}\n{done.stdout.decode()}")
        if done.returncode:
            raise DeadEnd(f"`{line}` fails: {done.stdout.decode()}")
        return done.stdout.decode()

    # --- while all is well ---

    async def connect(self) -> None:
        login = {"address": self.site.machines["pve1"].ip, "password": self.world.password}
        login |= {"create_cluster": "home"} if self.site.home.is_cluster_of_one else {}
        await self.post(
            "/api/cluster/connection", fingerprint=self.world.cluster.fingerprint("pve1"), **login
        )
        hosts = (await self.world.call("GET", "/api/hosts"))["hosts"]
        [self.path] = (
            f"/api/hosts/{host['id']}" for host in hosts if host["hostname"] == self.site.home.victim
        )

    async def forecast(self) -> Json:
        """After the work of a day, which includes saving the settings."""
        await self.post(f"{self.path}/snapshots")
        return await self.post("/api/recovery/check", host=self.site.home.victim)

    async def keep_copy_of_provd(self) -> None:
        key = (await self.world.call("POST", "/api/recovery/key"))["file"]
        await self.world.call("PUT", "/api/recovery", {"recovery_key": key})
        (self.world.lab.directory / "key").write_text(key)
        if not self.survivors:
            await self._command("recovery", "download", self.world.lab.directory / "copy")

    # --- after the death ---

    async def get_provd_back(self) -> None:
        directory = self.world.lab.directory
        await lose_provd(self.world)
        source: list[object] = ["--file", directory / "copy"]
        for node in self.survivors[:1]:
            (directory / "password").write_text(self.world.password)
            source = [self.site.machines[node].ip, "--fingerprint", self.world.cluster.fingerprint(node)]
            source += ["--password-file", directory / "password"]
        await self._command("recovery", "restore", "--key-file", directory / "key", *source)

    async def rescue(self, vmids: set[int]) -> None:
        home = self.site.home
        others = [
            guest.vmid for guest in home.guests if guest.node == home.victim and guest.vmid not in vmids
        ]
        plan, wishes = await self._plan("rescue", {"old_system_is_off": True, "leave_out": others})
        if undecided := [guest for guest in plan["guests"] if guest["is_undecided"]]:
            choices = [await self._choose_source(guest, wishes) for guest in undecided]
            plan, wishes = await self._plan("rescue", wishes | {"guests": choices})
        if plan["confirmation"]["guests"] or plan["needs_lower_votes"]:
            await self._carry_out("rescue", **plan["confirmation"])
        problems = re.split(r"(?:CT|VM) \d+(?: \(\S+\))?: ", "".join(self.failures[-1:]))[1:]
        if problems and all("now offers" in problem for problem in problems):
            # A backup that the first plan could not open has lacked a volume, or was too old.
            self.failures.pop()
            await self._carry_out("rescue", **(await self._plan("rescue", wishes))[0]["confirmation"])
        if home.loses("voter") and self._is_up("voter"):
            notes = (check["message"] for check in plan["checks"])
            await self._obey(note.partition("When the server of the QDevice runs again")[2] for note in notes)

    async def replace(self, **options) -> None:
        home = self.site.home
        world = self.world
        machine = self.site.machines[self.site.home.victim]
        wishes: Json = {"old_system_is_off" if self.survivors else "all_nodes_are_off": True}
        if home.prefers_stick or not self._is_up("router"):
            wishes["onto"] = await self._install_from_stick()
        elif home.failure == "machine":
            wishes |= {"mac": machine.mac, "serial": machine.serial}
        plan, wishes = await self._plan("replace", wishes)
        wishes["restore_guests"] = [guest["vmid"] for guest in plan["guests"] if guest["restorable"]]
        operation = await self.post(f"{self.path}/replace", **wishes, **options)
        if machine.phase is Phase.OFF:
            host = await world.when(
                lambda: world.call("GET", self.path),
                lambda now: now["state"] == "pxe_ready" or now["operation_id"] is None,
                pause=0.4,
            )
            if host["operation_id"] is not None:
                world.power_on(machine)
        if failure := await self._failure_of(operation):
            raise DeadEnd(failure)

    async def tend_guests(self) -> None:
        """Takes each offer once, and accepts what a copy lacks."""
        ran = {guest.vmid for guest in self.site.home.guests if guest.runs}
        taken = set()
        while True:
            orders = []
            tasks = (await self.post(f"{self.path}/guests/check"))["guests"]
            for task in tasks:
                vmid = task["vmid"]
                wanted = ("start", "restore", "replica") if vmid in ran else ("restore",)
                action = next((action for action in wanted if action in task["actions"]), "")
                if action and (vmid, action) not in taken:
                    taken.add((vmid, action))
                    lacks = {"start": "came_without", "restore": "backup_lacks", "replica": "replica_lacks"}
                    orders.append({"vmid": vmid, "action": action, "without": task[lacks[action]]})
            if orders:
                await self._carry_out("guests", guests=orders)
                continue
            stuck = {(task["vmid"], task["node"]): task["message"] for task in tasks if not task["actions"]}
            fresh = [key for key in stuck if key not in taken and _COMMAND.search(stuck[key])]
            taken.update(fresh)
            if not await self._obey(stuck[key] for key in fresh):
                return

    async def bring_guests_home(self) -> None:
        for _ in range(ATTEMPTS):
            planned_failbacks = (await self.post(f"{self.path}/return?dry_run=true"))["guests"]
            refusals = [failback["message"] for failback in planned_failbacks if not failback["can_return"]]
            if not await self._obey(refusals):
                break
        self.failures += [f"no return: {refusal}" for refusal in refusals]
        if ready := [failback["vmid"] for failback in planned_failbacks if failback["can_return"]]:
            await self._carry_out("return", guests=ready)

    async def _choose_source(self, guest: Json, wishes: Json) -> Json:
        """Takes the replica if it has all disks, and otherwise the first backup."""
        if guest["has_replica"]:
            choice = {"vmid": guest["vmid"], "from_replica": True}
            plan = await self.post(f"{self.path}/rescue?dry_run=true", **wishes, guests=[choice])
            [losses] = (row["losses"] for row in plan["guests"] if row["vmid"] == guest["vmid"])
            if not any("not in its replica" in loss["reason"] for loss in losses):
                return choice
        return {"vmid": guest["vmid"], "backup": guest["backups"][0]["volume"]}

    def _is_up(self, server: str) -> bool:
        return all(
            guest.status == "running" for guest in self.world.cluster.read().guests if guest.name == server
        )

    async def _install_from_stick(self) -> Json:
        home = self.site.home
        machine = self.site.machines[self.site.home.victim]
        login = {"address": machine.ip, "password": "typed-in-the-installer"}
        await machine.install_by_hand(home.victim, login["password"], ssh_port=machine.stock_ssh_port)
        if home.vlan:  # This stands for the commands on the installer sheet.
            write_network(machine, machine.ip, home.vlan)
        await self.site.switch_on(machine)
        return await self.world.with_fingerprint(login)

    async def _plan(self, action: str, wishes: Json) -> tuple[Json, Json]:
        """Gives each consent that the plan asks for, and never forces. Returns it with its request."""
        for _ in range(ATTEMPTS):
            plan = await self.post(f"{self.path}/{action}?dry_run=true", **wishes)
            asked = {
                "lower_expected_votes": plan["needs_lower_votes"],
                "accept_untested": plan.get("untested"),
                "cards": {card["name"]: card["mac"] for card in plan.get("cards", ()) if card["mac"]},
            }
            new = {key: value for key, value in asked.items() if value and key not in wishes}
            wishes = wishes | new
            if not (
                blockers := [check for check in plan["checks"] if check["result"] in ("blocked", "unknown")]
            ):
                return plan, wishes
            if not new and not await self._obey(blocker["advice"] or "" for blocker in blockers):
                break
        raise DeadEnd(
            f"{action}: " + " ".join(f"{blocker['message']} {blocker['advice']}" for blocker in blockers)
        )

    async def _obey(self, refusals: Iterable[str]) -> bool:
        """Runs their commands. Returns whether there was any."""
        found = [command for refusal in refusals for command in _COMMAND.finditer(refusal)]
        for command in found:
            named = re.match(r" on (pve\d)", command.string[command.end() :])
            is_for_all = command.string[command.end() :].startswith(" on each")
            for node in [named[1]] if named else self.survivors if is_for_all else self.survivors[:1]:
                await self.type_at(node, command[1])
        return bool(found)

    async def _carry_out(self, action: str, **body: object) -> None:
        if failure := await self._failure_of(await self.post(f"{self.path}/{action}", **body)):
            self.failures.append(failure)

    async def _failure_of(self, operation: Json) -> str:
        over = await self.world.until_over(operation)
        print(*await self.world.messages(over), sep="\n")
        return "" if over["outcome"] == "done" else f"the {over['kind']} fails: {over['cause']}"

    async def _command(self, *words: object) -> None:
        done = await provd(*map(str, words), config=self.world.lab.configuration)
        print("provd", *words, "->", done)
        if done.status:
            raise DeadEnd(done.err)
