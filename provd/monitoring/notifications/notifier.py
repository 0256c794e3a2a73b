"""Notifies people and programs about what happened to hosts. Nothing else ever waits for it.

The activity log is the outbox. Each target reads it in a task of its own, and the database has the last row
that was delivered. So notifications survive restarts, and an unreachable target delays only itself. A crash
between a delivery and its commit repeats that notification.

People get the first event at once. Later ones wait for `PAUSE_SECONDS` and arrive in one message, so that 30
hosts do not cause 30 messages. Programs get each event in a request of its own.
"""

import hashlib
import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import timedelta
from functools import partial
from pathlib import Path

import trio
from attrs import evolve, frozen

from provd.config.notify import NotifyTarget
from provd.config.provisioning import Config, read_credential
from provd.domain.activity import Activity, Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob, JobVerdict
from provd.domain.errors import ConfigError, Invalid, NotFound, NotificationFailed, StoreUnavailable
from provd.domain.hosts import OperationId
from provd.domain.notifications import ENDS, Topic
from provd.domain.operations import Operation
from provd.domain.text.secrets import Secret
from provd.monitoring.notifications import apprise_client, webhook
from provd.monitoring.notifications.messages import TEST, News, message_of, news_of, without_details
from provd.monitoring.notifications.outbox import OLDEST, Batch, Outbox, Standing, identity
from provd.monitoring.notifications.refusals import Overtaker
from provd.monitoring.notifications.update_results import with_result
from provd.operations.supervisor import keep_running
from provd.store import activity, operations
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.change_signal import ChangeSignal
from provd.store.database import Db, now, timestamp
from provd.store.host_changes import AppState, Change
from provd.store.monitoring import notifications
from provd.store.monitoring.notifications import DeliveryProgress
from provd.store.retry import retry_delay
from provd.system.http.http_client import open_client

PAUSE_SECONDS = 60.0
"""The minimum time between two messages to a person."""
SEND_SECONDS = 60.0
PLAIN_ATTEMPTS = 3
"""After so many failures, provd looks for a way past a notification that its target refuses."""

NOTIFY = BackgroundJob(
    name="notify",
    done="delivered its notifications to {subject}",
    every=timedelta(minutes=10),
    overdue_after=timedelta(hours=1),
    catch_up=timedelta(minutes=20),
    advice="Check the URL of this target, and that its service runs.",
    label="Send a test",
    command="provd settings test notify.{subject}",
    href="/doctor#notifications-title",
)


@frozen(kw_only=True)
class Recipient:
    """A recipient of notifications, with the topics that it subscribes to."""

    name: str
    topics: frozenset[Topic]
    url: Secret
    """An apprise URL, or that of a webhook."""
    key: bytes | None = None
    """The key that signs the requests to a webhook, or None for an apprise URL."""


def read_targets(config: Config, credentials: Path | None) -> Sequence[Recipient]:
    """Return the configured notification targets, with their secrets from files or systemd credentials.

    Raises `ConfigError`.
    """
    return [read_target(name, section, credentials) for name, section in config.notify.items()]


def read_target(name: str, section: NotifyTarget, credentials: Path | None) -> Recipient:
    """Build a target, reading its URL or webhook secret from the section, a file or a systemd credential.

    Raises `ConfigError`.
    """
    key = None
    credential = f"notify-{name}"
    if section.webhook is None:
        url = section.url or read_credential(section.url_file, credential, credentials)
        if url is None:
            raise ConfigError(
                f"notify.{name}: url, url_file or the systemd credential {credential} is missing"
            )
    else:
        url = section.webhook
        secret = section.secret or read_credential(section.secret_file, credential, credentials)
        if secret is None:
            raise ConfigError(
                f"notify.{name}: secret, secret_file or the systemd credential {credential} is missing"
            )
        try:
            key = webhook.parse_key(secret)
        except Invalid as exc:
            raise ConfigError(f"notify.{name}: the secret {exc}") from exc
    return Recipient(name=name, topics=frozenset(section.events), url=url, key=key)


class Notifier:
    """Delivers the events of the activity log to all notification targets."""

    def __init__(self, app_state: AppState, targets: Sequence[Recipient], dashboard_url: str) -> None:
        self.targets: Mapping[str, Recipient] = {target.name: target for target in targets}
        self._app_state = app_state
        self._dashboard_url = dashboard_url
        _, self._newest = app_state.store.read(activity.bounds)
        self._outboxes: dict[str, Outbox] = {}
        self._is_unsaved = False
        self.standing: Standing = tuple
        """Returns the problems that exist now. The layers above know them, and set this."""
        self._works = ChangeSignal()
        """Signals that a test has succeeded, so that deliveries do not wait for their next attempt."""
        self._replaced = ChangeSignal()
        app_state.background_jobs.add(ScheduledJob(NOTIFY, subjects=lambda: self.targets))

    def use(self, targets: Sequence[Recipient]) -> None:
        """Replace the targets. A new one gets the problems that exist, and what happens from now on."""
        if (by_name := {target.name: target for target in targets}) != self.targets:
            self.targets = by_name
            _, self._newest = self._app_state.store.read(activity.bounds)
            self._replaced.notify()

    def progress(self) -> Mapping[str, DeliveryProgress]:
        """Return how far the delivery to each target has come, by name.

        It is from memory if possible, because the database may be unavailable.
        """
        known = {name: outbox.progress for name, outbox in self._outboxes.items()}
        return known or self._app_state.store.read_cached(notifications.progress)

    @property
    def reaches_nobody(self) -> bool:
        """Whether there are targets for alerts, and the delivery to each one is overdue."""
        jobs = self._app_state.background_jobs.statuses_of(NOTIFY)
        verdicts = {job.verdict for job in jobs if Topic.ATTENTION in self.targets[job.subject].topics}
        return verdicts == {JobVerdict.OVERDUE}

    async def serve(self) -> None:
        """Deliver notifications until cancelled."""
        targets = self.targets
        while True:
            replaced = self._replaced.next()
            before = targets
            targets = self.targets
            self._outboxes = {
                name: self._outbox(target, before.get(name)) for name, target in targets.items()
            }
            if self.progress():
                await self._save()
            async with trio.open_nursery() as nursery:
                for target in targets.values():
                    work = partial(self._serve_target, target)
                    nursery.start_soon(keep_running, self._app_state, f"notify.{target.name}", work)
                await replaced.wait()
                nursery.cancel_scope.cancel(reason="the targets changed")

    async def test(self, name: str) -> None:
        """Send a test message now. Raises `NotFound` or `NotificationFailed`."""
        if (target := self.targets.get(name)) is None:
            raise NotFound(f"there is no notification target {name!r}")
        at = now()
        document = {"type": "notification.test", "timestamp": timestamp(at), "data": {"text": TEST.text}}
        with deadline():
            if target.key is None:
                await apprise_client.send(target.url, TEST)
            else:
                await post(target, f"test_{at.timestamp():.3f}", document)
        if (outbox := self._outboxes.get(name)) is not None and outbox.progress.error:
            outbox.check_for_gap()
            await self._note_success(outbox)
        self._works.notify()

    def _outbox(self, target: Recipient, before: Recipient | None) -> Outbox:
        """Return a target's existing outbox if it equals `before`, else a new one that keeps the progress.

        Other topics begin now, unless something is undelivered. Another URL may be another person, so it gets
        the existing problems again.
        """
        if target == before and target.name in self._outboxes:
            return self._outboxes[target.name]
        topics = frozenset(map(str, target.topics))
        progress = self.progress().get(target.name) or DeliveryProgress(
            target=target.name, last_id=self._newest, topics=topics
        )
        if progress.topics and progress.topics != topics:
            last_id = progress.last_id if progress.error else self._newest
            progress = evolve(progress, last_id=last_id, is_behind=True)
        if before is not None and before.url != target.url:
            progress = evolve(progress, is_behind=True)
        return Outbox(
            app_state=self._app_state,
            one_by_one=target.key is not None,
            progress=evolve(progress, topics=topics),
        )

    async def _serve_target(self, target: Recipient) -> None:
        """Deliver the outbox of one target until cancelled, retrying failures with growing pauses."""
        outbox = self._outboxes[target.name]
        overtaker = Overtaker(outbox, partial(self._deliver, target))
        attempts = 0
        while True:
            changed = self._app_state.news_signal.next()
            works = self._works.next()
            batch = outbox.next(self.standing)
            if not batch.lines and (outbox.one_by_one or not batch.expired):
                self._is_unsaved |= outbox.progress.is_behind != batch.is_behind or bool(batch.expired)
                outbox.remove(batch)
                if self._is_unsaved:
                    await self._save()
                await self._app_state.background_jobs.report(NOTIFY, target.name, error=outbox.progress.error)
                with trio.move_on_after(NOTIFY.every.total_seconds() if batch.is_last else 0):
                    await changed.wait()
                continue
            try:
                if overtaker.is_delivered(batch):
                    overtaker.remove(batch)
                    continue
                if attempts < PLAIN_ATTEMPTS:
                    await self._deliver(target, batch)
                elif not await self._get_past(target, batch, overtaker):
                    continue
                overtaker.remove(batch)
            except NotificationFailed as exc:
                attempts += 1
                pause = retry_delay(attempts)
                if isinstance(exc, webhook.EventRefused):  # The next event should not wait for long.
                    pause = min(pause, PAUSE_SECONDS * overtaker.refusals)
                await self._note_failure(outbox, str(exc), pause)
            else:
                attempts = 0
                pause = PAUSE_SECONDS if target.key is None else 0.0
                await self._note_success(outbox)
            with trio.move_on_after(pause):
                await works.wait()

    async def _get_past(self, target: Recipient, batch: Batch, overtaker: Overtaker) -> bool:
        """Try again a batch that keeps failing, and return whether it is done with.

        If the target only refuses this batch, a person gets its titles, and a program a later event. Raises
        `NotificationFailed` if nothing gets through.
        """
        try:
            await self._deliver(target, batch)
        except NotificationFailed as exc:
            failure = exc
        else:
            return True
        if target.key is None:
            await self._deliver(target, batch, has_details=False)
            return True
        if not isinstance(failure, webhook.EventRefused):
            raise failure
        if overtaker.is_hopeless(batch):
            message = (
                f"{target.name} takes later events, but not this one ({failure}): {batch.lines[0].message}"
            )
            await self._save(
                NewActivity(event=Event.NOTIFICATION_FAILED, message=message, level=Level.WARNING)
            )
            return True
        if not await overtaker.overtake(batch, self.standing):
            raise failure
        return False

    async def _deliver(self, target: Recipient, batch: Batch, *, has_details: bool = True) -> None:
        """Send a batch to the target: as one apprise message, or its first event as a webhook request.

        Raises `NotificationFailed`.
        """
        url = self._dashboard_url
        news = self._app_state.store.read(
            lambda db: [
                with_result(db, news_of(line, operation_of(db, line.operation_id), url))
                for line in batch.lines
            ]
        )
        with deadline():
            if target.key is None:
                message = message_of([*map(_dated, news)], batch.expired, url)
                await apprise_client.send(
                    target.url, message if has_details else without_details(news, message, batch.expired)
                )
            else:
                await post(target, _message_id(news[0].line), document_of(news[0]))

    async def _note_success(self, outbox: Outbox) -> None:
        """Save that a delivery has succeeded, and report it to the background job.

        If it had failed before, log that it works again.
        """
        before = outbox.progress
        outbox.progress = evolve(before, delivered_at=now(), error="")
        message = f"notifications to {before.target} work again"
        await self._save(
            NewActivity(event=Event.NOTIFICATION_WORKS, message=message) if before.error else None
        )
        await self._app_state.background_jobs.report(NOTIFY, before.target)

    async def _note_failure(self, outbox: Outbox, error: str, pause: float) -> None:
        """Save that a delivery has failed, and report it to the background job.

        The same error is logged only once.
        """
        name = outbox.progress.target
        if outbox.progress.error != error:
            outbox.progress = evolve(outbox.progress, error=error)
            message = f"{name} was not notified, next attempt in {pause:.0f} s: {error}"
            await self._save(
                NewActivity(event=Event.NOTIFICATION_FAILED, message=message, level=Level.WARNING)
            )
        await self._app_state.background_jobs.report(NOTIFY, name, error=error)

    async def _save(self, note: NewActivity | None = None) -> None:
        """Save the progress of all targets, and log `note`.

        If the database is unavailable, deliveries go on and it is saved later.
        """
        targets = [outbox.progress for outbox in self._outboxes.values()]

        def write(change: Change) -> None:
            notifications.replace_progress(change.db, targets)
            if note is not None:
                change.note(note)

        self._is_unsaved = False
        try:
            await self._app_state.change(write)
        except StoreUnavailable:
            self._is_unsaved = True


def _dated(news: News) -> News:
    """Return the item with its date added to the title if it is from the log and at least a day old."""
    if news.id and now() - news.at >= OLDEST:
        return evolve(news, title=f"{news.title} ({news.at:%Y-%m-%d})")
    return news


def _message_id(line: Activity) -> str:
    """Return the webhook message ID for an activity row. It stays the same in further attempts.

    It includes the time, because a restored database may use the number of a row again.
    """
    if line.id and not line.alert_id:
        return f"event_{line.id}_{line.at.timestamp():.0f}"
    return f"event_{hashlib.sha256(identity(line).encode()).hexdigest()[:24]}"


@contextmanager
def deadline() -> Iterator[None]:
    """Limit the block to `SEND_SECONDS`, and raise `NotificationFailed` if it takes longer."""
    try:
        with trio.fail_after(SEND_SECONDS):
            yield
    except trio.TooSlowError as exc:
        raise NotificationFailed(f"no answer within {SEND_SECONDS:.0f} s") from exc


def operation_of(db: Db, operation_id: OperationId | None) -> Operation | None:
    return operations.get(db, operation_id) if operation_id is not None else None


async def post(target: Recipient, message_id: str, document: Mapping[str, object]) -> None:
    """Send the document to a webhook target as signed JSON. Raises `NotificationFailed`."""
    assert target.key is not None, "it is a webhook"
    async with open_client() as client:
        await webhook.send(client, target.url, target.key, message_id, json.dumps(document).encode())


def document_of(news: News) -> Mapping[str, object]:
    """Return the JSON payload of the webhook request for an event."""
    return {
        "type": news.event,
        "timestamp": timestamp(news.at),
        "data": {
            "topic": news.topic,
            "title": news.title,
            "text": news.text,
            "url": news.url,
            "hostname": news.line.hostname,
            "host_id": news.line.host_id,
            "operation_id": news.line.operation_id,
            "unfinished_steps": [
                {"step": step.step, "message": step.message} for step in news.unfinished_steps
            ],
            "concern": _alert_of(news.line),
        },
    }


def _alert_of(line: Activity) -> Mapping[str, str] | None:
    """Return the alert part of a webhook payload: ID, name, subject, and whether it began, worsened or ended.

    Return None if the row is about no alert.
    """
    name, _, subject = line.alert_id.partition(":")
    if line.event in ENDS:
        change = "ended"
    elif line.event == Event.ALERT_WORSE:
        change = "worse"
    else:
        change = "began"
    return {"id": line.alert_id, "name": name, "subject": subject, "change": change} if name else None
