"""The web application: registers all routes."""

from functools import partial
from http import HTTPStatus
from typing import Annotated

import trio
from quart import Response, g, request
from quart_trio import QuartTrio
from werkzeug.exceptions import HTTPException
from werkzeug.routing import IntegerConverter, Map

from provd.domain.errors import NotFound
from provd.parts import Parts
from provd.proxmox.account_login import AccountLogin
from provd.store import activity
from provd.store.database import Db
from provd.web import navigation
from provd.web.admin import (
    access,
    accounts,
    api_docs,
    command_logins,
    database_dump,
    doctor,
    first_steps,
    manual,
    readiness,
    security,
    self_backup,
    status,
)
from provd.web.baremetal import add_page, boot, boot_files, boot_once, image_downloads, images, power
from provd.web.cluster import cluster, connection, infrastructure_guests
from provd.web.fault_report import api as report_api
from provd.web.host_os import config_backup, saved_files
from provd.web.hosts import api as hosts_api
from provd.web.hosts import declared_hosts, edit, host, inventory, profile, running_system
from provd.web.http import assets, compression, errors, idempotency, request_security
from provd.web.http import events as event_stream
from provd.web.http.endpoints import Header, Media, endpoint
from provd.web.json_views import activity_view, operation_view
from provd.web.monitoring import health, heartbeat, notifications
from provd.web.operations import api as operations_api
from provd.web.operations import operation, repair, unfinished_steps
from provd.web.overview import page as all_hosts
from provd.web.provisioning import (
    add,
    answer_preview,
    boot_progress,
    manual_install,
    rebuild,
    rehearsal,
    remove,
    selftest,
    system_disks,
    wipe,
)
from provd.web.recovery import forecast, move, next_step, replace
from provd.web.recovery import forecast_page as recovery_page
from provd.web.recovery import runbook as recovery_sheet
from provd.web.rendering import Pages
from provd.web.settings import api as settings_api
from provd.web.settings import page as settings_page
from provd.web.updates import api, history_api, rollout, schedule
from provd.web.updates import page as updates_page
lazy from provd.web.monitoring.metrics import exposition  # loads prometheus-client only if it is needed

ROWS_AT_ONCE = 200
"""The maximum number of activity rows in one chunk of the event stream."""


class IdConverter(IntegerConverter):
    """A URL converter that accepts a row id as ASCII digits, within SQLite's range."""

    regex = "[0-9]+"

    def __init__(self, map: Map) -> None:
        super().__init__(map, min=1, max=2**53)


def create_app(parts: Parts) -> QuartTrio:
    """Return the Quart app with all pages, API routes, error handlers and security checks registered."""
    app = QuartTrio("provd", static_folder=None, template_folder=None)
    app.url_map.converters["id"] = IdConverter
    errors.install(app)
    server = parts.config.server
    https = parts.config.https
    request_security.install(
        app,
        request_security.SecurityConfig(
            public_url=parts.config.dashboard_url,
            https_only=https.enabled,
            https_url=lambda: parts.config.known_https_url,
            may_have_proxy=not https.url,
            trusted_proxies=[str(address) for address in https.trusted_proxies],
            allowed_hosts=server.host_headers,
            auth=server.auth,
        ),
        parts.app_state,
        AccountLogin(parts.proxmox.connection, parts.store, lambda: parts.config.proxmox.sign_in),
    )
    compression.install(app)
    app.register_blueprint(
        boot.blueprint(
            parts.provisioning.callbacks.boot_scripts,
            parts.provisioning.callbacks.installer_requests,
            parts.provisioning.callbacks.live_reports,
        )
    )
    app.register_blueprint(
        boot_files.blueprint(
            parts.baremetal.boot.files,
            parts.provisioning.callbacks.boot_scripts,
            base_url=lambda: parts.baremetal.boot.base_url(server),
            mac_of=parts.baremetal.boot.neighbours.mac_of,
            on_contact=parts.baremetal.boot_policy.on_contact,
        )
    )
    app.register_blueprint(hosts_api.blueprint(parts))
    app.register_blueprint(operations_api.blueprint(parts))
    app.register_blueprint(
        boot_progress.blueprint(
            parts.app_state,
            parts.baremetal.boot_tracker,
            parts.baremetal.boot.recorder,
            partial(operation_view, parts),
        )
    )
    app.register_blueprint(power.blueprint(parts.baremetal.power))
    app.register_blueprint(boot_once.blueprint(parts.baremetal.tool_starter))
    pages = Pages(
        parts.server_types,
        parts.store,
        lambda known: navigation.counts(parts, known),
        parts.app_state.page_signal,
    )
    app.extensions[errors.ERROR_PAGE] = pages.error
    app.register_blueprint(images.blueprint(parts.baremetal.image_jobs, pages))
    app.register_blueprint(
        image_downloads.blueprint(parts.config, parts.baremetal.image_jobs, parts.proxmox.connection.survey)
    )
    app.register_blueprint(
        doctor.blueprint(
            parts.admin.doctor, parts.monitoring.notifier, pages, lambda: readiness.doctor_checks(parts)
        )
    )
    app.register_blueprint(notifications.blueprint(parts.monitoring.notifier))
    app.register_blueprint(heartbeat.blueprint(parts))
    logins = command_logins.Logins()
    app.register_blueprint(command_logins.blueprint(parts.app_state, logins))
    app.register_blueprint(access.blueprint(parts.config, parts.app_state, pages, logins))
    app.register_blueprint(accounts.blueprint(parts.app_state))
    app.register_blueprint(database_dump.blueprint(parts.store))
    app.register_blueprint(cluster.blueprint(parts, pages))
    app.register_blueprint(add_page.blueprint(parts, pages))
    app.register_blueprint(first_steps.blueprint(parts))
    app.register_blueprint(connection.blueprint(parts))
    app.register_blueprint(add.blueprint(parts, pages))
    app.register_blueprint(manual_install.blueprint(parts, pages))
    app.register_blueprint(rollout.blueprint(parts))
    app.register_blueprint(api.blueprint(parts))
    app.register_blueprint(history_api.blueprint(parts))
    app.register_blueprint(updates_page.blueprint(parts, pages))
    app.register_blueprint(move.blueprint(parts))
    app.register_blueprint(infrastructure_guests.blueprint(parts))
    app.register_blueprint(forecast.blueprint(parts))
    app.register_blueprint(schedule.blueprint(parts))
    app.register_blueprint(security.blueprint(parts.config, pages))
    for page in (
        answer_preview,
        declared_hosts,
        unfinished_steps,
        repair,
        rebuild,
        readiness,
        status,
        system_disks,
        wipe,
    ):
        app.register_blueprint(page.blueprint(parts))
    for page in (edit, health, inventory, profile, self_backup, remove, report_api, running_system):
        app.register_blueprint(page.blueprint(parts))
    for page in (all_hosts, host, operation, recovery_page, recovery_sheet, saved_files):
        app.register_blueprint(page.blueprint(parts, pages))
    app.register_blueprint(settings_api.blueprint(parts))
    app.register_blueprint(settings_page.blueprint(parts, pages))
    for page in (rehearsal, replace, next_step, selftest, config_backup):
        app.register_blueprint(page.blueprint(parts))
    app.register_blueprint(assets.blueprint())
    app.register_blueprint(manual.blueprint(pages))
    app.register_blueprint(api_docs.blueprint(app, pages, parts.config.dashboard_url))
    idempotency.install(app, parts.store, parts.seal)

    @app.errorhandler(HTTPStatus.NOT_FOUND)
    async def unknown_path(error: HTTPException) -> Response:
        """Respond with 404: a dashboard page if a signed-in user asks for a page, else a bare error."""
        if "visitor" not in g or request.path.startswith(errors.FOR_PROGRAMS):
            return errors.refusal(HTTPStatus.NOT_FOUND, error.description or "")
        return await pages.missing(NotFound(f"there is no page {request.path}"))

    @app.after_request
    async def tell_pages(response: Response) -> Response:
        """Make the open pages refresh after a successful request that can change something.

        Some requests change only what is in memory, like a check of the doctor or a login request.
        """
        is_read = request.method in ("GET", "HEAD", "OPTIONS") or "dry_run" in request.args
        if not is_read and response.status_code < HTTPStatus.BAD_REQUEST:
            parts.app_state.page_signal.notify()
        return response

    feed = event_stream.Feed(
        frames_after=lambda last: parts.store.read_cached(frames_after, last),
        bounds=lambda: parts.store.read(activity.bounds),
        change_signal=parts.app_state.page_signal,
        downloads=event_stream.DownloadFeed(
            current=lambda: [
                boot_progress.progress_view(download) for download in parts.baremetal.downloads.current()
            ],
            change_signal=parts.baremetal.downloads.change_signal,
        ),
    )

    @app.get("/events")
    @endpoint
    async def stream_events(
        *,
        last_id: Annotated[str | None, Header("Last-Event-ID"), "The last id that the client has."] = None,
        after: Annotated[str | None, "The same, for clients that cannot send the header."] = None,
        changes: Annotated[bool, "Also send `changed` whenever anything may have changed."] = False,
    ) -> Annotated[Response, Media("text/event-stream")]:
        """Stream events.

        `activity` has an activity row, and `progress` reports a download. `beat` comes after 10 seconds of
        silence. After `reset`, events are missing: load everything again.
        """
        known = event_stream.parse_event_id(last_id or after)
        return event_stream.event_response(feed, known, still_valid=g.still_valid, changes=changes)

    @app.get("/metrics")
    @endpoint
    async def show_metrics() -> Annotated[
        Response, Media("text/plain"), Media("application/openmetrics-text")
    ]:
        """Show metrics for Prometheus."""
        write = await trio.to_thread.run_sync(lambda: exposition)  # The first use imports it.
        body, content_type = write(parts, request.headers.get("Accept", ""))
        return Response(body, content_type=content_type)

    return app


def frames_after(db: Db, last_id: int) -> event_stream.Frames | None:
    """Return the next batch of activity rows after `last_id` as server-sent events, or None if none."""
    return event_stream.encode_history(activity.after(db, last_id, ROWS_AT_ONCE), activity_view)
