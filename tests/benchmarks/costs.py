"""Counts logins, requests, programs and starts of Perl: `python tests/benchmarks/costs.py [WORK ...]`.

The works are update, rebuild, rescue and forecast, in a simulated cluster of three. The counts depend on
`PROVD_SEED`, but not on the speed of the machine.
"""

import argparse
import os
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from scenarios.cluster.costs import WORKS, measure
from support.simulator.simulation import SEED, Simulation


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("works", nargs="*", default=list(WORKS))
    for work in parser.parse_args().works:
        with TemporaryDirectory() as directory, open(os.devnull, "w") as quiet, redirect_stdout(quiet):
            costs = Simulation(SEED).run(partial(measure, work, Path(directory)))
        print(
            f"{work}: {costs.logins} logins, {costs.requests} requests, {costs.programs} programs, "
            f"{costs.in_series} starts of Perl in series",
            flush=True,
        )


if __name__ == "__main__":
    main()
