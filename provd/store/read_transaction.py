"""Lets all reads of a task between two checkpoints see the same data.

The writer commits in a thread. Without this, a page could read that a host is idle, and then that it is busy.
"""

import sqlite3
from contextlib import suppress

import trio
from attrs import frozen


def begin_until_checkpoint(db: sqlite3.Connection) -> None:
    """Begin a read transaction that ends when the running task yields. In a thread, this does nothing.

    A longer one would keep SQLite from emptying the write-ahead log.
    """
    if trio.lowlevel.in_trio_task() and not db.in_transaction:
        db.execute("BEGIN")
        trio.lowlevel.add_instrument(_EndTransaction(db))


@frozen(eq=False)
class _EndTransaction(trio.abc.Instrument):
    db: sqlite3.Connection

    def after_task_step(self, task: trio.lowlevel.Task) -> None:
        trio.lowlevel.remove_instrument(self)
        with suppress(sqlite3.ProgrammingError):  # The task has closed the connection.
            self.db.rollback()
