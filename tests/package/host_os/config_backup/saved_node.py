"""A ready host whose files the test sets."""

from types import SimpleNamespace

import pytest

from package.web.page_lab import end, host_in
from provd.domain.background_jobs import due_in
from provd.domain.cluster.config_backup import CONFIG_BACKUP_JOB, NodeFacts
from provd.domain.health import Reading
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.host_os.config_backup.daily import DailyConfigBackups
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.recovery.replace.facts import ReplaceRequest
from provd.store import operations
from provd.store.database import now
from provd.store.host_os import config_backup
from provd.store.monitoring import node_readings


class ClusterNode:
    """A ready host whose files the test sets."""

    def __init__(self, parts, host):
        self.parts = parts
        self.host = host
        self.files = {"etc/hosts": "one"}
        self.cluster_files = {"a.cfg": ""}
        self.error = None
        self.meanwhile = None
        self.backup_files = DailyConfigBackups(
            app_state=parts.app_state,
            access=SimpleNamespace(joins=lambda *_: True, credentials=SimpleNamespace(key="a key")),
            old_system=parts.host_os.system_reader,
        )

    async def read(self):
        if self.meanwhile is not None:
            await self.parts.app_state.change(self.meanwhile)
        if self.error is not None:
            raise self.error
        return (
            SystemFiles({path: Entry.of(text) for path, text in self.files.items()}),
            {path: Entry.of(text) for path, text in self.cluster_files.items()},
            NodeFacts(),
        )

    async def take(self):
        await self.backup_files.take(self.host.id)

    async def seen(self, contact):
        readings = {self.host.hostname: Reading(contact=contact)}
        await self.parts.store.write(lambda db: node_readings.replace_all(db, readings))

    def is_due(self):
        background_jobs = self.parts.app_state.background_jobs
        [status] = background_jobs.statuses_of(CONFIG_BACKUP_JOB)
        is_wanted = background_jobs.scheduled_jobs[CONFIG_BACKUP_JOB.name].is_wanted(
            status.subject, status.record
        )
        return not status.deferral and (is_wanted or not due_in(CONFIG_BACKUP_JOB, status.record, now()))

    async def replacement(self, **request):
        return await self.parts.recovery.replace_starter.reader.collect(
            self.host.id, ReplaceRequest(**request)
        )

    def history(self):
        return self.parts.store.read(lambda db: config_backup.history(db, self.host.id))

    def operate(self, change):
        end(change, operations.open_(change.db, self.host, Kind.PROFILE, "a test", change.at), Outcome.DONE)


@pytest.fixture
async def cluster_node(parts, monkeypatch):
    cluster_node = ClusterNode(parts, await host_in(parts, State.READY))
    monkeypatch.setattr("provd.host_os.config_backup.daily.read_running_node", lambda *_: cluster_node.read())
    return cluster_node
