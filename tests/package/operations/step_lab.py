"""Takes single steps on a directory, with a real store and with stand-ins for the cluster."""

from collections import defaultdict
from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import AsyncMock

from attrs import frozen

from package.web.page_lab import host_in
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.domain.lifecycle import State
from provd.operations.context import Context
from provd.store import activity, operations, unfinished_steps
from support.fake_root import FakeRoot


class FakeServices(SimpleNamespace):
    """Stands for `Services`. A service that the test has not set is an `AsyncMock`."""

    def __init__(self, by_class=(), **fields):
        super().__init__(**{"admin": AsyncMock(), **fields}, by_class=defaultdict(AsyncMock, by_class))

    def __getitem__(self, kind):
        return self.by_class[kind]

    def __setitem__(self, kind, service):
        self.by_class[kind] = service


@frozen(kw_only=True)
class OnDirectory(Context):
    machine: FakeRoot

    async def run(self, command, stdin=b""):
        return await self.machine.run(command, stdin)

    async def with_password(self):
        return self

    def log(self):
        return "\n".join(
            line.message for line in self.app_state.store.read(lambda db: activity.latest(db, 100))
        )

    def unfinished(self):
        found = self.app_state.store.read(lambda db: unfinished_steps.of(db, self.host_id))
        return {step.step: step.message for step in found}


async def context_on(parts, machine):
    """Of a rebuild of pve1, whose new system runs."""
    host = await host_in(parts, State.FIRST_BOOT)
    services = FakeServices(
        {HostDeadlines: SimpleNamespace(deadline=lambda *_: nullcontext())},
        access=SimpleNamespace(creates=lambda _: False),
        keys=SimpleNamespace(expiry=lambda _: None, ssh=lambda _: None),
    )
    operation = parts.store.read(lambda db: operations.active_on(db, host.id))
    return OnDirectory(app_state=parts.app_state, operation=operation, services=services, machine=machine)
