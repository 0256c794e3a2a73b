"""A simulated homelab for browser tests. It runs on Trio in its own thread.

The main thread belongs to Playwright. Every method runs in the lab's thread and returns when it is done.
"""

from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any

import trio
from attrs import Factory, define

from deploy.lab.machine.machine import Machine
from provd.admin.settings.layers import load_file
from provd.domain.lifecycle import State
from provd.store.database import open_store
from provd.web.http import auth
from support.daemon.world import Json, World, open_world
from support.timeouts import TIMEOUT


@define(eq=False)
class Homelab:
    world: World
    thread: trio.lowlevel.TrioToken
    """Where the world lives."""
    cookies: Any = None
    """Of a browser that was signed in, once there was one; Playwright's `storage_state`."""
    visits: ExitStack = Factory(ExitStack)
    """They end before the daemon, or a browser would report its lost connection."""

    def do[T](self, work: Callable[..., Awaitable[T]], *args: object, **more: object) -> T:
        """Call any async method of the world."""
        return trio.from_thread.run(partial(work, *args, **more), trio_token=self.thread)

    # --- the daemon ---

    @property
    def url(self) -> str:
        """The daemon's own URL: browsers do not use the machines' proxy."""
        return self.world.lab.public_url

    def start(self) -> None:
        self.do(self.world.start)

    def stop(self) -> None:
        self.do(self.world.stop)

    def kill(self) -> None:
        self.do(self.world.kill)

    def configure(self, change: Callable[[Json], None]) -> None:
        """Edit provisioning.yaml. Applies at the next start of the daemon."""
        self.world.configure(change)

    def sign_in_link(self) -> str:
        """As printed by `provd sign-in`."""
        return self.do(self._sign_in_link)

    async def _sign_in_link(self) -> str:
        with open_store(load_file(self.world.lab.configuration, {}).paths.database) as store:
            return (await auth.create_sign_in_link(store, self.url)).reveal()

    # --- another operator, who uses the API ---

    def call(self, method: str, path: str, body: object = None, *, expect: int = 200) -> Json:
        return self.do(self.world.call, method, path, body, expect=expect)

    def register(self, machine: Machine, **more: object) -> Json:
        return self.do(self.world.register, machine, **more)

    def rebuild(self, host: Json, **body: object) -> Json:
        return self.do(self.world.rebuild, host, **body)

    def until(self, host: Json, *states: str) -> Json:
        return self.do(self.world.until, host, *states)

    def until_over(self, operation: Json) -> Json:
        return self.do(self.world.until_over, operation)

    def messages(self, operation: Json) -> list[str]:
        return self.do(self.world.messages, operation)

    # --- the machines ---

    def machine(self, number: int = 1, **more: Any) -> Machine:
        return self.world.machine(number, **more)

    def power_on(self, machine: Machine) -> None:
        trio.from_thread.run_sync(self.world.power_on, machine, trio_token=self.thread)

    def boot(self, mac: str) -> None:
        """Request the boot script like firmware, once."""
        self.do(self._boot, mac)

    async def _boot(self, mac: str) -> None:
        response = await self.world.request_script(mac)
        assert response.status_code in (200, 404), response.text  # 404: nobody knows it

    def hold_at(self, machine: Machine, host: Json, state: State) -> None:
        self.do(self.world.hold_at, machine, host, state)


@contextmanager
def open_homelab(directory: Path, *, nodes: int = 1, trusted: bool = False) -> Iterator[Homelab]:
    """A lab without a running daemon. Errors in its thread are raised at the end."""
    born: Future[tuple[World, trio.lowlevel.TrioToken]] = Future()
    over = trio.Event()

    async def live() -> None:
        async with open_world(directory, nodes=nodes, trusted=trusted) as world:
            born.set_result((world, trio.lowlevel.current_trio_token()))
            await over.wait()

    with ThreadPoolExecutor(1, "homelab") as threads:
        life = threads.submit(trio.run, live)
        wait([born, life], TIMEOUT, FIRST_COMPLETED)
        if life.done():
            life.result()
        world, thread = born.result(0)
        try:
            lab = Homelab(world, thread)
            with lab.visits:
                yield lab
        finally:
            with suppress(trio.RunFinishedError):
                thread.run_sync_soon(over.set)
            life.result()
