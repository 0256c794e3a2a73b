"""All pages, rendered from a real database: states, errors, escaping and accessibility."""

import json
import re
from pathlib import Path

import pytest

from package.web.page_lab import (
    EVIL,
    HASH,
    Page,
    config_in,
    dialog,
    every_page,
    get,
    host_in,
    html,
    note,
    sighted,
)
from provd.config.provisioning import load_config
from provd.domain.activity import Level
from provd.domain.hosts import Mac, OperationId
from provd.domain.lifecycle import REBUILD_STATES, SETTLED, State
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.store import activity, operations
from provd.store.host_changes import Change
from provd.web.http import assets, auth
from provd.web.rendering import due, duration, environment
from provd.wiring import open_parts

# --- what is shown ---------------------------------------------------------------------------------


@pytest.mark.parametrize("state", State)
async def test_pages_show_every_state(parts: Parts, state: State) -> None:
    """As text with an existing icon, and with the next step."""
    host = await host_in(parts, state)
    paths = ["/", f"/hosts/{host.id}", *(["/ops/1"] if state not in SETTLED else [])]
    for path in paths:
        page = Page(await html(parts, path))
        assert state in page.all("data-word")
        if state not in SETTLED:
            assert "Waiting for" in page.text
            assert f"step {REBUILD_STATES.index(state) + 1} of {len(REBUILD_STATES)}" in page.text
        shapes = {attributes["href"] for tag, attributes in page.elements if tag == "use"}
        assert shapes <= {f"#{name}" for name in page.all("id")}
    overview = Page(await html(parts, "/"))
    assert overview.tiles == ["pve1"]
    assert "no luck" in overview.text or state is not State.FAILED


async def test_asks_for_the_password_only_without_a_file(parts: Parts) -> None:
    """An entered password is valid for one operation only."""
    host = await host_in(parts, State.FIRST_BOOT)
    assert "plan-cluster_password" in await dialog(parts, f"/api/hosts/{host.id}/rebuild?dry_run=true")
    parts.proxmox.passwords.give(OperationId(1), Secret("hunter2"))
    assert "plan-cluster_password" in await dialog(parts, f"/api/hosts/{host.id}/rebuild?dry_run=true")
    parts.proxmox.passwords.configured = Secret("hunter2")
    assert "plan-cluster_password" not in await dialog(parts, f"/api/hosts/{host.id}/rebuild?dry_run=true")


async def test_banners(parts: Parts) -> None:
    """For invalid server types and disabled authentication, on every page."""
    page = Page(await html(parts, "/"))
    assert "Sign-in is off" in page.text
    assert "types-problem" not in page.all("id")
    parts.server_types.path.write_text("server_types: {compute: {boot_dsk: x}}")
    assert not parts.server_types.reload()
    page = Page(await html(parts, "/"))
    assert "types-problem" in page.all("id")
    assert "boot_dsk" in page.text


async def test_shows_the_user_and_a_sign_out_button(tmp_path: Path) -> None:
    """Without a session, pages redirect to the sign-in page."""
    config = load_config(config_in(tmp_path, auth="on"), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        assert (await get(parts, "/")).headers["Location"] == "/sign-in"
        token = await auth.create_token(parts.app_state, "me", by="a test")
        response = await get(parts, "/", Authorization=f"Bearer {token.reveal()}")
        page = Page(await response.get_data(as_text=True))
        assert "token 'me'" in page.text
        assert "/sign-out" in page.all("action")
        assert "Sign-in is off" not in page.text


async def test_the_404_page(parts: Parts) -> None:
    """For unknown hosts, operations and paths."""
    for path, words in (
        ("/hosts/7", "Host 7 "),
        ("/ops/8", "Operation 8 "),
        ("/host", "There is no page /host"),
    ):
        response = await get(parts, path)
        assert response.status_code == 404
        assert response.content_type == "text/html; charset=utf-8"
        assert words in Page(await response.get_data(as_text=True)).text


async def test_the_event_stream_continues_after_the_page(parts: Parts) -> None:
    """The page has the id of its newest activity row."""
    empty = re.search(r'data-after="(\d+)"', await html(parts, "/"))
    assert empty is not None
    assert empty[1] == "0"
    await host_in(parts, State.READY)
    page = Page(await html(parts, "/"))
    [after] = page.all("data-after")
    assert int(after) == parts.store.read(activity.bounds)[1] > 0


# --- what a page must never do ---------------------------------------------------------------------


async def test_all_text_is_escaped(parts: Parts) -> None:
    """From machines, the database and requests."""
    host = await host_in(parts, State.FAILED)
    other = await host_in(parts, State.INSTALLING, "pve2", 2)
    for subject in (host, other):
        for level in Level:
            await note(parts, EVIL, subject, level)
    await sighted(parts, Mac.parse("52:54:00:aa:00:01"), EVIL, EVIL)

    def poison(change: Change) -> None:
        db = change.db
        db.execute("UPDATE hosts SET hardware_id = ?, server_type = ?", (EVIL, EVIL))
        db.execute("UPDATE hosts SET hostname = ? || id", (EVIL,))
        db.execute("UPDATE operations SET started_by = ?, hostname = ?, cause = ?", (EVIL, EVIL, EVIL))
        db.execute("UPDATE operations SET evidence = ?, advice = ?", (json.dumps([EVIL]), json.dumps([EVIL])))
        db.execute("UPDATE activity SET hostname = ?", (EVIL,))

    await parts.app_state.change(poison)
    parts.server_types.problem = EVIL
    assert "evil" in [tag for tag, _ in Page(EVIL.partition("</script>")[0] + "</evil>").elements]
    for path in ("/", "/add", "/?show=%22%3E%3Cevil%3E", "/hosts/1", "/hosts/2", "/ops/1", "/ops/2"):
        page = Page(await html(parts, path))
        assert "evil" not in [tag for tag, _ in page.elements]
        assert not page.all("onclick")
        assert all(attributes.get("src") for tag, attributes in page.elements if tag == "script")
        assert " ".join(EVIL.split()) in page.text


async def test_pages_have_no_inline_scripts_or_styles(parts: Parts) -> None:
    """And load only provd's own files."""
    known = assets.read_assets(assets.static_folder())
    for name, source in (await every_page(parts)).items():
        page = Page(source)
        assert not [text for tag, text in page.texts if tag in ("script", "style") and text.strip()]
        for tag, attributes in page.elements:
            assert tag not in ("style", "iframe", "object", "base"), name
            assert not [
                attribute for attribute in attributes if attribute == "style" or attribute.startswith("on")
            ], name
            for link in (attributes.get(name) for name in ("href", "src", "action")):
                assert link is None or re.match(r"/(?!/)|#", link), f"{name}: {link}"
                if link and link.startswith("/static/"):
                    assert link.removeprefix("/static/") in known
            posts = attributes.get("method") == "post" or attributes.get("role") == "search"
            assert tag != "form" or posts, "a GET shows its fields in the URL"


async def test_pages_show_no_secret(parts: Parts) -> None:
    """Neither the root password hash, a password, nor the operation's key."""
    parts.proxmox.passwords.configured = Secret("hunter2")
    sources = await every_page(parts)
    parts.proxmox.passwords.give(OperationId(1), Secret("correct-horse"))
    sources["again"] = await html(parts, "/ops/1")
    keys = parts.store.read(
        lambda db: [operations.key(db, operation.id) for operation in operations.active(db)]
    )
    lines = [key.public_line for key in keys if key is not None]
    assert lines
    for source in sources.values():
        for secret in (HASH, "hunter2", "correct-horse", *lines):
            assert secret not in source


async def test_pages_are_accessible(parts: Parts) -> None:
    """Labels for all fields, names for dialogs and regions, and unique ids."""
    for name, source in (await every_page(parts)).items():
        page = Page(source)
        ids = page.all("id")
        assert len(ids) == len(set(ids)), name
        labelled = set(page.all("for"))
        for tag, attributes in page.elements:
            if tag in ("input", "select") and attributes.get("type") != "hidden":
                assert attributes.get("aria-label") or attributes.get("id") in labelled, name
            if tag == "dialog":
                assert attributes["aria-labelledby"] in ids
        for reference in ("aria-labelledby", "aria-describedby", "data-opens"):
            assert set(" ".join(page.all(reference)).split()) <= set(ids), name


# --- scripts and styles --------------------------------------------------------

SCRIPTS = {
    path: path.read_text() for path in assets.static_folder().rglob("*.js") if path.parent.name != "vendor"
}


def test_scripts_do_not_insert_html() -> None:
    """Only the module that merges provd's own pages parses HTML."""
    assert SCRIPTS
    for name, code in SCRIPTS.items():
        found = re.search(
            r"innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\b|Function\(|DOMParser|\.style\b|srcdoc",
            code,
        )
        assert found is None or (name.name, found[0]) == ("refresh.js", "DOMParser"), f"{name}: {found}"
        for path in re.findall(r'from "([^"]+)"', code):
            assert (name.parent / path).is_file()


def test_styles_load_no_other_files() -> None:
    """Neither local nor remote ones."""
    for sheet in assets.static_folder().rglob("*.css"):
        css = sheet.read_text()
        assert "url(" not in css, sheet
        assert "@import" not in css, sheet


# --- small decisions -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("seconds", "words"),
    [
        (-5, "0 s"),
        (59.9, "59 s"),
        (60, "1 min 0 s"),
        (3_599, "59 min 59 s"),
        (3_600, "1 h 0 min"),
        (86_399, "23 h 59 min"),
        (90_000, "1 d 1 h"),
    ],
)
def test_durations_are_short(seconds: float, words: str) -> None:
    """The two largest units."""
    assert duration(seconds) == words


def test_deadlines_show_the_time_left() -> None:
    """Or the delay."""
    assert due(61) == "times out in 1 min 1 s"
    assert due(-61) == "overdue for 1 min 1 s"


def test_templates_are_strict() -> None:
    """An undefined name is an error, and all values are escaped."""
    made = environment()
    assert made.from_string("{{ x }}").render(x="<b>") == "&lt;b&gt;"
    with pytest.raises(Exception, match="'y' is undefined"):
        made.from_string("{{ y }}").render()
