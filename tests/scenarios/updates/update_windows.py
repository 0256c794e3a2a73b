"""Opens the window of the update schedule, and reads its last run."""

import sqlite3
from contextlib import closing
from datetime import timedelta
from functools import partial

from provd.domain.updates.schedule import Weekday
from provd.system import clock
from support.daemon.command import provd

SCHEDULE = "/api/cluster/update/schedule"


async def command(world, *arguments):
    ended = await provd("cluster", "schedule", *arguments, config=world.lab.configuration)
    assert ended.status == 0, ended.err
    return ended.out


async def open_window(world, minutes_ago):
    """As if the schedule had been set earlier, and provd started during a window."""
    start = clock.now().astimezone() - timedelta(minutes=minutes_ago)
    window = f"{start:%H:%M}-{start + timedelta(hours=2):%H:%M}"
    await command(world, "set", "every", list(Weekday)[start.weekday()], "--between", window)
    await world.stop()
    with closing(sqlite3.connect(world.database)) as db, db:
        db.execute("UPDATE update_schedule SET skipped = ''")
    await world.start()


async def last_run(world, result):
    def has_it(status):
        return status["last_run"] is not None and status["last_run"]["result"] == result

    return await world.when(partial(world.call, "GET", SCHEDULE), has_it)
