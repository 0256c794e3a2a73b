"""The short report that an owner can publish.

It has a fixed list of fields, and no message or log line. Their values are versions, numbers and provd's own
keywords. The few texts that a machine has sent pass `_Report.reported`.
"""

import platform
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack

from attrs import frozen

from provd import __version__
from provd.domain.baremetal.boot_loaders import LoaderRecord
from provd.domain.baremetal.hardware import Disk, Hardware
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.baremetal.rehearsal import Rehearsal
from provd.domain.checks import Result
from provd.domain.disks.names import family
from provd.domain.errors import NotFound
from provd.domain.operations import BUILDS, Kind, Operation, Outcome
from provd.provisioning.progress.last_attempt import EVENTS, STEP_ORDER
from provd.store import activity, hosts, images, operations, steps
from provd.store.baremetal import boot_loaders, disk_selections, hardware, identities, rehearsals
from provd.store.cluster import nodes
from provd.store.database import Db
from provd.store.read_only import open_read_only
from provd.system.installation import in_docker
from provd.web.fault_report import operation as about
from provd.web.fault_report.document import Missing
from provd.web.fault_report.report import ReportSources, attempt, need

BOOTING = (Kind.SELFTEST, Kind.REHEARSAL, Kind.INSPECTION, *sorted(BUILDS))
"""The operations that tell whether provd can boot and install a machine."""
_LOADER = re.compile(r"\b(?:undionly\.kpxe|ipxe\.pxe|(?:ipxe|snp|snponly|shimx64|grubx64)(?:-arm64)?\.efi)")
_BOOT_MODE = re.compile(r"\b(?:BIOS|UEFI (?:x64|arm64)(?: by HTTP)?)")
_MODEL = re.compile(r"[A-Za-z0-9 ().,/+@_×-]{1,80}")
_IDENTIFIER = re.compile(
    r"(?i)(?<!\d)\d{1,3}(\.\d{1,3}){3}(?!\d)|[0-9a-f]{12}|([0-9a-f]{2}-){5}|\w@\w|[a-z0-9]\.[a-z]{2,}\b"
)
"""What looks like an IP, MAC or mail address, a UUID or a domain."""


def write_public_report(sources: ReportSources, wanted: str | None) -> str:
    """Return the public report about provd and one operation. A field that cannot be read is `unknown`.

    `wanted` is an operation's number or a host's name. Raises `NotFound` if the database does not have it.
    This blocks, and changes nothing.
    """
    with ExitStack() as stack:
        db = attempt(lambda: stack.enter_context(open_read_only(need(sources.database))))
        operation = attempt(lambda: _choose(need(db), wanted))
        if isinstance(operation, Missing) and isinstance(operation.__cause__, NotFound):
            raise operation.__cause__
        report = _Report(sources, db, operation)
        return "".join(f"{label}: {_value(read)}\n" for label, read in _fields(report).items())


def _choose(db: Db, wanted: str | None) -> Operation:
    """Return the wanted operation, or else the newest that has booted a machine or has failed."""
    if wanted is None:
        for operation in operations.latest(db, about.RECENT_OPERATIONS):
            if operation.kind in BOOTING or operation.outcome is Outcome.FAILED:
                return operation
    chosen, reason = about.choose(db, wanted)
    if chosen is None:
        raise Missing(reason)
    return chosen


def _value(read: Callable[[], object]) -> object:
    value = attempt(read)
    return "unknown" if isinstance(value, Missing) or not value else value


def _fields(report: _Report) -> Mapping[str, Callable[[], object]]:
    return {
        "provd": lambda: __version__,
        "Runs on": report.own_system,
        "Nodes": lambda: str(len(nodes.everyone(report.db))),
        "Proxmox VE": report.releases,
        "Proxy DHCP": lambda: "on" if need(report.sources.config).pxe.enabled else "off",
        "Doctor": report.doctor,
        "Recent operations": report.recent_operations,
        "Operation": lambda: _result(report.operation),
        "Failed step": report.failed_step,
        "Boot steps": report.boot_steps,
        "Boot mode": lambda: report.boot_keywords(_BOOT_MODE),
        "Boot loaders": lambda: report.boot_keywords(_LOADER),
        "Installer": report.installer,
        "Model": report.model,
        "Processor": lambda: report.reported(
            report.last_boot.hardware.processor or report.hardware.processor
        ),
        "Firmware": lambda: report.reported(report.last_boot.hardware.firmware or report.hardware.firmware),
        "Secure Boot, last seen": report.secure_boot,
        "Memory": lambda: about.memory_size(
            report.last_boot.hardware.memory_mib or report.hardware.memory_mib
        ),
        "Network cards": lambda: len(report.hardware.links),
        "Network driver": lambda: report.reported(
            report.last_boot.hardware.driver or report.rehearsal.driver
        ),
        "Disks": report.disks,
    }


@frozen(eq=False)
class _Report:
    """Reads the values of the fields. A method raises an error or returns nothing if its value is unknown."""

    sources: ReportSources
    _db: Db | Missing
    _operation: Operation | Missing

    @property
    def db(self) -> Db:
        return need(self._db)

    @property
    def operation(self) -> Operation:
        return need(self._operation)

    @property
    def rehearsal(self) -> Rehearsal:
        return rehearsals.get(self.db, self.operation.id)

    @property
    def hardware(self) -> Hardware:
        stored = hardware.get(self.db, about.host_of(self.db, self.operation).id)
        if stored is None:
            raise Missing("the machine has not reported its hardware")
        return stored.hardware

    @property
    def last_boot(self) -> LoaderRecord:
        """What provd has seen of the machine's PXE boots. It has hardware also if no installation ended."""
        host = about.host_of(self.db, self.operation)
        return boot_loaders.get(self.db, host.id, host.mac)

    def reported(self, text: str) -> str:
        """Return a text from a machine, or `withheld` if it may identify anything. Owners can edit DMI."""
        has_known_value = any(
            re.search(rf"(?i)(?<![a-z0-9]){re.escape(value)}(?![a-z0-9])", text)
            for value in self._private_values()
            if value
        )
        if text and (has_known_value or _IDENTIFIER.search(text) or not _MODEL.fullmatch(text)):
            return "withheld"
        return text

    def _private_values(self) -> Iterator[str]:
        yield from (node.name for node in nodes.everyone(self.db))
        for host in hosts.everyone(self.db):
            yield host.hostname
            identity = identities.get(self.db, host.id)
            for machine in filter(None, (identity.known, identity.undecided)):
                yield from machine.serials

    def own_system(self) -> str:
        system = platform.freedesktop_os_release()
        place = ", in Docker or Podman" if in_docker() else ""
        return f"{system['ID']} {system.get('VERSION_ID', '')} on {platform.machine()}{place}"

    def releases(self) -> str:
        survey = need(self.sources.daemon).survey
        return _counted(map(_version, survey.releases.values())) if survey is not None else ""

    def doctor(self) -> str:
        checks = need(self.sources.doctor).checks
        return _counted(
            "ok" if check.result is Result.OK else f"{check.result} ({check.name})" for check in checks
        )

    def recent_operations(self) -> str:
        return _counted(map(_result, operations.latest(self.db, about.RECENT_OPERATIONS))) or "none"

    def failed_step(self) -> str:
        failed = [row.name for row in steps.of(self.db, self.operation.id) if row.outcome is Outcome.FAILED]
        return ", ".join(failed) or "none"

    def boot_steps(self) -> str:
        """List the steps that any boot of the operation has reached."""
        seen = {EVENTS[line.event] for line in activity.milestones(self.db, self.operation.id, EVENTS)}
        if self.operation.kind is Kind.REHEARSAL and self.rehearsal.asked_at is not None:
            seen.add(Hop.ANSWER)
        return ", ".join(step for step in STEP_ORDER if step in seen) or "none"

    def boot_keywords(self, keywords: re.Pattern[str]) -> str:
        """List those of the keywords that the log of the operation's boots has, in their order."""
        log = "\n".join(line.message for line in activity.milestones(self.db, self.operation.id, EVENTS))
        return ", ".join(dict.fromkeys(keywords.findall(log)))

    def installer(self) -> str:
        used = operations.image_of(self.db, self.operation.id)
        [image] = (image for image in images.everything(self.db) if image.id == used)
        return f"{image.product} {_version(image.release)}"

    def secure_boot(self) -> str:
        return {True: "on", False: "off", None: ""}[self.last_boot.secure_boot]

    def model(self) -> str:
        rehearsed = self.rehearsal.product if self.operation.kind is Kind.REHEARSAL else ""
        return self.reported(rehearsed or self.hardware.product)

    def disks(self) -> str:
        selection = disk_selections.find(self.db, self.operation.id)
        if self.operation.kind is Kind.REHEARSAL:
            selection = self.rehearsal.disks
        seen = selection.seen if selection is not None else None
        return _counted(map(_disk_kind, (seen or self.hardware).disks or ()))


def _result(operation: Operation) -> str:
    return f"{operation.noun} {operation.outcome or 'running'}"


def _version(text: str) -> str:
    number = re.match(r"[0-9]+\.[0-9]+([.-][0-9]+)?", text)
    return number[0] if number else "unknown"


def _disk_kind(disk: Disk) -> str:
    if disk.usb:
        return "USB"
    return {"nvme": "NVMe", "sd": "SATA or SAS", "vd": "virtio"}.get(family(disk.device), "other")


def _counted(values: Iterable[str]) -> str:
    return ", ".join(f"{count} × {value}" for value, count in Counter(values).most_common())
