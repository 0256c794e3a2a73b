"""The heartbeat reaches its service only while provd can work, and its URL stays secret."""

from datetime import timedelta
from pathlib import Path

import pytest

from package.monitoring.notifications.receivers import WebServer
from package.monitoring.notifications.webhook_key import SECRET
from package.web.page_lab import config_in
from provd.admin.self_backup.lockout import Lockout
from provd.config.provisioning import describe, load_config
from provd.domain.errors import Conflict, Invalid, NotificationFailed
from provd.domain.text.secrets import Secret
from provd.monitoring.health.alerting import ALERTING
from provd.monitoring.notifications.heartbeat import HEARTBEAT, call
from provd.monitoring.notifications.notifier import NOTIFY
from provd.store.admin import settings
from provd.store.database import now
from provd.web.app import create_app
from provd.web.fault_report import known_secrets
from provd.web.monitoring.heartbeat import beat
from provd.wiring import open_parts

PUSH = "/api/push/t0ken?status=up&msg=OK&ping="


@pytest.mark.parametrize(
    ("status", "answer", "error"),
    [
        (200, b"OK (not found)", "knows no check"),
        (200, b"<!DOCTYPE html>" + b" " * 200, "web page"),
        (404, b'{"ok":false,"msg":"Monitor not found or not active."}', "404"),
        (302, b"", "302"),
    ],
    ids=["unknown check", "page", "unknown monitor", "redirect"],
)
async def test_a_call_that_does_not_count_is_a_failure(status: int, answer: bytes, error: str) -> None:
    service = WebServer(status=status, answer=answer)
    with service.up(), pytest.raises(NotificationFailed, match=error):
        await call(Secret(f"http://127.0.0.1:{service.port}{PUSH}"))


async def test_it_is_secret_and_stops_when_provd_cannot_raise_an_alarm(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    service = WebServer(answer=b'{"ok":true}')
    config = load_config(config_in(tmp_path), {"STATE_DIRECTORY": str(tmp_path / "state")})
    with service.up():
        async with open_parts(config, {}) as parts:
            background_jobs = parts.app_state.background_jobs
            client = create_app(parts).test_client()
            assert background_jobs.statuses_of(HEARTBEAT) == []
            with pytest.raises(Invalid):
                await parts.admin.settings.change({"heartbeat.url": "t0ken"}, by="anna")
            origin = f"http://127.0.0.1:{service.port}"
            hook = {"webhook": origin, "secret": SECRET}
            await parts.admin.settings.change(
                {"heartbeat.url": origin + PUSH, "notify.hook": hook}, by="anna"
            )
            assert (await client.post("/api/heartbeat/test", json={})).status_code == 204
            assert (await service.received()).path == PUSH
            assert background_jobs.statuses_of(HEARTBEAT)[0].record.succeeded_at is not None

            for path in ("/settings", "/api/settings", "/api/settings/export?file=provisioning.yaml"):
                text = await (await client.get(path)).get_data(True)
                assert "heartbeat" in text
                assert "t0ken" not in text
            assert "t0ken" not in f"{describe(parts.config)} {parts.store.read(settings.everything)}"
            assert Secret(origin + PUSH) in list(known_secrets.configured(parts.config, None))

            for job, subject in ((ALERTING, ""), (NOTIFY, "hook")):
                await background_jobs.report(job, subject, began=now() - timedelta(days=2))
                with monkeypatch.context() as yesterday:
                    yesterday.setattr(
                        "provd.store.background_jobs.registry.now", lambda: now() - timedelta(days=1)
                    )
                    background_jobs.statuses_of(job)
                with pytest.raises(Conflict):
                    await beat(parts)
                await background_jobs.report(job, subject)
            for cause in ((parts.store, "trouble", "it is full"), (Lockout, "is_locked_out", True)):
                with monkeypatch.context() as broken:
                    broken.setattr(*cause)
                    with pytest.raises(Conflict):
                        await beat(parts)
            await beat(parts)
            assert service.requests.qsize() == 1
