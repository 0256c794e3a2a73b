"""The doctor page and its API."""

from collections.abc import Callable, Mapping, Sequence
from typing import Annotated, TypedDict

import attrs
from quart import Blueprint, Response

from provd.admin.doctor.doctor import Doctor, DoctorReport, TooSoon
from provd.admin.doctor.router_snippets import Snippet
from provd.domain.checks import Check, CheckView, checks_view, healthy
from provd.monitoring.notifications.notifier import Notifier
from provd.web.http.endpoints import endpoint
from provd.web.http.errors import problem
from provd.web.json_views import Time, rfc3339
from provd.web.monitoring.notifications import targets_view
from provd.web.rendering import Pages


class ReportView(TypedDict):
    at: Time | None
    healthy: bool | None
    checks: Sequence[CheckView]


class DoctorView(ReportView):
    busy: bool
    """A check is running."""


class RouterList(TypedDict):
    routers: Sequence[Annotated[Mapping[str, str], Snippet]]


def blueprint(
    doctor: Doctor, notifier: Notifier, pages: Pages, shared: Callable[[], Sequence[Check]]
) -> Blueprint:
    """Return the routes of the doctor page, and of the API that runs the checks and shows their report.

    `shared` returns the current results of the checks that the doctor shares with the readiness list.
    """
    routes = Blueprint("doctor", __name__)

    def last_report() -> ReportView:
        return report_view(doctor.last and doctor.last.including(shared()))

    @routes.get("/api/doctor")
    @endpoint
    async def show_doctor() -> DoctorView:
        """Show the last doctor report."""
        return {**last_report(), "busy": doctor.busy}

    @routes.post("/api/doctor")
    @endpoint
    async def run_doctor() -> DoctorView | Response:
        """Check network, ports, DHCP servers, iPXE and disk space now.

        Status 429 if the last check was just now.
        """
        try:
            await doctor.examine()
        except TooSoon as exc:
            response = problem(429, detail=str(exc))
            response.headers["Retry-After"] = str(exc.seconds)
            return response
        return {**last_report(), "busy": doctor.busy}

    @routes.get("/api/doctor/routers")
    @endpoint
    async def list_routers() -> RouterList:
        """List DHCP settings for common routers, for networks without proxy-DHCP."""
        return {"routers": [attrs.asdict(snippet) for snippet in await doctor.snippets()]}

    @routes.get("/doctor")
    async def show_page() -> Response:
        page = pages.open("service/doctor.html")
        return page.draw(
            report=last_report(),
            busy=doctor.busy,
            routers=await doctor.snippets(),
            targets=targets_view(notifier),
        )

    return routes


def report_view(report: DoctorReport | None) -> ReportView:
    """Return a doctor report as JSON: its time, overall health and checks. All are empty without a report."""
    if report is None:
        return {"at": None, "healthy": None, "checks": []}
    return {
        "at": rfc3339(report.at),
        "healthy": healthy(report.checks),
        "checks": checks_view(report.checks),
    }
