"""An owner who only uses the command line, takes each offer once, and never uses --force."""

import json
import re
import shlex
from collections.abc import Collection

import httpx
import trio
from attrs import Factory, define, evolve

from deploy.lab.machine.hardware import Nic
from deploy.lab.machine.machine import Machine, Phase
from scenarios.cases.case_file import Step
from scenarios.homelabs.builder import Site
from scenarios.homelabs.owner import Owner
from support.daemon.command import Answer, at_terminal, provd
from support.daemon.world import Json

_CONSENT = (
    r"--(?:old-system-is-off|all-nodes-are-off|lower-expected-votes|accept-missing|accept-untested [\w-]+)"
)
_GO = "--yes --wait"


@define(eq=False)
class Terminal:
    site: Site
    outputs: list[str] = Factory(list)
    """Of the commands of the recovery."""
    _taken: set[str] = Factory(set)
    _new_machine: Machine | None = None
    _boots: int = 0

    @property
    def host(self) -> str:
        return self.site.home.victim

    async def run(self, line: str) -> tuple[int, str]:
        """Run `provd LINE`, and return its exit status and its output as one line."""
        ended = await provd(*shlex.split(line), config=self.site.world.lab.configuration, COLUMNS="120")
        print(f"$ provd {line}\n{ended.out}{ended.err}(status {ended.status})")
        return ended.status, " ".join(f"{ended.out} {ended.err}".split())

    async def converse(self, line: str, *answers: Answer) -> tuple[int, str]:
        """Run `provd LINE` at a terminal with these answers, and return its status and the dialogue."""
        ended = await at_terminal(
            *shlex.split(line), answers=answers, config=self.site.world.lab.configuration
        )
        print(f"$ provd {line}\n{ended.out}(status {ended.status})")
        return ended.status, " ".join(ended.out.split())

    async def read(self, line: str) -> Json:
        ended = await provd(*line.split(), "-o", "json", config=self.site.world.lab.configuration)
        return json.loads(ended.out)

    async def insist(self, line: str) -> tuple[int, str]:
        """Repeat a command with each consent that its refusal names."""
        status, output = await self.run(line)
        self.outputs.append(output)
        asked = [flag for flag in dict.fromkeys(re.findall(_CONSENT, output)) if flag not in line]
        if status and asked and "--dry-run" not in line:
            return await self.insist(" ".join([line, *asked]))
        return status, output

    async def connect(self) -> None:
        world = self.site.world
        (first, *_) = self.site.home.nodes
        (password := world.lab.directory / "password").write_text(world.password)
        login = f"--fingerprint {world.cluster.fingerprint(first)} --password-file {password}"
        status, output = await self.run(f"cluster connect {self.site.machines[first].ip} {login}")
        assert status == 0, output
        await self.back_up_configurations()

    async def back_up_configurations(self) -> None:
        for node in self.site.home.nodes:
            await self.run(f"host saved-settings {node} --take")

    async def take_step(self, step: Step, cards: Collection[dict]) -> tuple[int, str]:
        async with trio.open_nursery() as nursery:
            if step.boot:
                nursery.start_soon(self.boot_when_asked, self.prepare_new_machine(cards))
            result = await self.run(step.provd)
            nursery.cancel_scope.cancel()
        return result

    async def rescue(self) -> None:
        await self.insist(f"host rescue {self.host} {_GO}")

    async def replace(self, lost: Collection[int], *, takes_all_offers: bool) -> None:
        _, plan = await self.insist(f"host replace {self.host} --dry-run")
        promised = set(map(int, re.findall(r"--restore-guest (\d+) restores it", plan)))
        assert promised.isdisjoint(lost), "the plan promises a guest that the forecast has called lost"
        named = set(map(int, re.findall(r"--restore-guest (\d+)", plan)))
        options = [f"--restore-guest {vmid}" for vmid in sorted(named if takes_all_offers else promised)]
        options += ["--start-restored"] if options else []
        self.site.world.nursery.start_soon(self.boot_when_asked, self.site.machines[self.host])
        status, output = await self.insist(f"host replace {self.host} {' '.join(options)} {_GO}")
        assert status == (6 if "has left steps unfinished" in output else 0), output

    async def tend_guests(self, ran: Collection[int]) -> None:
        """Take the offers of `host guests`, and type the commands that it prints. Each has to work."""
        while True:
            _, output = await self.insist(f"host guests {self.host}")
            offers = re.findall(r"provd (host guests \S+ (--[\w-]+) (\d+))", output)
            wanted = [line for line, flag, vmid in offers if flag != "--start" or int(vmid) in ran]
            commands = re.findall(r"`((?:qm|pct|mkdir) [^`]+)`", output)
            if not (new := [line for line in (*wanted, *commands) if line not in self._taken]):
                return
            self._taken.add(line := new[0])
            if line in wanted:
                status, output = await self.insist(f"{line} {_GO}")
                assert status == 0, output
            else:
                root = self.site.machines[self.host].root
                await Owner(self.site).type_at(self.host, re.sub(r" (?='?/)", f" {root}", line))

    async def bring_guests_home(self) -> None:
        await self.insist(f"host return {self.host} {_GO}")

    async def unfinished_after_repair(self) -> list[str]:
        if (await self.read(f"host unfinished {self.host}"))["leftovers"]:
            await self.insist(f"host repair {self.host} --wait")
        return [step["message"] for step in (await self.read(f"host unfinished {self.host}"))["leftovers"]]

    def prepare_new_machine(self, cards: Collection[dict]) -> Machine:
        peer = next(iter(self.site.machines.values()))
        machine = self._new_machine = self._new_machine or self.site.world.machine(30, release=peer.release)
        self._boots += 1
        nics = tuple(
            Nic(**{"mac": f"0e:00:00:00:{slot:02x}:{self._boots:02x}"} | card)
            for slot, card in enumerate(cards)
        )
        machine.hardware = evolve(machine.hardware, nics=nics or machine.hardware.nics)
        machine.packages = peer.packages
        return machine

    async def boot_when_asked(self, machine: Machine) -> None:
        world = self.site.world

        async def is_awaited() -> bool:
            try:
                hosts = (await world.call("GET", "/api/hosts"))["hosts"]
            except httpx.TransportError:
                if world.proxy.open.is_set():
                    raise
                return False  # The test restarts the daemon.
            host = next((host for host in hosts if host["mac"] == machine.mac), {"state": ""})
            # An inspection leaves the state as it is.
            return host["state"] == "pxe_ready" or (
                host["state"] == "registered" and bool(host["operation_id"])
            )

        await world.watch(is_awaited, bool, pause=1)
        if machine.phase is Phase.OFF:
            world.power_on(machine)
