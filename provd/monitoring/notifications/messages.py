"""The texts of notifications: what happened to which host, what to do, and where to read more."""

from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import datetime

from attrs import evolve, frozen

from provd.domain.activity import Activity, Event
from provd.domain.notifications import TOPICS, Topic
from provd.domain.operations import TRAITS, Kind, Operation, UnfinishedStep
from provd.domain.text.wording import capitalized, duration
from provd.domain.updates.rollout import ROLLOUT_KINDS, title_of

MOST_LISTED = 10
"""The most events that one message lists. The others are counted."""
LONGEST_ENTRY = 300
"""The most characters of each event in a list. apprise splits a message that is too long for its service."""

URGENCY = (
    Topic.IDENTITY,
    Topic.FAILED,
    Topic.ATTENTION,
    Topic.HARDWARE,
    Topic.CERTIFICATE,
    Topic.UPDATES,
    Topic.READY,
)

KINDS = {Topic.READY: "success", Topic.FAILED: "failure", Topic.IDENTITY: "failure", Topic.UPDATES: "info"}
"""The apprise type of a message by topic, for its icon or colour. The other topics are warnings."""

COUNTED = {
    Topic.READY: "done",
    Topic.FAILED: "failed",
    Topic.ATTENTION: "waiting for you",
    Topic.IDENTITY: "with an unexpected machine",
    Topic.HARDWARE: "with changed hardware",
    Topic.CERTIFICATE: "expiring",
    Topic.UPDATES: "about pending updates",
}

CLUSTER_TITLES: Mapping[str, str] = {
    Event.CLUSTER_SCHEDULE_NOT_STARTED: "The scheduled update did not start",
    Event.CLUSTER_SCHEDULE_UNFINISHED: "The scheduled update is not complete",
    Event.CLUSTER_SCHEDULE_FAILED: "The scheduled update failed",
    Event.CLUSTER_UPDATES_PENDING: "Updates are pending",
}

NODES: Mapping[str, tuple[str, str]] = {
    Event.NODE_OFFLINE: ("offline", "failure"),
    Event.NODE_UNCHECKED: ("not checked", "warning"),
    Event.NODE_BACK: ("online again", "success"),
    Event.NODE_DEGRADED: ("degraded", "failure"),
    Event.NODE_WHOLE: ("no longer degraded", "success"),
}
"""What a node is after each of these events, and the kind of its message."""

ALERT_STATES: Mapping[str, tuple[str, str]] = {
    Event.ALERT_WORSE: ("worse", "warning"),
    Event.ALERT_ENDED: ("solved", "success"),
}
"""What an alert is after each of these events, and the kind of its message."""
_STATES = {**NODES, **ALERT_STATES}
_RESULTS = (Event.OPERATION_DONE, Event.OPERATION_FAILED)


@frozen(kw_only=True)
class News:
    """One event that a target subscribed to."""

    id: int
    """The ID of its activity row, or 0 if it has none."""
    at: datetime
    event: str
    topic: Topic
    title: str
    text: str
    url: str
    line: Activity
    unfinished_steps: Sequence[UnfinishedStep] = ()
    """What the operation has left, if the event is its end."""

    @property
    def kind(self) -> str:
        """The apprise type of its message: success, failure, warning or info."""
        return _STATES[self.event][1] if self.event in _STATES else KINDS.get(self.topic, "warning")

    @property
    def counted(self) -> str:
        """The words that follow a count of such events in a summary's title, like "failed" in "2 failed"."""
        return _STATES[self.event][0] if self.event in _STATES else COUNTED[self.topic]


@frozen(kw_only=True)
class Message:
    """A notification for people, as apprise sends it."""

    kind: str
    title: str
    text: str


TEST = Message(
    kind="info", title="Test notification", text="Notifications from provd arrive here. No action is needed."
)


def news_of(line: Activity, operation: Operation | None, dashboard_url: str) -> News:
    """Turn an activity row into a notification item, with a title, a text and a link to the dashboard."""
    topic = TOPICS[Event(line.event)]
    name = operation.hostname if operation is not None else line.hostname
    text = line.message
    rolled = next((kind for kind in ROLLOUT_KINDS if text.startswith(title_of(kind))), Kind.REBUILD)
    match topic:
        case _ if line.event in CLUSTER_TITLES:
            title = CLUSTER_TITLES[line.event]
        case _ if line.event in NODES:
            title = f"{name or 'A node'} is {NODES[line.event][0]}"
        case _ if line.event in ALERT_STATES:
            title = f"{name or 'provd'}: a problem is {ALERT_STATES[line.event][0]}"
        case Topic.ATTENTION if line.event == Event.FORECAST_WORSE:
            title = "The recovery forecast has new gaps"
        case Topic.ATTENTION if line.event == Event.UPDATE_FELL_BACK:
            title = f"{name} is back on its old kernel"
        case Topic.READY if line.event == Event.CLUSTER_ROLLOUT_DONE:
            title = f"The cluster was {ROLLOUT_KINDS[rolled]}"
        case Topic.ATTENTION if line.event == Event.CLUSTER_ROLLOUT_PAUSED:
            title = capitalized(f"{title_of(rolled)} is paused")
        case Topic.READY if operation is not None and operation.finished_at is not None:
            title = TRAITS[operation.kind].done.format(host=name)
            took = duration((operation.finished_at - operation.started_at).total_seconds())
            text = f"The {operation.noun} took {took}."
            if problems := operation.detail or " ".join(step.message for step in operation.unfinished_steps):
                title = f"{title}, with problems"
                text = f"{text} {capitalized(problems, [name])}"
        case Topic.FAILED if operation is not None:
            title = capitalized(f"{operation.noun} of {name} failed")
            text = operation.detail
        case Topic.IDENTITY:
            title = f"{name}: another machine uses its MAC address"
        case Topic.HARDWARE:
            title = f"The hardware of {name} has changed"
        case Topic.CERTIFICATE:
            title = "A certificate expires soon"
        case _:
            title = f"{name or 'provd'} needs attention"
    if operation is not None and topic is not Topic.HARDWARE:  # which the host's page shows
        path = f"/ops/{operation.id}"
    elif line.event in (Event.CLUSTER_ROLLOUT_DONE, Event.CLUSTER_ROLLOUT_PAUSED, *CLUSTER_TITLES):
        path = "/updates" if line.event in CLUSTER_TITLES or rolled is not Kind.REBUILD else "/cluster"
    elif line.event.startswith(("recovery.", "forecast.")):
        path = "/recovery"
    elif line.event.startswith("concern."):
        path = ""
    else:
        path = f"/hosts/{line.host_id}" if line.host_id is not None else ""
    return News(
        id=line.id,
        at=line.at,
        event=line.event,
        topic=topic,
        title=title,
        text=text if line.event in NODES or line.alert_id else capitalized(text, [name]),
        url=f"{dashboard_url}{path}",
        line=line,
        unfinished_steps=operation.unfinished_steps if operation and line.event in _RESULTS else (),
    )


def message_of(news: Sequence[News], missed: int, dashboard_url: str) -> Message:
    """Return one message for all of `news`, the most urgent first.

    `missed` is the number of older events that are only counted.
    """
    urgent = sorted(news, key=lambda item: URGENCY.index(item.topic))
    notes = _missed(missed)
    if len(urgent) == 1 and not missed:
        [only] = urgent
        return Message(kind=only.kind, title=only.title, text=f"{only.text}\n{only.url}")
    listed = [f"{item.title}: {item.text}"[:LONGEST_ENTRY] for item in urgent[:MOST_LISTED]]
    if len(urgent) > MOST_LISTED:
        notes.insert(0, f"And {len(urgent) - MOST_LISTED} more.")
    title = ", ".join(f"{count} {what}" for what, count in Counter(item.counted for item in urgent).items())
    return Message(
        kind=urgent[0].kind if urgent else "warning",
        title=f"provd: {title or 'missed notifications'}",
        text="\n".join([*listed, *notes, dashboard_url]),
    )


def without_details(news: Sequence[News], message: Message, missed: int) -> Message:
    """Return what takes the place of a message that its service refuses: only the titles of its events."""
    titles = dict.fromkeys(item.title for item in sorted(news, key=lambda item: URGENCY.index(item.topic)))
    notes = [*_missed(missed), "The details could not be sent. They are in the dashboard."]
    return evolve(message, text="\n".join([*list(titles)[:MOST_LISTED], *notes]))


def _missed(count: int) -> list[str]:
    return [f"{count} older notifications could not be delivered in time."] if count else []
