"""Measures provd's own time for a rescue: `python tests/benchmarks/rescue.py [GUESTS...]`, default 5 and 50.

A simulated node dies, and its containers are restored on two others. Those restores copy no data. The times
still include the programs of the simulated nodes, which run on the same machine. The processor time is that
of the daemon alone, and the number of its SSH commands does not depend on the machine.
"""

import argparse
import time
from datetime import datetime
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import trio

from scenarios.recovery.dead_nodes import container, died_with, rescue, share


def instrument(log, **_):
    """Runs in the process of the daemon. `log` gets its processor time at each SSH command."""
    from provd.system.ssh.paramiko_session import ParamikoSession

    async def run(*arguments, real=ParamikoSession.run, **more):
        with log.open("a") as file:
            print(time.process_time(), file=file)
        return await real(*arguments, **more)

    ParamikoSession.run = run


async def measure(directory, count):
    log = directory / "commands"
    vmids = range(100, 100 + count)
    with patch("support.daemon.world._before", partial(instrument, log)):
        async with died_with(directory, list(map(container, vmids)), share("nas", vmids)) as (world, _):
            log.write_text("")
            asked = time.time()
            operation = await rescue(world, {})
            planned = time.time()
            while not (ended := await world.operation(operation))["outcome"]:
                await trio.sleep(1)
            assert ended["outcome"] == "done", ended["cause"]
            query = "SELECT min(at) FROM activity WHERE event = 'guest.restored' UNION ALL "
            rows = world.rows(f"{query} SELECT max(at) FROM activity WHERE event = 'guest.started'")
            first, last = (datetime.fromisoformat(at).timestamp() for [at] in rows)
            used = [float(line) for line in log.read_text().splitlines()]
    print(
        f"{count} guests: plan {planned - asked:.1f} s, first restore after {first - asked:.1f} s; per guest "
        f"{(last - asked) / count:.2f} s, {(used[-1] - used[0]) / count:.2f} s of provd's processor time, "
        f"{len(used) / count:.1f} SSH commands"
    )
    return (used[-1] - used[0]) / count


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("guests", type=int, nargs="*", default=[5, 50])
    costs = []
    for count in parser.parse_args().guests:
        with TemporaryDirectory() as directory:
            costs.append(trio.run(measure, Path(directory), count))
    print(f"processor time per guest, last run against first: {costs[-1] / costs[0]:.2f}")


if __name__ == "__main__":
    main()
