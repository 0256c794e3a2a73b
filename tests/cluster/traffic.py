"""Counts what provd asks the nodes, in this process."""

from collections import Counter
from contextlib import asynccontextmanager, contextmanager
from unittest.mock import patch

from attrs import Factory, define

from provd.cluster import changes
from provd.cluster.api.member import Member


@define
class Traffic:
    requests: Counter = Factory(Counter)
    """By the path in the API."""
    logins: Counter = Factory(Counter)
    """Over SSH, by address."""
    under_way: int = 0

    @contextmanager
    def one(self, counter, key):
        counter[key] += 1
        self.under_way += 1
        try:
            yield
        finally:
            self.under_way -= 1


@contextmanager
def counting():
    traffic = Traffic()

    async def send(member, method, path, *more, real=Member.send):
        with traffic.one(traffic.requests, path):
            return await real(member, method, path, *more)

    @asynccontextmanager
    async def connect(address, *more, real=changes.connect):
        with traffic.one(traffic.logins, address):
            async with real(address, *more) as session:
                yield session

    with patch.object(Member, "send", send), patch.object(changes, "connect", connect):
        yield traffic
