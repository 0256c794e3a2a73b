"""provd's daemon as a task of the simulation."""

import logging
import os
import shutil
import signal
import sqlite3
import traceback
from contextlib import ExitStack, closing, contextmanager, nullcontext
from contextvars import ContextVar
from math import inf
from pathlib import Path

import pytest
import trio
from attrs import evolve
from quart import Quart

from package.web.shared_routes import SharedRoutes
from provd import daemon, wiring
from provd.admin.settings.layers import load_settings
from provd.store.database import open_store
from provd.system import journal

_CURRENT = ContextVar("daemon", default=None)


class SimulatedDaemon:
    """It has the part of `trio.Process` that tests use, and the daemon's `parts` while it serves.

    `before` gets a `MonkeyPatch` as `patch`, which is undone when the daemon has ended.
    `beside_store` returns a context manager, which lasts while the daemon has its database open.
    """

    def __init__(self, simulation, configuration, *, log, environ, before=None, beside_store=nullcontext):
        self.beside_store = beside_store
        self.returncode = self.parts = None
        self.is_killed = False
        self._scope = trio.CancelScope()
        self._ended = trio.Event()
        self._started = trio.Event()
        self._signals, signals = trio.open_memory_channel(inf)
        self._directories = []
        self._files_at_kill = {}
        runtime = simulation.runtime(is_cut_off=lambda: self.is_killed)
        runtime = evolve(runtime, open_signal_receiver=lambda *_: nullcontext(signals))
        simulation.nursery.start_soon(
            self._run, configuration, log, dict(environ), runtime, before, name="provd"
        )

    def poll(self):
        return self.returncode

    def send_signal(self, number):
        self._signals.send_nowait(number)

    def kill(self):
        """Like `kill -9`. A cancellation runs clean-up code, so this cuts the network first, and later puts
        the daemon's files back as they are now."""
        if self.returncode is None and not self.is_killed:
            self.is_killed = True
            for directory in filter(Path.exists, self._directories):
                copy = self._files_at_kill[directory] = directory.with_name(f"{directory.name}.at-kill")
                shutil.copytree(directory, copy, symlinks=True, copy_function=_copy)
            self._scope.cancel()

    async def wait(self):
        await self._ended.wait()
        return self.returncode

    async def wait_started(self):
        """Wait until it serves, or has ended."""
        await self._started.wait()

    async def _run(self, configuration, log, environ, runtime, before):
        _CURRENT.set(self)
        status = 1
        with (
            log.open("a", buffering=1) as file,
            self._logging_to(file),
            pytest.MonkeyPatch.context() as patch,
        ):
            patch.setenv("PATH", environ.get("PATH", os.environ["PATH"]))
            patch.setenv("SSL_CERT_FILE", environ.get("SSL_CERT_FILE", os.devnull))  # They are slow to load.
            patch.setattr(Quart, "url_map_class", SharedRoutes)
            patch.setattr(wiring, "open_store", _open_store)
            if before is not None:
                before(patch=patch)
            try:
                with self._scope:
                    config = load_settings(configuration, environ)
                    self._directories = [config.paths.state_dir, Path(environ["RUNTIME_DIRECTORY"])]
                    await daemon.run(config, environ, runtime, self._on_ready)
                status = 0
            except Exception:
                if not self.is_killed:
                    traceback.print_exc(file=file)
            finally:
                for directory, copy in self._files_at_kill.items():
                    _put_back(copy, directory)
                self.parts = None
                self.returncode = -signal.SIGKILL if self.is_killed else status
                self._started.set()
                self._ended.set()

    def _on_ready(self, parts):
        self.parts = parts
        self._started.set()

    @contextmanager
    def _logging_to(self, file):
        handler = journal.choose_handler(file, {})
        handler.addFilter(lambda _: _CURRENT.get() is self and not self.is_killed)
        handler.addFilter(journal.ContextFilter())
        with ExitStack() as stack:
            for name, level in {"": logging.INFO, **journal.FOREIGN_LEVELS}.items():
                logger = logging.getLogger(name)
                stack.callback(logger.setLevel, logger.level)
                logger.setLevel(level)
            logging.root.addHandler(handler)
            stack.callback(logging.root.removeHandler, handler)
            yield


@contextmanager
def _open_store(path):
    current = _CURRENT.get()
    with open_store(path) as store, current.beside_store() if current else nullcontext():
        yield store


def _put_back(copy, directory):
    """Replace the directory. A database that the test has open keeps its inodes, and gets the old rows."""
    for index in directory.glob("*.db-shm"):
        name = index.name.removesuffix("-shm")
        with closing(sqlite3.connect(copy / name)) as old, closing(sqlite3.connect(directory / name)) as live:
            old.backup(live)
        for suffix in ("", "-wal", "-shm"):
            (directory / f"{name}{suffix}").replace(copy / f"{name}{suffix}")
    # A connection that has not read yet holds only the main file, and SQLite has deleted the others.
    for database in (file for file in directory.glob("*.db") if (copy / file.name).exists()):
        shutil.copy2(copy / database.name, database)
        database.replace(copy / database.name)
    shutil.rmtree(directory)
    copy.rename(directory)


def _copy(source, target):
    """Leaves out sockets, and the index that SQLite builds again after a crash."""
    if os.path.isfile(source) and not source.endswith("-shm"):
        shutil.copy2(source, target)
