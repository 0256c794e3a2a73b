"""Registers a host in a database."""

from datetime import UTC, datetime

from provd.domain.hosts import Host, HostOptions, Mac
from provd.store import hosts
from provd.store.database import Db

NOW = datetime(2026, 11, 22, 12, 0, 0, tzinfo=UTC)
A = Mac("02:00:00:00:00:0a")


def register(db: Db, name: str = "nuc1", mac: Mac = A) -> Host:
    return hosts.register(db, name, mac, "nuc", HostOptions(), NOW)
