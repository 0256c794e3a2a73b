"""The power driver that runs commands which the operator has configured."""

from attrs import frozen

from provd.baremetal.power import programs
from provd.baremetal.power.steps import StepDriver
from provd.domain.baremetal.power import Commands, PowerFailed, PowerState


@frozen(kw_only=True)
class CommandDriver(StepDriver):
    settings: Commands

    async def state(self) -> PowerState:
        """Run the configured `state` command and return the state that it prints. Unknown without one.

        Raises `PowerFailed` for any other output.
        """
        if self.settings.state is None:
            return PowerState.UNKNOWN
        printed = await self.run(self.settings.state)
        try:
            return PowerState(printed)
        except ValueError as exc:
            raise PowerFailed(f"{self.settings.name} printed {printed[:80]!r}, not on or off") from exc

    async def run(self, step: tuple[str, ...]) -> str:
        """Run a configured command, and return its output stripped and in lower case.

        Raises `PowerFailed`.
        """
        done = await programs.run(step)
        if done.returncode:
            raise programs.failure(" ".join(step), done, None)
        return done.stdout.decode(errors="replace").strip().lower()
