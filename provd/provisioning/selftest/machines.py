"""Runs the commands for the machines of test installations, and destroys those that outlive their test."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import NoReturn

import trio
from attrs import evolve, field, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import CannotInstall, ClusterFailed, Conflict, HostKeyMismatch
from provd.domain.hosts import OperationId
from provd.domain.provisioning.selftest import Selftest, SelftestRecord
from provd.host_os.apt.replies import named_facts
from provd.provisioning.selftest.machine import destroy_command, watch_command
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.store import operations
from provd.store.baremetal import selftests
from provd.store.database import now
from provd.store.host_changes import AppState, Change

CREATE_SECONDS = 600.0
"""Time limit for creating a machine. Some storages write zeros to each new disk."""
DESTROY_SECONDS = 130.0
RETRY_SECONDS = 60.0
WATCH_SECONDS = 20.0
ASK_SECONDS = 20.0

DESTROYED = "destroyed"
CHECK_NODE = "Check the tasks and the system log of that node."
ENDED = {
    "stopped": "was stopped: by somebody, or because its node ran out of memory",
    DESTROYED: "was destroyed",
    "io-error": "cannot write to its disks. Its storage may be full",
    "internal-error": "has crashed",
}
"""What has happened to a machine, by each state in which it does not continue."""


@frozen(eq=False)
class SelftestMachines:
    """Runs commands for the virtual machines of tests on their nodes, watches them, and destroys them."""

    app_state: AppState
    admin: ClusterAdmin
    connection: ClusterConnection
    _destroying: trio.Lock = field(init=False, factory=trio.Lock)

    async def run(
        self, node: str, command: str, seconds: float | None = CREATE_SECONDS
    ) -> Mapping[str, Sequence[str]]:
        """Run a command on a node over SSH, and return its output lines grouped by their first word.

        With None as `seconds`, it is limited like a read. Raises `ClusterFailed`.
        """
        try:
            return named_facts(await self.admin.ask(node, command, seconds=seconds))
        except HostKeyMismatch as exc:
            raise ClusterFailed(str(exc)) from exc

    async def watch(self, record: SelftestRecord) -> NoReturn:
        """Poll the test's virtual machine, and raise `CannotInstall` once it has stopped, crashed or is gone.

        It records that end. If its node does not answer, it keeps polling, and the step's deadline applies.
        """
        while True:
            await trio.sleep(WATCH_SECONDS)
            if how := ENDED.get(await self.state(record)):
                await self.app_state.change(
                    lambda change: selftests.set_ended(change.db, record.operation_id)
                )
                raise CannotInstall(f"The {record.machine} {how}.", advice=[CHECK_NODE])

    async def state(self, record: SelftestRecord) -> str:
        """Return the state of the test's virtual machine as in `qm status`, or `DESTROYED`.

        Empty if unknown.
        """
        with suppress(ClusterFailed):
            return "".join(
                (await self.run(record.test.place.node, watch_command(record.test), None))["state"]
            )
        return ""

    async def destroy(self, operation_id: OperationId) -> SelftestRecord:
        """Try to destroy the test's virtual machine, and return its record, which says whether that worked.

        `serve` tries again after the operation.
        """
        async with self._destroying:
            record = self.app_state.store.read(lambda db: selftests.get(db, operation_id))
            if record.is_gone:
                return record
            try:
                note = await self._destroy(record)
                is_gone = True
            except ClusterFailed as exc:
                note = str(exc).rstrip(".")
                is_gone = False
            return await self.app_state.change(partial(_save_cleanup_result, record, is_gone, note))

    async def destroy_now(self, operation_id: OperationId) -> SelftestRecord:
        """Destroy the machine of a finished test at an operator's request, and return its record.

        Raises `Conflict` while the test runs, and `ClusterFailed` if the machine remains.
        """
        self.app_state.store.read(lambda db: selftests.get(db, operation_id))
        if self.app_state.store.read(lambda db: operations.get(db, operation_id)).active:
            raise Conflict(f"the test still runs. To end it: provd operation cancel {operation_id}")
        if not (record := await self.destroy(operation_id)).is_gone:
            raise ClusterFailed(describe_machine(record))
        return record

    async def serve(self) -> None:
        """Destroy kept machines when their time is over, and retry failures, until cancelled."""
        while True:
            changed = self.app_state.change_signal.next()
            if not (remaining := self.app_state.store.read_cached(selftests.left_over)):
                await changed.wait()
                continue
            for record in remaining:
                if record.keep_until is None or record.keep_until <= now():
                    await self.destroy(record.operation_id)
            waits = (
                (record.keep_until - now()).total_seconds()
                for record in remaining
                if record.keep_until is not None
            )
            await trio.sleep(min([RETRY_SECONDS, *(max(seconds, 0) for seconds in waits)]))

    async def _destroy(self, record: SelftestRecord) -> str:
        """Destroy the test's virtual machine, also after it has migrated to another node.

        Returns an empty text if it is destroyed, or else why the machine is not provd's any more. Raises
        `ClusterFailed`.
        """
        test = record.test
        if not (nodes := [known.name for known in self.connection.remembered()]):
            raise ClusterFailed("provd knows no node of the cluster")
        node = test.place.node if test.place.node in nodes else nodes[0]
        output = await self.run(node, destroy_command(test), DESTROY_SECONDS)
        if moved := "".join(output["moved"]):
            if moved not in nodes:
                return f"it is on {moved}, which is not a node of the cluster"
            test = await self._record_move(record, moved)
            output = await self.run(moved, destroy_command(test), DESTROY_SECONDS)
            if output["moved"]:
                raise ClusterFailed("it migrates to another node")
        return "it lacks the mark of this test" if output["unmarked"] else ""

    async def _record_move(self, record: SelftestRecord, node: str) -> Selftest:
        """Record that the test's machine has moved to `node`, and return the updated test."""
        test = evolve(record.test, place=evolve(record.test.place, node=node))
        await self.app_state.store.write(lambda db: selftests.put(db, record.operation_id, test))
        return test


def describe_machine(record: SelftestRecord) -> str:
    """Say in one or two sentences whether the test's machine is in use, kept, destroyed or left behind."""
    if record.is_gone:
        if record.note:
            return f"provd has left the {record.machine} alone: {record.note}."
        return f"Nothing is left of the {record.machine}."
    if record.keep_until is not None:
        return (
            f"The {record.machine} was kept, so that you can open its console in Proxmox VE. It ends at "
            f"{record.keep_until:%Y-%m-%d %H:%M} UTC, or with `provd selftest --destroy`."
        )
    if record.note:
        return f"The {record.machine} could not be destroyed: {record.note}. provd tries again each minute."
    return f"The test uses the {record.machine}."


def _save_cleanup_result(before: SelftestRecord, is_gone: bool, note: str, change: Change) -> SelftestRecord:
    """Save the result of an attempt to destroy a test machine, log it if it is new, and return the record."""
    selftests.set_cleanup_result(change.db, before.operation_id, is_gone=is_gone, note=note)
    after = selftests.get(change.db, before.operation_id)
    if is_gone or note != before.note:
        change.note(
            NewActivity(
                event=Event.SELFTEST_MACHINE_LEFT if note else Event.SELFTEST_MACHINE_DESTROYED,
                message=describe_machine(after),
                level=Level.WARNING if note else Level.INFO,
                operation_id=before.operation_id,
            )
        )
    return after
