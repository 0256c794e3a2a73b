"""Counts what provd asks the nodes, in this process."""

from collections import Counter
from contextlib import asynccontextmanager, contextmanager
from unittest.mock import patch

from attrs import Factory, define

from provd.cluster import changes
from provd.cluster.api.member import Member
from provd.cluster.ssh.kept_login import KeptLogins


@define
class Traffic:
    requests: Counter = Factory(Counter)
    """By the path in the API."""
    logins: Counter = Factory(Counter)
    """Over SSH, by address."""
    under_way: int = 0

    @contextmanager
    def waiting(self):
        self.under_way += 1
        try:
            yield
        finally:
            self.under_way -= 1


@contextmanager
def counting():
    traffic = Traffic()

    async def send(member, method, path, *more, real=Member.send):
        traffic.requests[path] += 1
        with traffic.waiting():
            return await real(member, method, path, *more)

    def connect(address, *more, real=changes.connect):
        traffic.logins[address] += 1
        return real(address, *more)

    @asynccontextmanager
    async def lend(*arguments, real=KeptLogins.lend):
        with traffic.waiting():
            async with real(*arguments) as session:
                yield session

    with (
        patch.object(Member, "send", send),
        patch.object(changes, "connect", connect),
        patch.object(KeptLogins, "lend", lend),
    ):
        yield traffic
