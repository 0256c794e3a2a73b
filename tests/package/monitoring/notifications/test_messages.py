"""The texts of notifications, their signature, and the rules for certificates."""

from datetime import UTC, datetime, timedelta

import pytest
from attrs import evolve

from provd.domain.activity import Activity, Event
from provd.domain.cluster.cluster import Certificate
from provd.domain.errors import Invalid, Reason
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Operation, Outcome, UnfinishedStep
from provd.domain.text.secrets import Secret
from provd.monitoring.notifications import webhook
from provd.monitoring.notifications.apprise_client import hide
from provd.monitoring.notifications.certificates import expiring
from provd.monitoring.notifications.messages import MOST_LISTED, News, message_of, news_of
from provd.monitoring.notifications.notifier import document_of

NOW = datetime(2026, 12, 17, 21, 0, tzinfo=UTC)
URL = "http://provd:8080"


def operation(kind: Kind = Kind.REBUILD, outcome: Outcome | None = None) -> Operation:
    return Operation(
        id=OperationId(7),
        host_id=HostId(3),
        hostname="pve3",
        kind=kind,
        started_by="anna",
        started_at=NOW - timedelta(minutes=12),
        outcome=outcome,
        reason=Reason("" if outcome is Outcome.DONE else "no disk was found"),
        finished_at=NOW if outcome else None,
    )


def news(event: Event, of: Operation | None = None, number: int = 1) -> News:
    line = Activity(
        id=number, at=NOW, event=event, message="power it off", host_id=HostId(3), hostname="pve3"
    )
    return news_of(line, of, URL)


@pytest.mark.parametrize(
    ("given_news", "title", "text", "path"),
    [
        (
            news(Event.OPERATION_DONE, operation(outcome=Outcome.DONE)),
            "pve3 is ready",
            "The rebuild took 12 min.",
            "/ops/7",
        ),
        (
            news(Event.OPERATION_DONE, operation(Kind.DECOMMISSION, Outcome.DONE)),
            "pve3 was removed",
            "The removal took 12 min.",
            "/ops/7",
        ),
        (
            news(Event.OPERATION_FAILED, operation(outcome=Outcome.FAILED)),
            "Rebuild of pve3 failed",
            "No disk was found",
            "/ops/7",
        ),
        (
            news(Event.HOST_POWER_OFF_NEEDED, operation()),
            "pve3 needs attention",
            "Power it off",
            "/ops/7",
        ),
        (
            news(Event.HOST_OTHER_MACHINE),
            "pve3: another machine uses its MAC address",
            "Power it off",
            "/hosts/3",
        ),
        (
            news(Event.HOST_HARDWARE_CHANGED, operation()),
            "The hardware of pve3 has changed",
            "Power it off",
            "/hosts/3",
        ),
    ],
    ids=lambda value: value.event if isinstance(value, News) else "",
)
def test_one_event(given_news: News, title: str, text: str, path: str) -> None:
    """It has the page where the operator can act."""
    message = message_of([given_news], 0, URL)
    assert message.title == title
    assert message.text == f"{text}\n{URL}{path}"


@pytest.mark.parametrize(
    ("event", "message", "topic", "title"),
    [
        (
            Event.CLUSTER_ROLLOUT_PAUSED,
            "the update of the cluster …",
            "attention",
            "The update of the cluster is paused",
        ),
        (
            Event.CLUSTER_ROLLOUT_PAUSED,
            "the reboot of the cluster …",
            "attention",
            "The reboot of the cluster is paused",
        ),
        (Event.CLUSTER_SCHEDULE_NOT_STARTED, "…", "attention", "The scheduled update did not start"),
        (Event.CLUSTER_SCHEDULE_UNFINISHED, "…", "attention", "The scheduled update is not complete"),
        (Event.CLUSTER_SCHEDULE_FAILED, "…", "failed", "The scheduled update failed"),
        (Event.CLUSTER_UPDATES_PENDING, "…", "updates", "Updates are pending"),
    ],
)
def test_events_of_updates_lead_to_their_page(event: Event, message: str, topic: str, title: str) -> None:
    notice = news_of(Activity(id=1, at=NOW, event=event, message=message), None, URL)
    assert notice.topic == topic
    assert notice.title == title
    assert notice.url == f"{URL}/updates"
    assert message_of([notice, notice], 0, URL).title.startswith("provd: 2 ")


def test_a_kernel_that_fell_back_needs_attention() -> None:
    notice = news(Event.UPDATE_FELL_BACK, operation(Kind.UPDATE))
    assert notice.topic == "attention"
    assert notice.title == "pve3 is back on its old kernel"
    assert notice.url == f"{URL}/ops/7"


def test_many_events_are_one_short_message() -> None:
    """Problems first. The others are counted, as are those that are too old."""
    ready = [news(Event.OPERATION_DONE, operation(outcome=Outcome.DONE), n) for n in range(28)]
    failed = [news(Event.OPERATION_FAILED, operation(outcome=Outcome.FAILED), n) for n in range(2)]
    message = message_of([*ready, *failed], 5, URL)
    assert message.title == "provd: 2 failed, 28 done"
    assert message.kind == "failure"
    lines = message.text.splitlines()
    assert lines[:2] == ["Rebuild of pve3 failed: No disk was found"] * 2
    assert lines[MOST_LISTED:] == [
        "And 20 more.",
        "5 older notifications could not be delivered in time.",
        URL,
    ]


def test_signs_like_the_specification() -> None:
    """With the example of standardwebhooks.com."""
    key = webhook.parse_key(Secret("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"))
    signature = webhook.signature(key, "msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330, b'{"test": 2432232314}')
    assert signature == "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
    for bad in ("whsec_", "whsec_c2hvcnQ=", "not base64!", "ä" * 40):
        with pytest.raises(Invalid, match="openssl rand"):
            webhook.parse_key(Secret(bad))


@pytest.mark.parametrize(
    ("url", "error", "shown"),
    [
        ("tgram://123456789:AAHdqTcv/98765", "bot 123456789:AAHdqTcv, chat 98765", "bot ***:***, chat ***"),
        ("mailto://anna:pa%20ss.word@mail.home", "'pa ss.word' for mail.home", "'***' for mail.home"),
    ],
)
def test_errors_of_apprise_are_shown_without_secrets(url: str, error: str, shown: str) -> None:
    assert hide(Secret(url), error) == shown


def test_reports_certificates_that_were_not_renewed_in_time() -> None:
    """Proxmox VE and ACME clients renew theirs earlier."""
    nodes = [
        Certificate(node="pve1", fingerprint="1", not_after=NOW + timedelta(days=11)),
        Certificate(node="pve2", fingerprint="2", not_after=NOW + timedelta(days=13)),
        Certificate(node="pve3", fingerprint="3"),
    ]
    assert list(expiring(NOW + timedelta(days=20), nodes[1:], NOW)) == []
    own, pve1 = expiring(NOW + timedelta(days=3), nodes, NOW)
    assert own.startswith("the HTTPS certificate of provd expires on 2026-12-20")
    assert pve1.startswith("the certificate of node pve1 expires on 2026-12-28")


@pytest.mark.parametrize(
    ("event", "title"),
    [
        (Event.CLUSTER_ROLLOUT_DONE, "The cluster was rebuilt"),
        (Event.CLUSTER_ROLLOUT_PAUSED, "The rebuild of the cluster is paused"),
    ],
)
def test_a_rollout_has_its_own_titles(event, title):
    notice = news_of(Activity(id=1, at=NOW, event=event, message="text"), None, URL)
    assert notice.title == title
    assert notice.url == f"{URL}/cluster"


def test_a_success_names_its_failed_steps():
    done = evolve(operation(outcome=Outcome.DONE), reason=Reason("these steps did not succeed: Ceph"))
    item = news(Event.OPERATION_DONE, done)
    assert item.title == "pve3 is ready, with problems"
    assert item.text.endswith("These steps did not succeed: Ceph")


def test_says_what_has_become_of_nodes():
    offline = news(Event.NODE_OFFLINE)
    back = news(Event.NODE_BACK, number=2)
    assert offline.title == "pve3 is offline"
    assert offline.url == f"{URL}/hosts/3"
    assert [message_of([news], 0, URL).kind for news in (offline, back)] == ["failure", "success"]
    assert message_of([offline, back], 0, URL).title == "provd: 1 offline, 1 online again"


def test_a_webhook_lists_the_unfinished_steps_of_a_result():
    left = UnfinishedStep(step="return_guests", message="Its guests are on other nodes.")
    done = evolve(operation(outcome=Outcome.DONE), unfinished_steps=(left,))
    data = document_of(news(Event.OPERATION_DONE, done))["data"]
    assert data["unfinished_steps"] == [{"step": left.step, "message": left.message}]
    assert data["title"].endswith("with problems")
    assert document_of(news(Event.OPERATION_PAUSED, done))["data"]["unfinished_steps"] == []
