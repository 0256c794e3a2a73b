"""Shows the steps of the trial in the terminal, and each of their states with its duration."""

import re
from contextlib import suppress

import trio
from attrs import define, field

REMINDER_SECONDS = 60.0
TITLES = {
    "import": "provd imports the ISO",
    "download": "provd downloads the ISO",
    "checks": "provd checks the request",
    "inspection": "provd inspects the machine",
    "preparation": "provd saves the old system",
    "rehearsal": "the node rehearses its rebuild",
    "pxe_ready": "the machine starts its PXE boot",
    "pxe_booted": "the installer starts",
    "installing": "the installer writes the disk",
    "installed": "the new system boots",
    "first_boot": "provd sets up the new system",
    "joining": "the node enters its cluster",
    "ready": "provd finishes",
    "judge": "the judge tests the cluster",
    "reboot": "the node reboots",
    "boot": "the nodes boot",
}
"""What the trial waits for in its own states, and in those of provd's host."""


@define(eq=False)
class Timeline:
    lines: list[str] = field(factory=list)
    """All that was printed."""
    step: str = "start the lab"
    state: str = ""
    _since: float = 0.0
    _news: str = ""
    _quoted_at: float | None = None
    """When provd has logged `_news`. None: it is the trial's own."""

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
        self.note("")

    def leave(self, result: str = "") -> None:
        """End the current state, and print its duration."""
        if self.state:
            self._print_state(result)
        self.state = ""

    def note(self, news: str) -> None:
        """Set what the trial is doing, for the next reminder."""
        self._news = news
        self._quoted_at = None

    def quote(self, message: str) -> None:
        """Set provd's last message. The next reminder shows its age, because provd may have gone on."""
        self._news = message
        self._quoted_at = trio.current_time()

    async def remind(self) -> None:
        """Print the current state regularly, until cancelled."""
        while True:
            await trio.sleep(REMINDER_SECONDS)
            if self.state and trio.current_time() - self._since >= REMINDER_SECONDS:
                self._print_state(f"so far{self._reminder()}")

    def _reminder(self) -> str:
        news = self._news[:160]
        if self._quoted_at is not None:
            return f". provd's last message, {duration(trio.current_time() - self._quoted_at)} ago: {news}"
        return news and f". {news}"

    def _print_state(self, text: str) -> None:
        title = TITLES.get(self.state, self.state)
        self.say(f"  {title:<32} {duration(trio.current_time() - self._since):>7}  {text}".rstrip())


def duration(seconds: float) -> str:
    """Return a duration like 3:07 or 1:02:00."""
    minutes, rest = divmod(round(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{rest:02}" if hours else f"{minutes}:{rest:02}"
