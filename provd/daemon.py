"""Runs the daemon. `servers` and `loops` list its tasks, and `start_tasks` starts them."""

import fcntl
import logging
import os
import resource
import signal
import ssl
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, nullcontext
from datetime import datetime, timedelta
from functools import partial
from importlib import import_module
from pathlib import Path
from socket import socket

import trio
from attrs import evolve, frozen

from provd.admin.doctor.direct_https import update_direct_https
from provd.admin.self_backup import swap
from provd.admin.settings.layers import with_stored
from provd.baremetal.images.tool_access import ServedFiles
from provd.baremetal.pxe import boot_servers
from provd.cluster.guests import temporary_options
from provd.config.provisioning import Config
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.errors import InUse, Refused
from provd.host_os.config_backup.storage import spool
from provd.host_os.config_backup.storage.cleanup import SavedFilesCleanup, confirmed_time
from provd.monitoring.health import self_checks
from provd.monitoring.health.watch import WATCH
from provd.monitoring.notifications import certificates, pending_updates
from provd.operations.scheduler import run_background_jobs
from provd.operations.supervisor import keep_running, keep_serving, reporting_errors
from provd.parts import Parts
from provd.provisioning.hosts.hardware_history import NodeHardware
from provd.recovery.repair.late_downloads import LateDownloads
from provd.recovery.repair.old_systems import OldSystems
from provd.status.alerts import findings_of
from provd.status.late_boots import log_late_boots
from provd.store import activity
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.cluster import rejoins
from provd.store.database import Db, now
from provd.store.host_os import config_backup, removed_hosts
from provd.store.reserve import fill_reserve
from provd.store.retry import until_available
from provd.store.run_marker import RunMarker, StateDoubt, runtime_dir
from provd.system import systemd
from provd.system.http import certificate, local_socket
from provd.system.runtime import REAL, Runtime
from provd.web import extension
from provd.web.admin.running import reload_blocker
from provd.web.admin.status import watch_health
from provd.web.app import create_app
from provd.web.http import first_access, image_server, server
from provd.web.http.account_sessions import AccountSessions
from provd.web.http.tls import https_context, own_certificate
from provd.wiring import open_parts

log = logging.getLogger("provd")

PRUNE = BackgroundJob(
    name="history",
    done="cleaned up its database",
    every=timedelta(hours=1),
    retry=timedelta(minutes=1),
    overdue_after=timedelta(days=1),
)


@frozen
class Listeners:
    """The daemon's listening sockets.

    They stay open while the parts are built again, so clients wait. Servers get duplicates to close.
    """

    web: Sequence[socket]
    images: socket
    commands: socket


Serve = Callable[..., Awaitable[None]]
Loop = Callable[[], Awaitable[object]]

# The stages of the start, in their order. That of a server is also its name in the log.
OPERATIONS = "the operations"
IMAGES = "the image server"
PXE = "PXE boot"
WEB = "the web server"
COMMANDS = "the server for commands"
READY = "ready"


def servers(
    parts: Parts, listeners: Listeners, tls: ssl.SSLContext | None
) -> Iterator[tuple[str, Serve | None]]:
    """Yield the servers in their start order, with None for one that is off.

    Each is built only when the one before it listens, so that DHCP does not wait for the web app.
    """
    baremetal = parts.baremetal

    # HTTP: kernels, initrds and ISOs
    files = ServedFiles(
        baremetal.installer_access, baremetal.tool_starter.tool_access, baremetal.image_samples
    )
    images = partial(image_server.serve, files, baremetal.downloads)
    yield IMAGES, with_duplicate_sockets(images, [listeners.images])

    # DHCP and TFTP
    on_change = parts.app_state.page_signal.notify
    pxe = partial(boot_servers.serve, parts.config, baremetal.boot, baremetal.boot_policy, on_change)
    yield PXE, pxe if parts.config.pxe.enabled else None

    # HTTP and HTTPS: pages, API, boot scripts and answer files. The local socket serves the same app.
    app = create_app(parts)
    extension.install(app, parts.environ)
    yield WEB, with_duplicate_sockets(partial(server.serve, app, tls=tls), listeners.web)
    yield COMMANDS, with_duplicate_sockets(partial(server.serve, app), [listeners.commands])


def loops(parts: Parts) -> Mapping[str, Mapping[str, Loop]]:
    """Return the loops by their names, under the stage before which they start."""
    app_state = parts.app_state
    baremetal = parts.baremetal
    monitoring = parts.monitoring
    self_backup = parts.admin.self_backup
    updates = parts.updates
    return {
        OPERATIONS: {
            "the measurement of delays": parts.loop_delay.measure,
        },
        IMAGES: {
            "the activity log": app_state.serve,
            "the conversion of old data": parts.admin.conversions.serve,
            "the boot progress": baremetal.boot_tracker.serve,
            "the reset of hanging machines": baremetal.network_start.watch,
            "the log of late boots": partial(log_late_boots, parts),
        },
        PXE: {
            "the record of boot loaders": baremetal.loader_records.serve,
            **({"the search for shim": baremetal.shim_finder.serve} if parts.config.pxe.enabled else {}),
        },
        WEB: {
            "the inventory's outbox": parts.provisioning.inventory.serve,
            "the cluster watch": monitoring.cluster_monitor.serve,
            "the watch of the nodes": monitoring.node_watch.serve,
            "the list of guests": monitoring.node_watch.guests.serve,
            "the renewal of the API token": parts.proxmox.own_token.serve,
            "the notifications": monitoring.notifier.serve,
            "the alarms": partial(monitoring.alerting.serve, partial(findings_of, parts)),
            "the search for newer backups": self_backup.copies.search_while_off,
            "the lock-out of the former provd": self_backup.handover.serve,
            "the check for a takeover": self_backup.copies.lockout.serve,
            "the schedule of updates": updates.scheduler.serve,
            "the preview of reboots": updates.restart_previews.serve,
            "the clean-up of test machines": parts.provisioning.selftest_machines.serve,
            "the notification of pending updates": partial(
                pending_updates.serve, app_state, updates.pending.nodes
            ),
        },
        READY: {
            "the watchdog": partial(systemd.feed_watchdog, systemd.watchdog_interval(parts.environ)),
            "the background jobs": partial(run_background_jobs, app_state),
            "the sign-in link": partial(
                first_access.offer_first_sign_in, parts.config, app_state, parts.proxmox.access
            ),
            "the check of URL and clock": parts.admin.background_checks.watch,
            "the health check": partial(watch_health, parts),
        },
    }


async def run(
    config: Config,
    environ: Mapping[str, str] = os.environ,
    runtime: Runtime = REAL,
    on_ready: Callable[[Parts], None] = lambda _: None,
) -> None:
    """Run the daemon until SIGTERM or SIGINT. Raises `ProvdError` if it cannot start.

    `on_ready` gets the parts when they serve, also after changed settings have built them again.
    """
    runtime.install()
    # Every connection and transfer needs a file descriptor. The usual soft limit is 1024.
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with (
        lock_state_dir(config.paths.state_dir),
        closing(server.listen(config.server.listen)) as web_socket,
        closing(server.listen(config.server.image_listen)) as image_socket,
        closing(server.listen(config.https.listen)) if config.https.listen else nullcontext() as https_socket,
        local_socket.listen(local_socket.socket_path(config.paths.state_dir, environ)) as command_socket,
    ):
        listeners = Listeners(
            [web_socket, https_socket] if https_socket else [web_socket], image_socket, command_socket
        )
        while True:
            if swap.finish(config.paths):
                log.info("starting with the state of a recovered backup")
                config = with_stored(config, environ)
            if (changed := await run_parts(config, environ, listeners, runtime, on_ready)) is None:
                break
            config = changed
    log.info("stopped; running operations resume at the next start")


async def run_parts(
    config: Config,
    environ: Mapping[str, str],
    listeners: Listeners,
    runtime: Runtime,
    on_ready: Callable[[Parts], None],
) -> Config | None:
    """Build the parts, and run all servers and background tasks until a signal or a change of the settings.

    Returns the configuration for which the parts are to be built again, or None after a signal.
    """
    changed = None
    spool.DIRECTORY.set(config.paths.state_dir)
    if config.pxe.enabled:  # The first DHCP reply must not block the event loop.
        await trio.to_thread.run_sync(import_module, "provd.baremetal.pxe.dhcp.scapy_layers")
    tls = https_context(config) if config.https.enabled else None
    if tls is not None:
        fingerprint = certificate.fingerprint(served_certificate(config).read_bytes())
        config = evolve(config, certificate_fingerprint=fingerprint)
    async with open_parts(config, environ) as parts, trio.open_nursery() as services:
        add_background_jobs(parts, https_expiry(config))
        await start_tasks(services, parts, runtime, listeners, tls)
        log.info("listening on %s, web interface at %s", config.server.listen, config.dashboard_url)
        systemd.notify("READY=1")
        on_ready(parts)
        due = partial(parts.admin.settings.wait_until_due, partial(reload_blocker, parts))
        changed = await keep_running(parts.app_state, "the watch of the settings", due)
        await trio.lowlevel.checkpoint_if_cancelled()  # A signal to stop wins.
        log.info("applying the changed settings: %s", ", ".join(parts.admin.settings.pending) or "all")
        services.cancel_scope.cancel(reason="the settings changed")
    return changed


async def start_tasks(
    nursery: trio.Nursery, parts: Parts, runtime: Runtime, listeners: Listeners, tls: ssl.SSLContext | None
) -> None:
    """Resume the operations, then start each server after the loops that precede it.

    The supervisor starts a task again after an error, so that only a failure to start ends the daemon.
    """
    app_state = parts.app_state
    loop_table = loops(parts)

    def start_loops(before: str) -> None:
        for name, loop in loop_table.get(before, {}).items():
            nursery.start_soon(keep_running, app_state, name, loop)

    start_loops(before=OPERATIONS)
    await nursery.start(stop_on_signal, runtime, nursery.cancel_scope, parts)
    watch_types = partial(parts.server_types.watch, partial(report_server_types, parts))
    await nursery.start(keep_serving, app_state, "the watch of server-types.yaml", watch_types)
    await first_access.accept_environment_token(app_state, parts.environ)
    await first_access.follow_configured_cluster(app_state, parts.proxmox.connection)

    # Before any machine can ask what to boot.
    await nursery.start(resume_operations, parts, RunMarker(runtime_dir(parts.environ), parts.store))
    for name, serve in servers(parts, listeners, tls):
        start_loops(before=name)
        if serve is not None:
            await nursery.start(keep_serving, app_state, name, serve)
    await update_direct_https(parts.config)  # Before the first sign-in link is made.
    start_loops(before=READY)


def add_background_jobs(parts: Parts, https_end: datetime | None) -> None:
    """Register the background jobs that no part has added itself."""
    app_state = parts.app_state
    reader = parts.host_os.system_reader
    connection = parts.proxmox.connection
    check_certificates = partial(certificates.check, app_state, parts.monitoring.cluster_monitor, https_end)
    self_checks.add_background_jobs(app_state)
    for job in (
        ScheduledJob(WATCH),
        ScheduledJob(pending_updates.ANNOUNCING),
        ScheduledJob(certificates.CERTIFICATES, lambda _: check_certificates(), at_start=True),
        ScheduledJob(PRUNE, lambda _: prune(parts), at_start=True),
        NodeHardware(app_state, connection, reader.admin).scheduled_job,
        AccountSessions(app_state, connection).scheduled_job,
        temporary_options.scheduled_job(app_state, reader.admin),
        OldSystems(parts.sequencer.services, parts.operations).scheduled_job,
        LateDownloads(app_state, reader.admin, parts.operations).scheduled_job,
        *SavedFilesCleanup(reader.backup_files, reader.archives, connection.clock_doubt).scheduled_jobs,
    ):
        app_state.background_jobs.add(job)


def with_duplicate_sockets(serve: Serve, sockets: Sequence[socket]) -> Serve:
    """Wrap `serve` so that each start gets new duplicates of the sockets, because a server closes them."""
    return lambda task_status: serve([listener.dup() for listener in sockets], task_status=task_status)


def served_certificate(config: Config) -> Path:
    """Return the path of the HTTPS certificate: the configured file, or else provd's own."""
    return config.https.certificate_file or own_certificate(config)


def https_expiry(config: Config) -> datetime | None:
    """Return when the HTTPS certificate expires, or None if HTTPS is off."""
    return certificate.expiry(served_certificate(config)) if config.https.enabled else None


@contextmanager
def lock_state_dir(state_dir: Path) -> Iterator[None]:
    """Lock the state directory for the block. Raises `InUse` if another provd is running with it.

    The kernel releases the lock when the process ends.
    """
    _require_writable(state_dir)
    with (state_dir / "provd.lock").open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as exc:
            raise InUse(
                f"another provd is running with the state directory {state_dir}. Stop it first"
            ) from exc
        yield


def _require_writable(state_dir: Path) -> None:
    """Create the state directory if it is missing. Raises `Refused` unless this user can write to it."""
    try:
        state_dir.mkdir(mode=0o700, parents=True, exist_ok=True)
    except OSError as error:
        problem = f"cannot create the state directory {state_dir}: {error.strerror}"
    else:
        if os.access(state_dir, os.W_OK | os.X_OK):
            return
        problem = f"cannot write to the state directory {state_dir}"
    raise Refused(
        f"{problem}. Set paths.state_dir in the configuration file to a directory that this user can write to"
    )


async def report_server_types(parts: Parts) -> None:
    """Apply the deadlines of a reloaded server-types.yaml, and log the reload.

    An invalid file is logged as an error, and the previous types stay active.
    """
    parts.baremetal.deadlines.update()
    if parts.server_types.problem is None:
        new_activity = NewActivity(event=Event.SERVER_TYPES_RELOADED, message="reloaded server-types.yaml")
    else:
        new_activity = NewActivity(
            event=Event.SERVER_TYPES_REFUSED,
            message="server-types.yaml is invalid. The previous version stays active. "
            f"{parts.server_types.problem}",
            level=Level.ERROR,
        )
    await parts.app_state.note(new_activity)


async def resume_operations(
    parts: Parts, marker: RunMarker, *, task_status: trio.TaskStatus[None] = trio.TASK_STATUS_IGNORED
) -> None:
    """Resume operations, or pause them and the rollout if the database may be out of date.

    Then it keeps `marker` up to date and drives rollouts, until cancelled.
    """
    doubt = marker.doubt()
    parts.operations.resume(paused=doubt.paused if doubt else ())
    task_status.started()

    async def pause(reason: str) -> None:
        await parts.operations.pause(reason)
        await parts.updates.rollouts.pause(reason)

    async def save_doubt(doubt: StateDoubt) -> None:
        await parts.operations.save_pause(doubt.reason, doubt.paused)
        await parts.updates.rollouts.pause(doubt.reason)

    if doubt:
        # The next start trusts a database that is marked, so it must contain the pauses by then.
        await keep_running(parts.app_state, "the pause of all operations", partial(save_doubt, doubt))
    async with trio.open_nursery() as nursery:
        watch = partial(marker.serve, parts.app_state.change_signal, pause)
        nursery.start_soon(keep_running, parts.app_state, "the run marker", watch)
        nursery.start_soon(keep_running, parts.app_state, "the rollout", parts.updates.rollouts.serve)


async def prune(parts: Parts) -> None:
    """Delete old activity rows, old configuration backups and expired keys of failed joins.

    It also reserves the emergency disk space again.
    """

    def forget(confirmed: datetime | None, db: Db) -> None:
        """Delete the old rows.

        Keys and the backups of removed hosts expire only if the time is `confirmed`, which is None for a
        doubted clock.
        """
        activity.prune(db, now())
        if confirmed is not None:
            rejoins.forget_expired(db, confirmed)
            removed_hosts.expire(db, confirmed)
        config_backup.prune(db)

    confirmed = await confirmed_time(parts.proxmox.connection.clock_doubt)
    await until_available("the hourly clean-up", partial(parts.store.write, partial(forget, confirmed)))
    fill_reserve(parts.config.paths.state_dir)


async def stop_on_signal(
    runtime: Runtime,
    everything: trio.CancelScope,
    parts: Parts,
    *,
    task_status: trio.TaskStatus[None] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Handle signals: SIGTERM and SIGINT stop the daemon, and SIGHUP reloads server-types.yaml."""
    with runtime.open_signal_receiver(signal.SIGTERM, signal.SIGINT, signal.SIGHUP) as signals:
        task_status.started()
        async for number in signals:
            if number == signal.SIGHUP:
                with reporting_errors(parts.app_state, "the reload of server-types.yaml"):
                    parts.server_types.reload()
                    await report_server_types(parts)
                continue
            name = signal.Signals(number).name
            log.info("received %s, stopping", name)
            systemd.notify("STOPPING=1")
            everything.cancel(reason=name)
