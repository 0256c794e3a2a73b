"""Counts what provd asks the nodes, in this process."""

from collections import Counter
from contextlib import contextmanager
from unittest.mock import patch

from attrs import Factory, define

from provd.proxmox import admin
from provd.proxmox.api.client import ApiClient


@define
class Traffic:
    requests: Counter = Factory(Counter)
    """By the path in the API."""
    logins: Counter = Factory(Counter)
    """Over SSH, by address."""


@contextmanager
def counting():
    traffic = Traffic()

    async def send(node, method, path, *more, real=ApiClient.send):
        traffic.requests[path] += 1
        return await real(node, method, path, *more)

    def connect(address, *more, real=admin.connect):
        traffic.logins[address] += 1
        return real(address, *more)

    with (
        patch.object(ApiClient, "send", send),
        patch.object(admin, "connect", connect),
    ):
        yield traffic
