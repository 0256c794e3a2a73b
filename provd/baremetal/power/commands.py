"""Programs of the operator."""

from attrs import frozen

from provd.baremetal.power import programs
from provd.baremetal.power.steps import StepDriver
from provd.domain.baremetal.power import Commands, PowerFailed, PowerState


@frozen(kw_only=True)
class CommandDriver(StepDriver):
    settings: Commands

    async def state(self) -> PowerState:
        if self.settings.state is None:
            return PowerState.UNKNOWN
        printed = await self.run(self.settings.state)
        try:
            return PowerState(printed)
        except ValueError as exc:
            raise PowerFailed(f"{self.settings.name} printed {printed[:80]!r}, not on or off") from exc

    async def run(self, step: tuple[str, ...]) -> str:
        """Returns what it printed."""
        done = await programs.run(step)
        if done.returncode:
            raise programs.failure(" ".join(step), done, None)
        return done.stdout.decode(errors="replace").strip().lower()
