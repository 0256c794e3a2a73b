"""Serves the pages of a stored cluster from a thread. No background task changes it."""

from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any

import trio
from attrs import Factory, define

from package.web.stored_cluster import open_cluster
from provd.parts import Parts
from provd.web.app import create_app
from provd.web.http import auth, server
from support.timeouts import TIMEOUT


@define(eq=False)
class Dashboard:
    """The fixture `visit` takes it in place of a lab."""

    parts: Parts
    url: str
    thread: trio.lowlevel.TrioToken
    cookies: Any = None
    visits: ExitStack = Factory(ExitStack)

    def do[T](self, work: Callable[..., Awaitable[T]], *args: object, **more: object) -> T:
        """Call an async function whose first argument is `parts`."""
        return trio.from_thread.run(partial(work, self.parts, *args, **more), trio_token=self.thread)

    def sign_in_link(self) -> str:
        return self.do(lambda parts: auth.create_sign_in_link(parts.store, self.url)).reveal()


@contextmanager
def open_dashboard(directory: Path, nodes: int) -> Iterator[Dashboard]:
    born: Future[Dashboard] = Future()
    over = trio.Event()

    async def live() -> None:
        with server.listen("127.0.0.1:0") as listener:
            url = f"http://127.0.0.1:{listener.getsockname()[1]}"
            async with open_cluster(directory, nodes, url, "on") as parts, trio.open_nursery() as nursery:
                await nursery.start(server.serve, create_app(parts), [listener.dup()])
                born.set_result(Dashboard(parts, url, trio.lowlevel.current_trio_token()))
                await over.wait()
                nursery.cancel_scope.cancel()

    with ThreadPoolExecutor(1, "dashboard") as threads:
        life = threads.submit(trio.run, live)
        wait([born, life], TIMEOUT, FIRST_COMPLETED)
        if life.done():
            life.result()
        dashboard = born.result(0)
        try:
            with dashboard.visits:
                yield dashboard
        finally:
            with suppress(trio.RunFinishedError):
                dashboard.thread.run_sync_soon(over.set)
            life.result()
