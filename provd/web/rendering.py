"""Renders pages from strict templates that escape every value.

A page shows the same data as the API (`json_views.py`) and changes nothing: every button uses the REST API.
While a page is open, `static/events/refresh.js` requests it again after each change. Such a request has the
header `X-Fragment` and gets only the page's content, which the browser merges into the open page.
"""

from collections.abc import Callable, Mapping
from datetime import datetime
from functools import cache
from hashlib import blake2b
from http import HTTPStatus
from typing import cast
from urllib.parse import urlsplit

from attrs import evolve, field, frozen
from jinja2 import Environment, PackageLoader, StrictUndefined
from quart import Response, g, request

from provd.config.server_types import ServerTypes
from provd.domain.errors import NotFound
from provd.domain.health import Status
from provd.domain.lifecycle import REBUILD_STATES, SETTLED, State
from provd.domain.operations import kind_words
from provd.domain.roles import Role
from provd.domain.text.labels import check_words, state_words
from provd.domain.text.wording import capitalized, counted, size
from provd.domain.versions import version_of
from provd.recovery.repair.label import repair_label
from provd.store import activity
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now
from provd.web.http import assets
from provd.web.json_views import NodeHealthView, View, rfc3339
from provd.web.line_breaks import KeepLineBreaks
from provd.web.words import prose, source_words

RECENT = 50
"""Maximum rows in short lists."""

DRAWER_LINES = 100
"""Maximum rows in the activity drawer."""

THEMES = ("light", "dark")
"""The themes that users can select instead of the system's."""


@frozen
class Tab:
    """An entry of the main navigation bar."""

    href: str
    name: str
    icon: str
    counted: str = ""
    """The words that say what the tab's count means."""


NAVIGATION = (
    Tab("/", "Overview", "overview"),
    Tab("/add", "Add a machine", "add", "discovered"),
    Tab("/updates", "Updates", "installing", "with updates"),
    Tab("/recovery", "Recovery", "recovery", "at risk"),
)

MENU = {
    "/settings": "Settings",
    "/cluster": "Cluster",
    "/images": "Images",
    "/doctor": "Doctor",
    "/access": "Access",
}
"""The names of the pages in the settings menu, by path."""
FOR_ADMINS = ("/settings", "/access")
"""The paths in `MENU` that only admins see."""

PAGE_NAMES = {tab.href: tab.name for tab in NAVIGATION} | MENU


@frozen
class Pages:
    """The data that all pages of the dashboard share. Handlers start a page with `open`."""

    server_types: ServerTypes
    store: Store
    counts: Callable[[Mapping[str, int]], Mapping[str, int]] = dict
    """Returns the counts for the navigation bar, given those that are known already."""
    changes: ChangeSignal = field(factory=ChangeSignal)

    def open(self, template: str) -> Page:
        """Return a `Page` for `template` that remembers the newest activity row and the current revision.

        Call this before reading the data of the page. Later changes then arrive as events.
        """
        return Page(self, template, self.store.read(activity.bounds)[1], self.changes.count)

    async def missing(self, error: NotFound) -> Response:
        """Return a 404 page that shows the error's message. This is the error handler for pages."""
        return self.error(HTTPStatus.NOT_FOUND, f"{capitalized(str(error))}. It may have been removed")

    def error(self, status: int, detail: str) -> Response:
        """Return a page with the navigation that says why a request has failed."""
        html = self.open("error.html").render(status=HTTPStatus(status), detail=detail.removesuffix("."))
        return Response(html, status=status, content_type="text/html; charset=utf-8")


@frozen
class Page:
    """A page that is about to be rendered, with the position from which it follows the event stream."""

    pages: Pages
    template: str
    after: int
    """The newest activity row on the page, after which its event stream starts."""
    revision: int
    """The change count when the page was opened. If the event stream reports another, it refreshes."""
    counts: Mapping[str, int] = field(factory=dict)

    def knowing(self, counts: Mapping[str, int]) -> Page:
        """Return a copy of the page with navigation counts that its handler has computed anyway."""
        return evolve(self, counts=counts)

    def draw(self, **context: object) -> Response:
        """Render the page and return it as an HTML response, or 304 if a refresh finds it unchanged."""
        return respond(self.render(**context))

    def render(self, **context: object) -> str:
        """Return the HTML of the whole page, or only of its content if the request has `X-Fragment`."""
        content_only = wants_fragment()
        return (
            environment()
            .get_template(self.template)
            .render(
                layout="fragment.html" if content_only else "base.html",
                banner=g.get("banner", ""),
                actor=g.actor,
                role=g.visitor.role,
                auth_off=g.auth_off,
                problem=self.pages.server_types.problem,
                unsaved=self.pages.store.trouble,
                # Without a time, the browser adds the durations, so that unchanged pages are identical.
                now="" if content_only else rfc3339(now()),
                after=self.after,
                revision=self.revision,
                drawer_lines=DRAWER_LINES,
                assets=assets.version(),
                theme=chosen_theme(),
                navigation=NAVIGATION,
                page_counts=self.pages.counts(self.counts),
                settings_menu=menu_for(g.visitor.role),
                here=request.path,
                section=section_of(request.path),
                **context,
            )
        )


def menu_for(role: str) -> Mapping[str, str]:
    """Return the entries of the settings menu that this role may open, as names by path."""
    return {href: name for href, name in MENU.items() if role == "admin" or href not in FOR_ADMINS}


def hidden_below(role: str) -> str:
    """Return the HTML attribute ` hidden` if the signed-in user lacks `role`, else an empty text.

    The control stays in the page, where scripts expect it.
    """
    return "" if g.visitor.role.includes(Role(role)) else " hidden"


def section_of(path: str) -> str:
    """Return the path of the navigation entry that the page at `path` belongs to."""
    if path.startswith(("/hosts/", "/ops")):
        return "/add" if path.endswith(("/add", "/join")) else "/"
    return f"/{path.split('/')[1]}"


def respond(html: str) -> Response:
    """Return `html` as a response. A fragment request gets an ETag, and 304 if it has this content."""
    response = Response(html, content_type="text/html; charset=utf-8")
    if wants_fragment():
        etag = blake2b(html.encode(), digest_size=12).hexdigest()
        if request.if_none_match.contains_weak(etag):
            response = Response(b"", status=304)
        response.set_etag(etag, weak=True)
    return response


def wants_fragment() -> bool:
    """Whether the request comes from an open page that reloads a part of itself (`X-Fragment`)."""
    return "X-Fragment" in request.headers


def fragment(template: str, **context: object) -> Response:
    """Render a template without the page layout, for a part of a page that is loaded separately."""
    html = environment().get_template(template).render(**context)
    return Response(html, content_type="text/html; charset=utf-8")


def chosen_theme() -> str:
    """Return the theme in the user's cookie, `light` or `dark`. Empty means the system's theme.

    `static/common/theme.js` sets the cookie.
    """
    theme = request.cookies.get("theme", "")
    return theme if theme in THEMES else ""


@cache
def environment() -> Environment:
    """Return the shared Jinja environment with provd's filters.

    Undefined names are errors, and all values are escaped.
    """
    env = Environment(
        loader=PackageLoader("provd.web"),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        extensions=[KeepLineBreaks],
    )
    env.filters |= {
        "iso": lambda at: rfc3339(at) if isinstance(at, datetime) else at or "",
        "moment": lambda at: f"{_parse_time(at):%Y-%m-%d %H:%M:%S} UTC" if at else "",
        "clock": lambda at: f"{_parse_time(at):%d %b %H:%M}" if at else "",
        "lasting": lambda since, until: duration(_seconds_between(since, until)) if since and until else "",
        "due": lambda by, at: due(_seconds_between(at, by)) if by and at else "",
        "roughly": roughly,
        "bytes": size,
        "capitalized": capitalized,
        "state": state_words,
        "kind": kind_words,
        "check": check_words,
        "counted": counted,
        "page": lambda href: PAGE_NAMES.get(urlsplit(href).path, "the page"),
        "source": source_words,
        "prose": prose,
        "repair_label": repair_label,
        "version": version_of,
        "zip": zip,
        "group": group,
        "place": place,
        "step": lambda state: f"step {REBUILD_STATES.index(state) + 1} of {len(REBUILD_STATES)}",
    }
    env.globals |= {"rebuild_states": REBUILD_STATES, "hidden_below": hidden_below}
    return env


# --- filters --------------------------------------------------------------------------------------


def group(host: View) -> str:
    """Return the status filter of the hosts page that `host` falls under.

    That is `failed`, `offline`, `waiting` (it needs attention), `maintenance`, its state if it is settled and
    idle, or else `working`.
    """
    node = cast("NodeHealthView | None", host.get("health"))
    status = node["status"] if node is not None else Status.HEALTHY
    if host["attention"] == "failed":
        return "failed"
    if status is Status.OFFLINE:
        return "offline"
    if host["attention"] not in (None, "maintenance") or (node is not None and node["needs_attention"]):
        return "waiting"
    if status is Status.MAINTENANCE or host["attention"] == "maintenance":
        return "maintenance"
    is_idle = status is Status.HEALTHY or (status is Status.UNKNOWN and node is not None and node["online"])
    return str(host["state"]) if host["state"] in SETTLED and is_idle else "working"


def place(step: State, state: State) -> str:
    """Return `done`, `here` or `ahead`: where the rebuild step `step` lies relative to the host's state.

    Every step is ahead of a host that is not being rebuilt.
    """
    if state not in REBUILD_STATES or REBUILD_STATES.index(step) > REBUILD_STATES.index(state):
        return "ahead"
    return "here" if step == state else "done"


def duration(seconds: float) -> str:
    """Format seconds in the two largest units, like `3 h 5 min`, as `static/common/durations.js` does."""
    whole = max(0, int(seconds))
    days = whole // 86_400
    hours = whole // 3_600 % 24
    minutes = whole // 60 % 60
    if days:
        return f"{days} d {hours} h"
    if hours:
        return f"{hours} h {minutes} min"
    return f"{minutes} min {whole % 60} s" if minutes else f"{whole} s"


def roughly(seconds: float) -> str:
    """Format a typical duration, rounded to seconds below 90 s, and to minutes from there on."""
    if seconds < 90:
        return f"{max(1, int(seconds + 0.5))} s"
    minutes = int(seconds / 60 + 0.5)
    return f"{minutes} min" if minutes < 90 else f"{minutes // 60} h {minutes % 60} min"


def due(seconds: float) -> str:
    """Describe a deadline that is `seconds` away: "times out in …", or "overdue for …" if negative."""
    return f"times out in {duration(seconds)}" if seconds >= 0 else f"overdue for {duration(-seconds)}"


def _seconds_between(since: str, until: str) -> float:
    """Return the seconds between two RFC 3339 times."""
    return (_parse_time(until) - _parse_time(since)).total_seconds()


def _parse_time(at: str) -> datetime:
    return datetime.fromisoformat(at)
