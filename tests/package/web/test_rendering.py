"""The frame of every page: header, activity drawer, shortcuts, theme, and the event stream."""

import re
from http.cookies import SimpleCookie
from pathlib import Path

import pytest

from package.web import node
from package.web.page_lab import EVIL, Page, get, host_in, html, note
from provd.domain.activity import Level
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.store import activity
from provd.web.app import create_app
from provd.web.http import assets, events
from provd.web.rendering import DRAWER_LINES, MENU, NAVIGATION

STATIC = assets.static_folder()
SCRIPTS = {path.name: path for path in STATIC.rglob("*.js")}
HERE = Path(__file__).parent

PATHS = ("/", "/hosts/1", "/ops/1", "/cluster", "/images", "/doctor", "/access", "/api/docs", "/hosts/99")


async def pages(parts: Parts) -> dict[str, Page]:
    """One of each kind. The last one is a 404."""
    await host_in(parts, State.INSTALLING)
    return {path: Page(await (await get(parts, path)).get_data(as_text=True)) for path in PATHS}


def modules(name: str) -> set[str]:
    """`name` and all its direct and indirect imports."""
    found = {name}
    for other in re.findall(r'(?:from|import) "\.[./\w-]*/([\w-]+\.js)"', SCRIPTS[name].read_text()):
        found |= modules(other)
    return found


# --- the header -------------------------------------------------------------------------------------


async def test_every_page_has_the_frame(parts: Parts) -> None:
    """Landmarks, a link to the content, and the common module before the page's own."""
    for path, page in (await pages(parts)).items():
        tags = [tag for tag, _ in page.elements]
        assert [tags.count(tag) for tag in ("header", "main", "h1")] == [1, 1, 1], path
        assert page.by_id("drawer")["aria-label"] == "Activity of all hosts"
        body = page.elements[tags.index("body") :]
        assert next(attributes for tag, attributes in body if tag == "a") == {
            "class": "skip",
            "href": "#main",
        }
        scripts = [attributes["src"] for tag, attributes in page.elements if tag == "script"]
        assert scripts[0] == "/static/common/page.js"
        ids = page.all("id")
        assert len(ids) == len(set(ids)), path


@pytest.mark.parametrize(
    ("path", "section", "current"),
    [
        ("/", "/", "page"),
        ("/?show=failed", "/", "page"),
        ("/hosts/1", "/", "true"),
        ("/ops/1", "/", "true"),
        ("/hosts/1/add", "/add", "true"),
        ("/cluster", "/cluster", "page"),
        ("/images", "/images", "page"),
        ("/doctor", "/doctor", "page"),
    ],
)
async def test_the_header_marks_the_current_section(
    parts: Parts, path: str, section: str, current: str
) -> None:
    """Also on pages below it."""
    await host_in(parts, State.INSTALLING)
    source = await html(parts, path)
    nav = Page("".join(re.findall(r"<nav.*?</nav>", source.partition("</header>")[0], re.DOTALL)))
    links = [attributes for tag, attributes in nav.elements if tag == "a"]
    assert [link["href"] for link in links] == [*(entry.href for entry in NAVIGATION), *MENU]
    assert [(link["href"], link["aria-current"]) for link in links if "aria-current" in link] == [
        (section, current)
    ]


async def test_a_page_opens_if_its_numbers_fail(
    parts: Parts, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(type(parts.recovery.forecasts), "current", lambda _: 1 / 0)
    assert "page-count" not in await html(parts, "/doctor")
    assert "ZeroDivisionError" in caplog.text


# --- the theme --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("cookie", "theme", "scheme"),
    [
        (None, "", "light dark"),
        ("dark", "dark", "dark"),
        ("light", "light", "light"),
        ('"><script>', "", "light dark"),
        ("purple", "", "light dark"),
    ],
)
async def test_the_server_renders_the_theme(
    parts: Parts, cookie: str | None, theme: str, scheme: str
) -> None:
    """From a cookie, also on the sign-in page. Invalid values are ignored."""
    jar = SimpleCookie({"theme": cookie} if cookie is not None else {})
    headers = {"Cookie": jar.output(header="", sep=";").strip()}
    for path in ("/", "/doctor", "/sign-in?token=x"):
        page = Page(await (await get(parts, path, **headers)).get_data(as_text=True))
        assert next(attributes for tag, attributes in page.elements if tag == "html")["data-theme"] == theme
        [meta] = [attributes for _, attributes in page.elements if attributes.get("name") == "color-scheme"]
        assert meta["content"] == scheme
    page = Page(await html(parts, "/"))
    assert page.by_id("theme").keys() >= {"autocomplete"}


# --- the drawer -------------------------------------------------------------------------------------


async def test_the_drawer_shows_the_newest_activity(parts: Parts) -> None:
    """Escaped. On every page, the event stream continues after it."""
    await note(parts, EVIL, await host_in(parts, State.INSTALLING), Level.WARNING)
    newest = str(parts.store.read(activity.bounds)[1])
    lines = Page(await (await get(parts, "/api/activity", **{"X-Fragment": "part"})).get_data(as_text=True))
    assert lines.all("data-line")[0] == newest
    assert lines.all("data-level")[0] == "warning"
    assert " ".join(EVIL.split()) in lines.text
    for path in PATHS:
        assert Page(await (await get(parts, path)).get_data(as_text=True)).all("data-after")[0] == newest


async def test_the_drawer_is_closed_by_default(parts: Parts) -> None:
    """Its rows are loaded when it is opened."""
    host = await host_in(parts, State.INSTALLING)
    for number in range(DRAWER_LINES):
        await note(parts, f"line {number}", host)
    page = Page(await html(parts, "/"))
    button = page.by_id("drawer-toggle")
    assert button["aria-expanded"] == "false"
    assert button["aria-controls"] == "drawer-body"
    assert "hidden" in page.by_id("drawer-body")
    assert {"tabindex", "aria-label"} <= page.by_id("drawer-scroll").keys()
    path = f"/api/activity?limit={page.by_id('drawer')['data-limit']}"
    lines = Page(await (await get(parts, path, **{"X-Fragment": "part"})).get_data(as_text=True))
    assert lines.elements[0][1]["id"] == "drawer-lines"
    assert len(lines.all("data-line")) == DRAWER_LINES
    assert f"line {DRAWER_LINES - 1}" in lines.text


# --- keys -------------------------------------------------------------------------------------------


@node.needs_node
def test_keyboard_shortcuts(tmp_path: Path) -> None:
    """Single keys or pairs. Not in text fields, nor with Ctrl, Alt or Meta."""
    node.check(tmp_path, (HERE / "shortcut_keys_logic.mjs").read_text(), "common/shortcut-keys.js")


async def test_the_help_lists_all_shortcuts(parts: Parts) -> None:
    """The dialog lists the keys in shortcut-keys.js and Escape, which the browser handles."""
    page = Page(await html(parts, "/doctor"))
    shown = [text for tag, text in page.texts if tag == "kbd"]
    table = (
        (STATIC / "common/shortcut-keys.js").read_text().partition("KEYS = new Map([")[2].partition("]);")[0]
    )
    known = re.findall(r'\["([^"]+)", "\w+"\]', table)
    assert known
    assert [key for key in shown if key != "Esc"] == " ".join(sorted(known, key=" ".join(shown).find)).split()
    assert page.by_id("keys-off")["type"] == "checkbox"
    assert "keys-off" in page.all("for")


# --- the stream -------------------------------------------------------------------------------------


@node.needs_node
def test_all_tabs_share_one_event_stream(tmp_path: Path) -> None:
    """Without lost or duplicate events, whatever tabs or the connection do."""
    node.check(tmp_path, (HERE / "stream_logic.mjs").read_text(), "events/stream.js")


COALESCED = """
import assert from "node:assert";
import { Problem } from "./api.js";
import { coalesced } from "./coalesced.js";

globalThis.setTimeout = (work) => setImmediate(work);
let runs = 0;
let open = null;
const refresh = coalesced(() => {
  assert.equal(open, null, "two at once");
  runs += 1;
  return new Promise((resolve) => { open = () => { open = null; resolve(); }; });
});
const begun = () => new Promise((resolve) => {
  const look = () => (open ? resolve() : setImmediate(look));
  look();
});

const done = Promise.all(Array.from({ length: 100 }, refresh));
await begun();
for (let event = 0; event < 100; event += 1) refresh();
open();
await begun();
open();
await done;
assert.equal(runs, 2);

const answers = [0, 0, 404];
await coalesced(async () => { throw new Problem(answers.shift(), "no"); })();
assert.deepEqual(answers, [], "tried again until there was an answer");
console.log("checked");
"""


@node.needs_node
def test_a_burst_of_events_is_one_request(tmp_path: Path) -> None:
    """What happens during a request leads to one more after it. There are never two at once."""
    node.check(tmp_path, COALESCED, "common/coalesced.js", "common/api.js")


def test_script_and_server_have_the_same_heartbeat_interval() -> None:
    """Otherwise the script would close an idle connection."""
    [beat] = re.findall(r"export const BEAT = ([\d_]+);", (STATIC / "events/stream.js").read_text())
    assert int(beat) == events.HEARTBEAT_SECONDS * 1000


def test_the_worker_does_not_use_the_document() -> None:
    """Which does not exist in a worker."""
    assert modules("stream-worker.js") == {"stream-worker.js", "stream.js"}
    for name in modules("stream-worker.js"):
        assert not re.search(r"\b(document|window|location|localStorage)\b", SCRIPTS[name].read_text())


async def test_pages_of_another_version_have_another_worker(
    parts: Parts, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The URL has a digest of all files."""
    [here] = Page(await html(parts, "/")).all("data-assets")
    assert here == assets.version()
    seen = {here}
    for name, content in (("a.js", "1"), ("a.js", "2"), ("b.js", "2")):
        folder = tmp_path / name / content
        folder.mkdir(parents=True)
        (folder / name).write_text(content)
        with monkeypatch.context() as patch:
            patch.setattr(assets, "dashboard_assets", lambda folder=folder: assets.read_assets(folder))
            seen.add(assets.version.__wrapped__())
    assert len(seen) == 4


async def test_the_security_policy_of_the_worker(parts: Parts) -> None:
    """Only provd's own files and connections."""
    for path in ("/", "/static/events/stream-worker.js"):
        response = await create_app(parts).test_client().get(path)
        policy = response.headers["Content-Security-Policy"].split("; ")
        assert {"worker-src 'self'", "script-src 'self'", "connect-src 'self'"} <= set(policy)
