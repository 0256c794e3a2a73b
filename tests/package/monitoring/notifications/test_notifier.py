"""Notifications through the real apprise to real servers, and their delivery after errors and restarts."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from itertools import count
from pathlib import Path

import pytest
import trio
import yaml

from deploy.lab.homelab import free_port
from package.monitoring.notifications.receivers import MailServer, WebServer
from package.monitoring.notifications.webhook_key import KEY, SECRET
from package.web.page_lab import config_in, register
from provd.config.provisioning import load_config
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import NotFound, NotificationFailed, Reason
from provd.domain.hosts import Host
from provd.domain.operations import Kind, Outcome
from provd.monitoring.notifications import notifier, webhook
from provd.parts import Parts
from provd.store import activity, operations
from provd.store.host_changes import Change
from provd.wiring import open_parts
from support.timeouts import TIMEOUT


@asynccontextmanager
async def provd_with(folder: Path, **notify: object) -> AsyncIterator[Parts]:
    """provd's parts with these targets. Again with the same folder: a restart."""
    path = config_in(folder)
    path.write_text(f"{path.read_text()}\n{yaml.safe_dump({'notify': notify})}")
    config = load_config(path, {"STATE_DIRECTORY": str(folder / "state")})
    with trio.fail_after(3 * TIMEOUT):
        async with open_parts(config, {}) as parts, trio.open_nursery() as nursery:
            nursery.start_soon(parts.monitoring.notifier.serve)
            yield parts
            nursery.cancel_scope.cancel()


async def ends(parts: Parts, *hosts: Host, outcome: Outcome = Outcome.FAILED) -> None:
    """A rebuild of each host ends."""
    reason = Reason("The installer did not start.", advice=["Attach a screen to <b>it</b>."])

    def write(change: Change) -> None:
        for host in hosts:
            operation = operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
            operations.close(change.db, operation.id, outcome, reason, change.at)
            change.note(
                NewActivity(
                    event=Event(f"operation.{outcome}"),
                    message="…",
                    host_id=host.id,
                    operation_id=operation.id,
                )
            )

    await parts.app_state.change(write)


async def noted(parts: Parts, event: Event) -> str:
    """The message of the first activity row with `event`."""
    while True:
        changed = parts.app_state.change_signal.next()
        if found := parts.store.read(lambda db: activity.with_events(db, 0, [event], 1)):
            return found[0].message
        await changed.wait()


async def test_people_are_notified_by_mail_and_ntfy(tmp_path: Path) -> None:
    """A message says which host, what happened, what to do and where to read more."""
    mail = MailServer()
    ntfy = WebServer()
    with mail.up(), ntfy.up():
        to_mail = f"mailto://127.0.0.1:{mail.port}?from=provd@example.org&to=anna@example.org&mode=insecure"
        async with provd_with(
            tmp_path,
            mail={"url": to_mail},
            phone={"url": f"ntfy://127.0.0.1:{ntfy.port}/machines", "events": ["failed"]},
        ) as parts:
            await ends(parts, await register(parts, "pve1"))
            letter = await mail.received()
            push = (await ntfy.received()).json
    text = letter.get_body(("plain",)).get_content()
    assert letter["Subject"] == push["title"] == "Rebuild of pve1 failed"
    for shown in (text, push["message"]):
        assert "The installer did not start. Attach a screen to <b>it</b>." in " ".join(shown.split())
        assert "http://127.0.0.1:8080/ops/1" in shown
    assert push["topic"] == "machines"


async def test_programs_get_each_event_signed_and_once(tmp_path: Path) -> None:
    """Also if they were down, or provd restarted meanwhile. Older events than the target are not sent."""
    hook = WebServer(free_port())
    target = {"webhook": f"http://127.0.0.1:{hook.port}/hook?token=hidden", "secret": SECRET}
    async with provd_with(tmp_path) as parts:
        hosts = [await register(parts, f"pve{n}", n) for n in range(1, 4)]
        await ends(parts, hosts[0])
    async with provd_with(tmp_path, program=target) as parts:
        await ends(parts, hosts[1])
        failure = await noted(parts, Event.NOTIFICATION_FAILED)
        assert "program was not notified" in failure
        assert "Connection refused" in failure
        assert "hidden" not in failure
        await ends(parts, hosts[2], outcome=Outcome.DONE)
    with hook.up():
        async with provd_with(tmp_path, program=target) as parts:
            requests = [await hook.received() for _ in range(2)]
            await noted(parts, Event.NOTIFICATION_WORKS)
            await ends(parts, hosts[0])
            requests.append(await hook.received())
    assert hook.requests.empty()
    assert [(request.json["type"], request.json["data"]["hostname"]) for request in requests] == [
        ("operation.failed", "pve2"),
        ("operation.done", "pve3"),
        ("operation.failed", "pve1"),
    ]
    for request in requests:
        message_id = request.headers["webhook-id"]
        sent_at = int(request.headers["webhook-timestamp"])
        assert request.headers["webhook-signature"] == webhook.signature(
            KEY, message_id, sent_at, request.body
        )
    assert len({request.headers["webhook-id"] for request in requests}) == 3


async def test_a_test_message_reports_the_error_without_secrets(tmp_path: Path) -> None:
    """Of the webhook, and of apprise for an unknown service."""
    hook = WebServer(status=403)
    with hook.up():
        async with provd_with(
            tmp_path,
            program={"webhook": f"http://127.0.0.1:{hook.port}/", "secret": SECRET},
            typo={"url": "nfty://user:pass-word@ntfy.example.org/secret-topic"},
        ) as parts:
            with pytest.raises(NotificationFailed, match="the webhook answered 403"):
                await parts.monitoring.notifier.test("program")
            with pytest.raises(NotificationFailed, match="apprise cannot use this URL: Unparseable URL"):
                await parts.monitoring.notifier.test("typo")
            with pytest.raises(NotFound):
                await parts.monitoring.notifier.test("other")


async def test_a_new_topic_starts_now(tmp_path: Path) -> None:
    """What happened before is no news."""
    ntfy = WebServer()
    with ntfy.up():
        url = f"ntfy://127.0.0.1:{ntfy.port}/machines"
        async with provd_with(tmp_path, phone={"url": url, "events": ["failed"]}) as parts:
            host = await register(parts, "pve1")
            await ends(parts, host, outcome=Outcome.DONE)
        async with provd_with(tmp_path, phone={"url": url, "events": ["failed", "ready"]}) as parts:
            await ends(parts, host)
            assert (await ntfy.received()).json["title"] == "Rebuild of pve1 failed"


async def test_an_invalid_url_is_reported(tmp_path: Path) -> None:
    """Without its password."""
    async with provd_with(tmp_path, mail={"url": "mailtos://anna:pa[ss@example.org"}) as parts:
        await ends(parts, await register(parts, "pve1"))
        message = await noted(parts, Event.NOTIFICATION_FAILED)
        assert "mail was not notified" in message
        assert "pa[ss" not in message


@pytest.fixture
def no_pauses(monkeypatch):
    monkeypatch.setattr(notifier, "retry_delay", lambda _: 0.01)
    monkeypatch.setattr(notifier, "PLAIN_ATTEMPTS", 1)


@pytest.mark.usefixtures("no_pauses")
async def test_a_person_gets_the_titles_of_a_message_that_is_always_refused(tmp_path):
    ntfy = WebServer(refuses=lambda request: b"Attach a screen" in request.body)
    with ntfy.up():
        async with provd_with(tmp_path, phone={"url": f"ntfy://127.0.0.1:{ntfy.port}/machines"}) as parts:
            await ends(parts, await register(parts, "pve1"))
            text = (await ntfy.received()).json["message"]
    assert "Rebuild of pve1 failed" in text
    assert "They are in the dashboard" in text


@pytest.mark.usefixtures("no_pauses")
async def test_an_event_that_a_webhook_always_refuses_holds_no_other_back(tmp_path):
    hook = WebServer(refuses=lambda request: request.json["data"]["hostname"] == "pve1")
    with hook.up():
        target = {"webhook": f"http://127.0.0.1:{hook.port}/", "secret": SECRET}
        async with provd_with(tmp_path, program=target) as parts:
            first, *hosts = [await register(parts, f"pve{n}", n) for n in range(1, 7)]
            await ends(parts, first)
            for host in hosts:
                await ends(parts, host)
                assert (await hook.received()).json["data"]["hostname"] == host.hostname
            rows = parts.store.read(lambda db: activity.with_events(db, 0, [Event.NOTIFICATION_FAILED], 9))
    assert sum("takes later events, but not this one" in row.message for row in rows) == 1


@pytest.mark.usefixtures("no_pauses")
async def test_an_event_overtakes_any_number_of_refused_ones(tmp_path):
    hook = WebServer(refuses=lambda request: request.json["data"]["hostname"] != "pve25")
    with hook.up():
        target = {"webhook": f"http://127.0.0.1:{hook.port}/", "secret": SECRET}
        async with provd_with(tmp_path, program=target) as parts:
            await ends(parts, *[await register(parts, f"pve{n}", n) for n in range(1, 26)])
            assert (await hook.received()).json["data"]["hostname"] == "pve25"


@pytest.mark.usefixtures("no_pauses")
async def test_a_webhook_that_takes_one_event_during_an_outage_loses_none(tmp_path):
    attempts = count()
    hook = WebServer(refuses=lambda _: (number := next(attempts)) < 20 and number != 8)
    with hook.up():
        target = {"webhook": f"http://127.0.0.1:{hook.port}/", "secret": SECRET}
        async with provd_with(tmp_path, program=target) as parts:
            await ends(parts, *[await register(parts, f"pve{n}", n) for n in range(1, 4)])
            names = [(await hook.received()).json["data"]["hostname"] for _ in range(3)]
    assert sorted(names) == ["pve1", "pve2", "pve3"]
