"""The route that downloads a fault report."""

from collections.abc import Iterator
from functools import partial
from typing import Annotated

import trio
from quart import Blueprint, Response

from provd.domain.operations import Operation
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.proxmox.credentials.files import credentials_dir
from provd.store.database import now
from provd.web.admin.readiness import doctor_checks
from provd.web.fault_report import FILE_NAME
from provd.web.fault_report.public import write_public_report
from provd.web.fault_report.report import Daemon, ReportSources, write_report
from provd.web.http.endpoints import Media, endpoint


def blueprint(parts: Parts) -> Blueprint:
    """Return the route `/api/report`, which writes a fault report in a thread and sends it as a download."""
    api = Blueprint("report", __name__, url_prefix="/api")
    one_at_a_time = trio.CapacityLimiter(1)

    @api.get("/report")
    @endpoint
    async def download_report(
        *,
        operation: Annotated[
            str | None, "A number, or a host's name. Default: the newest that failed, else the newest."
        ] = None,
        public: Annotated[bool, "Only a short report without names, addresses or serial numbers."] = False,
    ) -> Annotated[Response, Media("text/plain")]:
        """Download a fault report: versions, doctor, and an operation with its boot progress and logs.

        It has no secrets, but host names, addresses and serial numbers. If the doctor has no recent
        results, provd checks again, without test packet and power drivers.
        """
        write = partial(write_public_report if public else write_report, await _sources(parts), operation)
        text = await trio.to_thread.run_sync(write, limiter=one_at_a_time)
        response = Response(text, content_type="text/plain; charset=utf-8")
        response.headers["Content-Disposition"] = f'attachment; filename="{FILE_NAME.format(now())}"'
        return response

    return api


async def _sources(parts: Parts) -> ReportSources:
    """Collect the sources of a fault report from the running daemon, with a recent doctor report.

    The report is written in a thread, and the daemon's parts belong to the event loop, so the callbacks
    switch back to it.
    """
    last = parts.monitoring.cluster_monitor.last  # The doctor's check replaces it, also if it fails.
    doctor = await parts.admin.doctor.recent()

    def secrets(operation: Operation | None) -> list[Secret]:
        """Fetch the secrets in the daemon's memory from the event loop. Call it from the report's thread."""
        return trio.from_thread.run_sync(lambda: list(_secrets_in_memory(parts, operation)))

    daemon = Daemon(
        survey=last.survey if last is not None else None,
        expected_hops=parts.baremetal.boot_tracker.expected_hops,
        contacts=lambda mac: trio.from_thread.run_sync(parts.baremetal.boot_tracker.contacts_of, mac),
        secrets=secrets,
    )
    return ReportSources(
        config=parts.config,
        database=parts.store.path,
        doctor=doctor.including(doctor_checks(parts)),
        daemon=daemon,
        seal=parts.seal,
        credentials=credentials_dir(parts.admin.settings.layers.environ),
    )


def _secrets_in_memory(parts: Parts, operation: Operation | None) -> Iterator[Secret]:
    """Yield the secrets in the daemon's memory: the operation's cluster password, and the cluster's token."""
    if operation is not None and (password := parts.proxmox.passwords.of(operation.id)) is not None:
        yield password
    if (token := parts.proxmox.access.credentials.token) is not None:
        yield token.secret
