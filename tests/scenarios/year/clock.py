"""The simulator's time as dates, and its long steps."""

from datetime import UTC, datetime, timedelta

HOUR = timedelta(hours=1)
DAY = timedelta(days=1)


class Clock:
    def __init__(self, simulation):
        self.skip = simulation.skip
        self._simulation = simulation

    @property
    def now(self):
        """The true time, which the cluster has."""
        return datetime.fromtimestamp(self._simulation.time(), UTC)

    def set_error(self, error):
        """Let the clock of provd's machine be that far ahead."""
        self._simulation.provd_clock.ahead = error.total_seconds()

    async def until(self, is_done):
        """Let up to an hour pass, in small steps."""
        deadline = self.now + HOUR
        await self.skip(0)
        while not is_done():
            assert self.now < deadline, "it has not ended within an hour"
            await self.skip(5)
