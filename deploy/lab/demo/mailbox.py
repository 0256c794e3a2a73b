"""Two files connect the bar in provd's process with the tour in the simulator's."""

import json
from contextlib import suppress
from pathlib import Path

from attrs import asdict, frozen

from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.demo.steps import Step

STARTING = Step("They are starting.")


@frozen
class Mailbox:
    directory: Path

    def step(self) -> Step:
        with suppress(FileNotFoundError):
            return Step(**json.loads((self.directory / "tour-step").read_text()))
        return STARTING

    def show(self, step: Step) -> None:
        if step != self.step():
            replace_file(self.directory / "tour-step", json.dumps(asdict(step)).encode())

    def wish(self) -> str:
        """Return the visitor's pending request, or an empty string if there is none."""
        with suppress(FileNotFoundError):
            return (self.directory / "tour-wish").read_text()
        return ""

    def ask(self, wish: str) -> None:
        """Does nothing unless the step offers it, because a second window may show an old button."""
        if self.step().offers(wish):
            replace_file(self.directory / "tour-wish", wish.encode())

    def close_wish(self) -> None:
        (self.directory / "tour-wish").unlink(missing_ok=True)
