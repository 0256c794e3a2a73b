"""Shows the steps of the trial in the terminal, and each of their states with its duration."""

import re
from contextlib import suppress

import trio
from attrs import define, field

REMINDER_SECONDS = 60.0


@define(eq=False)
class Timeline:
    lines: list[str] = field(factory=list)
    """All that was printed."""
    step: str = "start the lab"
    state: str = ""
    _since: float = 0.0
    _news: str = ""

    def say(self, text: str = "") -> None:
        # Messages can quote a machine, which must not control the terminal.
        text = re.sub(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]", "", text)
        self.lines.append(text)
        with suppress(OSError):  # The terminal was closed, and the lab still has to be removed.
            print(text, flush=True)

    def begin(self, step: str) -> None:
        self.leave()
        self.step = step
        self.say(f"\n{step[0].upper()}{step[1:]}")

    def enter(self, state: str) -> None:
        self.leave()
        self.state = state
        self._since = trio.current_time()
        self._news = ""

    def leave(self, result: str = "") -> None:
        """End the current state, and print its duration."""
        if self.state:
            self._print_state(result)
        self.state = ""

    def note(self, news: str) -> None:
        """Set what the next reminder shows."""
        self._news = news

    async def remind(self) -> None:
        """Print the current state regularly, until cancelled."""
        while True:
            await trio.sleep(REMINDER_SECONDS)
            if self.state and trio.current_time() - self._since >= REMINDER_SECONDS:
                self._print_state(f"so far. {self._news[:160]}")

    def _print_state(self, text: str) -> None:
        self.say(f"  {self.state:<12} {duration(trio.current_time() - self._since):>7}  {text}".rstrip())


def duration(seconds: float) -> str:
    """Return a duration like 3:07 or 1:02:00."""
    minutes, rest = divmod(round(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{rest:02}" if hours else f"{minutes}:{rest:02}"
