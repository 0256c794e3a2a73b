"""Time of a first look at real nodes, against what one `pvesh` for each of its API paths would cost.

    first_look.py root@NODE

It counts the API paths that a first look reads directly, and times `pvesh get /version` on that node.
The paths that its scripts read are not counted, so the estimate for `pvesh` is too low.
"""

import logging
import sys
import time

import trio

from provd.first_look.login import open_login
from provd.first_look.look import take_first_look


async def main(destination):
    async with open_login(destination, lambda _: None) as login:
        began = time.monotonic()
        for _ in range(3):
            assert (await login.run(login.node, "", "pvesh get /version")).exit_status == 0
        one_pvesh = (time.monotonic() - began) / 3
    shown = []
    began = time.monotonic()
    processor = time.process_time()
    look = await take_first_look(destination, None, progress=lambda _: None, show=shown.append)
    seconds = time.monotonic() - began
    processor = time.process_time() - processor
    assert [forecast.problem for forecast in look.forecasts if forecast.problem] == []
    guests = sum(len(forecast.scenarios[0].guests) for forecast in look.forecasts)
    paths = sum(": GET /" in line for line in shown)
    print(
        f"{len(look.forecasts)} nodes, {guests} guests: {seconds:.1f} s, {processor:.1f} s of them in provd"
    )
    print(f"{len(shown) - paths} commands and {paths} API paths; one pvesh takes {one_pvesh:.2f} s")
    print(f"The look took as long as {seconds / one_pvesh:.0f} calls of pvesh")


if __name__ == "__main__":
    logging.disable()
    trio.run(main, sys.argv[1])
