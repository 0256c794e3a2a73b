"""Keeps a storage that hangs from using up a round, and from leaving a stuck process on every node."""

from collections import defaultdict

import trio
from attrs import Factory, frozen

from provd.domain.errors import ClusterFailed
from provd.proxmox.read.probe import RunOn
from provd.system.ssh.ssh_client import Completed

SLOW_SECONDS = 5.0
MOST_WAITS = 3
COMMAND_SECONDS = 80.0
"""A round has a limit of its own, so no command may take all of `deadlines.read`."""


@frozen(eq=False)
class StorageTimeouts:
    """Runs the commands of one forecast, and stops sending those that keep hanging.

    No further node gets a command that has failed slowly on several, and worked on none.
    """

    run_on: RunOn
    _hung: defaultdict[str, set[str]] = Factory(lambda: defaultdict(set))
    _worked: set[str] = Factory(set)

    async def run(self, node: str, command: str) -> Completed:
        """Run a command on a node, unless it has been slow on `MOST_WAITS` nodes and has never worked.

        Raises `SshFailed` and `ClusterFailed`.
        """
        if len(hung := self._hung[command]) >= MOST_WAITS and command not in self._worked:
            raise ClusterFailed(f"it was not asked, because {len(hung)} other nodes did not answer in time")
        began = trio.current_time()
        try:
            with trio.fail_after(COMMAND_SECONDS):
                done = await self.run_on(node, command)
            if done.exit_status == 0:
                self._worked.add(command)
            return done
        except trio.TooSlowError as exc:
            raise ClusterFailed("no response in time") from exc
        finally:
            if trio.current_time() - began >= SLOW_SECONDS:
                hung.add(node)
