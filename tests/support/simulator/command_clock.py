"""Lets a `provd` command, which is a process of its own, follow the simulated clock."""

import subprocess
from pathlib import Path

from provd.system import clock


class CommandClock(clock.WallClock):
    """`environment` is that of the simulation."""

    def __init__(self, environment):
        self._environment = environment

    def time(self):
        return float(Path(self._environment["PROVD_UPTIME"]).read_text().split()[0])

    def boot_seconds(self):
        return self.time()

    def sleep(self, seconds):
        subprocess.run(["sleep", str(seconds)], env=self._environment, check=True)
