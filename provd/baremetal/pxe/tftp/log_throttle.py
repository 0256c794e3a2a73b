"""Limits the number of log lines that clients can cause."""

import logging

import trio

# At most this many lines per period, in seconds.
LINES = 200
LINES_PERIOD = 10.0


class LogThrottle:
    def __init__(self, log: logging.Logger) -> None:
        self._log = log
        self._until = 0.0
        self._said = 0

    def log(self, level: int, message: str, *args: object) -> None:
        """Log a message, unless the limit of lines for this period is reached.

        The first call of the next period logs how many lines were suppressed.
        """
        if not self._log.isEnabledFor(level):
            return
        now = trio.current_time()
        if now >= self._until:
            if self._said > LINES:
                self._log.info("suppressed %d log lines about TFTP", self._said - LINES)
            self._until = now + LINES_PERIOD
            self._said = 0
        self._said += 1
        if self._said <= LINES:
            self._log.log(level, message, *args)
