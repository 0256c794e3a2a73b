"""What a fault report says about an operation and its machine."""

from collections.abc import Iterator, Sequence

from provd.domain.baremetal.hardware import Disk, Link
from provd.domain.baremetal.machine_contacts import Hop, TimedContact
from provd.domain.hosts import Host, Mac, OperationId
from provd.domain.operations import BUILDS, Kind, Operation, Outcome
from provd.domain.text import wording
from provd.provisioning.progress.last_attempt import EVENTS, Attempt, last_attempt, passed
from provd.store import activity, hosts, images, operations, steps
from provd.store.baremetal import (
    disk_selections,
    hardware,
    identities,
    inspections,
    installer_logs,
    selftests,
)
from provd.store.database import Db
from provd.store.host_os import profile_steps
from provd.web.fault_report.document import Missing, fields
from provd.web.json_views import rfc3339
from provd.web.operations.log_download import as_text
from provd.web.provisioning.boot_progress import TITLES, attempt_step_views

MOST_LINES = 5000
"""The maximum number of lines of the operation's log. A rebuild has about a hundred."""
RECENT_OPERATIONS = 100
"""The number of recent operations that are searched for a host's name."""
LONGEST_NUMBER = 18
"""The number of digits that always fit into an integer of SQLite."""


def choose(db: Db, wanted: str | None) -> tuple[Operation | None, str]:
    """Return the operation that the report is about, or None, and the reason for that choice.

    `wanted` is an operation's number, or a host's name for its newest operation. Without it, the newest
    failed operation is chosen, or else the newest. Raises `NotFound`.
    """
    if wanted is None:
        if (failed := operations.last_failed(db)) is not None:
            return failed, "the newest one that failed"
        newest = next(iter(operations.latest(db, 1)), None)
        return newest, "the newest one; none has failed" if newest else "provd has no operations yet"
    if wanted.isascii() and wanted.isdigit() and len(wanted) <= LONGEST_NUMBER:
        return operations.get(db, OperationId(int(wanted))), "as requested"
    # The host of a test installation is gone afterwards.
    named = (
        operation
        for operation in operations.latest(db, RECENT_OPERATIONS)
        if operation.hostname == wanted.lower()
    )
    if (newest := next(named, None)) is not None:
        return newest, "the newest one of this host"
    host = hosts.named(db, wanted.lower())
    newest = next(iter(operations.latest(db, 1, host_id=host.id)), None)
    return newest, "the newest one of this host" if newest else f"{host.hostname} has no operations"


def host_of(db: Db, operation: Operation) -> Host:
    """Return the operation's host. Raises `Missing` if it was removed, or `NotFound`."""
    if operation.host_id is None:
        raise Missing(f"the host {operation.hostname} was removed")
    return hosts.get(db, operation.host_id)


def mac_of(db: Db, operation: Operation) -> Mac:
    """Return the MAC address of the operation's host, or of its VM for a self-test. Raises like `host_of`."""
    if operation.kind is Kind.SELFTEST:
        return selftests.get(db, operation.id).test.vm.mac
    return host_of(db, operation).mac


def outcome(db: Db, operation: Operation) -> Iterator[str]:
    """Yield the report lines that sum up an operation: kind, host, image, times, outcome, cause, advice."""
    image_id = operations.image_of(db, operation.id)
    yield from fields(
        {
            "Number": operation.id,
            "Kind": operation.kind,
            "Host": operation.hostname,
            "Image": next((image.name for image in images.everything(db) if image.id == image_id), None),
            "Started": f"{rfc3339(operation.started_at)} by {operation.started_by}",
            "Finished": operation.finished_at and rfc3339(operation.finished_at),
            "Outcome": operation.outcome or "not finished",
            "Paused": operation.paused,
            "Cause": operation.reason.cause,
        }
    )
    yield from (f"Evidence: {sentence}" for sentence in operation.reason.evidence)
    yield from (f"Advice: {sentence}" for sentence in operation.reason.advice)


def step_lines(db: Db, operation: Operation) -> Iterator[str]:
    """Yield a report line with the state of each step of the operation, and then of each profile step."""
    for row in steps.of(db, operation.id):
        state = row.outcome or ("running" if row.started else "not started")
        detail = "; ".join(filter(None, [row.detail, "undone" if row.undone and row.started else ""]))
        yield _row(rfc3339(row.started_at) if row.started_at else None, state, row.title, detail)
    for step in profile_steps.of(db, operation.id):
        yield _row("profile", step.outcome or "not started", step.title, step.detail)


def boot_progress(db: Db, operation: Operation, expected: tuple[Hop, ...] | None) -> Iterator[str]:
    """Yield a report line for each boot step that the operation has seen or, after a failure, has missed.

    The steps come from the log, so that it is the boot of this operation. `expected` is None if the expected
    steps are unknown.
    """
    attempt = last_attempt(db, operation.host_id) if operation.host_id is not None else None
    if attempt is None or attempt.operation.id != operation.id:
        attempt = Attempt(operation=operation, passed=passed(activity.milestones(db, operation.id, EVENTS)))
    # An operation that failed before any boot was due has missed no step of it.
    is_due = (
        operation.kind in (*BUILDS, Kind.SELFTEST)
        and operation.outcome is Outcome.FAILED
        and bool(attempt.passed)
    )
    for station in attempt_step_views(attempt, None, expected or (), waits=True):
        if station["at"] is not None:
            times = f" ({station['times']} times)" if station["times"] > 1 else ""
            yield _row(station["at"], "seen", station["title"] + times, station["message"])
        elif is_due and expected is not None:
            yield _row(None, "not seen", station["title"], "")


def contacts(seen: Sequence[TimedContact]) -> Iterator[str]:
    """Yield a report line for each boot request of a machine: time, address, boot step and message."""
    for timed in seen:
        yield _row(rfc3339(timed.at), timed.contact.address, TITLES[timed.contact.hop], timed.contact.message)


def machine(db: Db, operation: Operation) -> Iterator[str]:
    """Yield the report lines about the machine's hardware, such as its disks, NICs, memory and identity.

    They have what this operation, the host's last inspection and its last installation have found. For a
    self-test they describe the VM.
    """
    if (selection := disk_selections.find(db, operation.id)) is not None:
        seen = selection.seen.disks if selection.seen is not None else selection.installer_disks or ()
        yield from (f"Disk seen in this operation: {disk.detailed}" for disk in seen)
        yield from (f"Disk selected for the system: {disk.described}" for disk in selection.chosen)
    if operation.kind is Kind.SELFTEST:
        record = selftests.get(db, operation.id)
        model = record.test.model
        place = record.test.place
        yield f"The {record.machine}, like {model.name}: {model.firmware}, {model.layout}"
        yield from fields(
            {"MAC address": record.test.vm.mac, "Network": place.network, "Storage": place.storage}
        )
        return
    host = host_of(db, operation)
    yield from fields({"MAC address": host.mac, "Address": host.ip, "Server type": host.server_type})
    yield f"State: {host.state} since {rfc3339(host.state_since)}"
    identity = identities.get(db, host.id)
    if (known := identity.undecided or identity.known) is not None:
        yield from fields({"UUID": known.uuid, "Serial numbers": ", ".join(known.serials)})
    number = inspections.latest(db, host.id)
    inspection = inspections.get(db, number) if number is not None else None
    if inspection is not None and inspection.machine is not None:
        inspected = inspection.machine
        yield f"Inspection {number}:"
        yield from _indented(
            fields({"Product": inspected.product, "Memory": memory_size(inspection.memory_mib)})
        )
        yield from _device_lines(inspected.links, inspected.disks)
    if (reported := hardware.get(db, host.id)) is not None:
        last = reported.hardware
        values = {
            "Product": last.product,
            "Processor": last.processor,
            "Memory": memory_size(last.memory_mib),
            "Firmware": last.firmware,
            "Boot mode": _boot_mode(last.bios),
            "Secure Boot": "on" if last.secure_boot else None,
        }
        yield f"Last report of the machine, at {rfc3339(reported.at)}:"
        yield from _indented(fields(values))
        yield from _device_lines(last.links, last.disks or ())


def log(db: Db, operation: Operation) -> Iterator[str]:
    """Yield the last `MOST_LINES` lines of the operation's log, oldest first, and a note if it has more."""
    count, _ = activity.count_and_first_id(db, operation.id)
    if count > MOST_LINES:
        yield f"The last {MOST_LINES} of {count} lines. `provd operation log {operation.id}` prints all."
    for line in reversed(activity.latest(db, MOST_LINES, operation_id=operation.id)):
        yield as_text(line).removesuffix("\n")


def installer_log(db: Db, operation: Operation) -> list[str]:
    """Return the lines of the installer's log, each behind `| `, because the machine writes whole lines.

    The log is not parsed: a repeated file name would hide a file.
    """
    return [f"| {line}" for line in installer_logs.of(db, operation.id).splitlines()]


def _row(at: str | None, state: str, title: str, detail: str) -> str:
    """Format a report line in columns: time, state, and the title with its detail."""
    return f"{at or '':<24}  {state:<11}  {title}{': ' if detail else ''}{detail}"


def _boot_mode(bios: bool | None) -> str | None:
    if bios is None:
        return None
    return "BIOS" if bios else "UEFI"


def memory_size(mib: int | None) -> str | None:
    """Format a memory size in MiB for people, or return None if it is unknown or zero."""
    return wording.size(mib << 20) if mib else None


def _device_lines(links: Sequence[Link], disks: Sequence[Disk]) -> list[str]:
    return _indented(
        [
            *(f"Network card: {link.described}" for link in links),
            *(f"Disk: {disk.detailed}" for disk in disks),
        ]
    )


def _indented(lines: Sequence[str]) -> list[str]:
    return [f"  {line}" for line in lines]
