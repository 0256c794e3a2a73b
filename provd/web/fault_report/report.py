"""Puts a fault report together, in the daemon or in the command while the daemon does not run."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path

from attrs import frozen

from provd.admin.doctor.doctor import DoctorReport
from provd.config.provisioning import Config
from provd.domain.baremetal.machine_contacts import Hop, TimedContact
from provd.domain.checks import most_urgent_first, summary
from provd.domain.cluster.cluster import Survey
from provd.domain.errors import NotFound
from provd.domain.hosts import Mac
from provd.domain.operations import Operation
from provd.domain.text.secrets import Secret
from provd.store.database import Db, now
from provd.store.read_only import open_read_only
from provd.system.keys import Seal
from provd.web.fault_report import known_secrets, versions
from provd.web.fault_report import operation as about
from provd.web.fault_report.document import Missing, ReportSection, reason_of, render, section
from provd.web.fault_report.redaction import Redaction
from provd.web.json_views import rfc3339


@frozen(kw_only=True)
class Daemon:
    """What only the running daemon knows."""

    survey: Survey | None
    expected_hops: tuple[Hop, ...]
    contacts: Callable[[Mac], Sequence[TimedContact]]
    secrets: Callable[[Operation | None], Iterable[Secret]]


@frozen(kw_only=True)
class ReportSources:
    """What a fault report is written from. Each source is a `Missing` if it is not available."""

    config: Config | Missing
    database: Path | Missing
    doctor: DoctorReport | Missing
    daemon: Daemon | Missing
    seal: Seal | Missing
    credentials: Path | None
    """The directory of systemd's credentials."""


def write_report(sources: ReportSources, wanted: str | None) -> str:
    """Return the text of a fault report about provd and one operation, with all secrets masked.

    `wanted` is an operation's number or a host's name. Raises `NotFound` if the database does not have it.
    This blocks, and changes nothing.
    """
    with ExitStack() as stack:
        db = attempt(lambda: stack.enter_context(open_read_only(need(sources.database))))
        chosen = attempt(lambda: about.choose(need(db), wanted))
        if isinstance(chosen, Missing) and isinstance(chosen.__cause__, NotFound):
            raise chosen.__cause__
        sections = list(_provd_sections(sources, db))
        if isinstance(chosen, Missing):
            operation = None
            subject = "unknown"
            sections.append(ReportSection("Operation", [], str(chosen)))
        elif (operation := chosen[0]) is None:
            subject = f"none ({chosen[1]})"
        else:
            subject = f"{operation.id}, {operation.noun} of {operation.hostname} ({chosen[1]})"
            sections += _operation_sections(sources, need(db), operation)
        secrets, unread = _secrets(sources, db, operation)
    top = [f"provd report, {rfc3339(now())}", f"Operation: {subject}"]
    if isinstance(sources.daemon, Missing):
        top.append(f"Written without the daemon: {sources.daemon}")
    if unread and operation is not None:
        top.append(f"The logs were not compared with all of provd's secrets: {unread}")
    return render(top, sections, Redaction(secrets))


def attempt[T](read: Callable[[], T]) -> T | Missing:
    """Return the result of `read()`, or a `Missing` with the reason if it raises any exception."""
    try:
        return read()
    # Catch everything, as `section` does: one broken source must not prevent the report.
    except Exception as exc:
        missing = Missing(reason_of(exc))
        missing.__cause__ = exc
        return missing


def need[T](source: T | Missing) -> T:
    """Return `source`, or raise it if it is a `Missing`."""
    if isinstance(source, Missing):
        raise source
    return source


def _provd_sections(sources: ReportSources, db: Db | Missing) -> Iterator[ReportSection]:
    """Yield the report sections about provd itself: versions, boot loaders, images, nodes and doctor."""

    def programs() -> Iterator[str]:
        yield from versions.programs()
        yield from versions.schema(need(db))

    survey = sources.daemon.survey if isinstance(sources.daemon, Daemon) else None
    yield section("Versions", programs)
    yield section("Boot loaders", lambda: versions.loaders(need(sources.config)))
    yield section("Images", lambda: versions.installer_images(need(db)))
    yield section("Cluster nodes", lambda: versions.cluster_nodes(need(db), survey))
    yield section("Doctor", lambda: _doctor_lines(need(sources.doctor)))


def _doctor_lines(report: DoctorReport) -> Iterator[str]:
    """Yield the report lines for the doctor's checks, most urgent first, with evidence and advice."""
    yield f"Checked at {rfc3339(report.at)}: {summary(report.checks)}"
    for check in most_urgent_first(report.checks):
        yield f"{check.result:<7}  {check.name}: {check.message}"
        yield from (f"{'':<7}  {more}" for more in (check.evidence, check.advice) if more)


def _operation_sections(sources: ReportSources, db: Db, operation: Operation) -> Iterator[ReportSection]:
    """Yield the report sections about an operation: outcome, steps, boot progress, hardware and logs."""

    def contacts() -> Iterator[str]:
        """Return the report lines for the machine's boot requests. Raises `Missing` without the daemon."""
        if isinstance(sources.daemon, Missing):
            raise Missing("only the running daemon has them")
        return about.contacts(sources.daemon.contacts(about.mac_of(db, operation)))

    expected = sources.daemon.expected_hops if isinstance(sources.daemon, Daemon) else None
    yield section("Operation", lambda: about.outcome(db, operation))
    yield section("Steps", lambda: about.step_lines(db, operation))
    yield section("Boot progress", lambda: about.boot_progress(db, operation, expected))
    yield section("Boot requests since provd started", contacts)
    yield section("Hardware", lambda: about.machine(db, operation))
    yield section("Log of the operation", lambda: about.log(db, operation))
    yield section("Log of the installer", lambda: about.installer_log(db, operation))


def _secrets(
    sources: ReportSources, db: Db | Missing, operation: Operation | None
) -> tuple[list[Secret], str]:
    """Return the secrets to mask in the report, and the first reason why some could not be read, or ""."""
    secrets: list[Secret] = []
    results = [
        attempt(lambda: secrets.extend(known_secrets.configured(need(sources.config), sources.credentials))),
        attempt(lambda: secrets.extend(known_secrets.sealed(need(db), need(sources.seal)))),
    ]
    if isinstance(daemon := sources.daemon, Daemon):
        results.append(attempt(lambda: secrets.extend(daemon.secrets(operation))))
    return secrets, next((str(result) for result in results if result is not None), "")
