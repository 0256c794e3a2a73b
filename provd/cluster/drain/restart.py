"""Shuts the guests of a node down, reboots it, and starts them again. All functions can be repeated."""

import re
from collections.abc import Collection, Mapping, Sequence
from importlib.resources import files

from attrs import frozen

from provd.domain.cluster.quorum import NO_VOTES, RequiredVotes
from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.host_os.apt.commands import HEAD, restart_command
from provd.host_os.apt.replies import named_facts
from provd.host_os.scripts import Run
from provd.operations.context import Context
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell

_SCRIPT = f'{HEAD}{FUNCTIONS}{files(__package__).joinpath("restart.sh").read_text()}main "$@"\n'


@frozen(kw_only=True)
class RebootProgress:
    """The state of a reboot, as the node reports it."""

    boot_id: str
    has_begun: bool
    is_busy: bool
    """Whether its guests are shutting down, or start again after a refusal."""
    refusal: str
    """Why it has not rebooted, as a clause. Empty if it has, or still will."""
    starts_guests: bool
    """Whether it is still booting, and so starting its guests."""
    started: frozenset[int]
    """The guests that ran right after it had started them by itself."""


@frozen
class Restart:
    """Controls one reboot of a node through restart.sh. All methods raise `ClusterFailed`."""

    run: Run
    name: str
    node: str

    async def running_guests(self) -> frozenset[int]:
        """Return the IDs of the guests that run on the node, as the node itself lists them."""
        return _vmids((await self._call("guests"))["guests"])

    async def begin(
        self,
        boot_id: str,
        guests: Collection[int],
        seconds: float,
        votes: RequiredVotes = NO_VOTES,
        last_command: str = "",
    ) -> None:
        """Start a detached job on the node that shuts `guests` down and then reboots it.

        It does nothing if `boot_id` is not the current boot. Each guest may take `seconds`, and is never
        stopped hard. If any guest still runs then, or the other nodes lack `votes`, the node starts them
        again and stays on. `last_command` runs right before the reboot.
        """
        reboot = restart_command(boot_id)
        if last_command:
            reboot = f"({last_command}) >/dev/null 2>&1; {reboot}"
        job = (self.node, _listed(guests), str(round(seconds)), reboot)
        await self._call("begin", boot_id, *job, str(votes.count), _listed(votes.absent), str(votes.qdevice))

    async def progress(self) -> RebootProgress:
        """Ask the node for its boot ID, and for how far the reboot and the start of its guests have got."""
        found = await self._call("state")
        if not any(found["boot"]):  # It would count as another boot.
            raise ClusterFailed(f"{self.node} did not report the ID of its boot")
        return RebootProgress(
            boot_id="".join(found["boot"]),
            has_begun=bool(found["begun"]),
            is_busy=bool(found["busy"]),
            refusal=one_line(": ".join(reversed(found["refusal"]))),
            starts_guests=bool(found["starting"]),
            started=_vmids(found["started"]),
        )

    async def withdraw(self, boot_id: str) -> bool:
        """Cancel the pending reboot. Returns False if it is too late for that."""
        return bool((await self._call("withdraw", boot_id))["withdrawn"])

    async def start_guests(self, guests: Collection[int]) -> Mapping[int, str]:
        """Start these guests in their configured order, and return Proxmox VE's errors by guest ID."""
        output = "\n".join((await self._call("start", self.node, _listed(guests)))["said"])
        return {int(vmid): one_line(why) for vmid, why in re.findall(r" ([0-9]{1,9}) failed: (.*)", output)}

    async def _call(self, verb: str, *words: str) -> Mapping[str, Sequence[str]]:
        """Run a command of restart.sh on the node, and return its output lines grouped by key."""
        return named_facts(await self.run(shell(_SCRIPT, verb, self.name, *words)))


def _listed(guests: Collection[int]) -> str:
    return ",".join(map(str, sorted(guests)))


def _vmids(lines: Sequence[str]) -> frozenset[int]:
    return frozenset(map(int, re.findall(r"[0-9]{1,9}", ",".join(lines))))


def restart_of(context: Context) -> Restart:
    """Return the `Restart` with which this operation reboots its node. It starts nothing yet."""
    return Restart(context.ask, context.run_name, context.node)
