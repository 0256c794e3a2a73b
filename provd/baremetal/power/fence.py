"""Fence agents (FenceAgentAPI.md in ClusterLabs/fence-agents), for power strips, BMCs and hypervisors.

Options and password go to the agent's standard input, where other users cannot see them.
"""

from attrs import frozen

from provd.baremetal.power import programs
from provd.baremetal.power.steps import power_cycle
from provd.domain.baremetal.power import Fence, NotSupported, PowerState, ReplyLost
from provd.domain.text.secrets import Secret

STATES = {0: PowerState.ON, 2: PowerState.OFF}
"""The power states by the exit status of the action `status`."""


@frozen(kw_only=True)
class FenceDriver:
    settings: Fence
    password: Secret

    async def state(self) -> PowerState:
        return STATES[await self._run("status")]

    async def on(self) -> None:
        await self._run("on")

    async def off(self) -> None:
        await self._run("off")

    async def reset(self) -> None:
        """Switch the machine off, pause, and switch it on. With `method=cycle`, run the agent's `reboot`.

        An agent's `reboot` has no pause, and succeeds even if the power stays off.
        """
        if "method=cycle" in self.settings.options:  # The operator has chosen the device's own reset.
            await self._run("reboot")
        else:
            await power_cycle(self, self.settings)

    async def boot_from_network_once(self) -> None:
        """Raise `NotSupported`: a fence agent cannot select the boot device."""
        raise NotSupported(f"{self.settings.agent} cannot choose what a machine boots")

    async def _run(self, action: str) -> int:
        """Run the fence agent with `action`, and return its exit status. Raises `PowerFailed` if it fails."""
        fence = self.settings
        given = {
            "action": action,
            "ip": fence.address,
            "username": fence.username,
            "password": self.password.reveal(),
            "plug": fence.plug,
        }
        lines = [*(f"{name}={value}" for name, value in given.items() if value), *fence.options]
        done = await programs.run([fence.agent], stdin="\n".join([*lines, ""]))
        if done.returncode not in (STATES if action == "status" else (0,)):
            failure = programs.failure(f"{fence.name}: {action}", done, self.password)
            raise ReplyLost(str(failure)) if action == "off" else failure  # It may have cut the power.
        return done.returncode
