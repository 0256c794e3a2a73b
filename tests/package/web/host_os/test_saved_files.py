"""Listing, comparing and downloading saved files: the API, the page and the command."""

import io
import shlex
import sqlite3
import tarfile
from contextlib import closing
from datetime import datetime
from functools import partial
from urllib.parse import urlencode

import pytest
import trio
from click.testing import CliRunner
from werkzeug.http import parse_options_header

from package.web.page_lab import Page, app_of, dialog, get, host_in, html, register
from provd.cli.client import Client
from provd.cli.host_os.saved_files import files
from provd.domain.errors import ContentDamaged
from provd.domain.lifecycle import State
from provd.domain.roles import Role
from provd.host_os.config_backup.browse import changes, reading
from provd.host_os.config_backup.storage.tar import Entry, encode
from provd.store.database import timestamp
from provd.store.host_os.content import ChunkReader
from provd.web.http import server
from provd.web.http.request_security import class_of
from support.saved_files import ODD_NAMES, add_archive, add_examples, add_snapshot


@pytest.fixture
async def host(parts):
    host = await host_in(parts, State.READY)
    await add_examples(parts, host)
    return host


@pytest.fixture
async def command(parts, host, nursery, tmp_path, monkeypatch):
    """Runs in an empty directory."""
    [(_, port)] = await nursery.start(server.serve, app_of(parts), [server.listen("127.0.0.1:0")])
    (tmp_path / "here").mkdir()
    monkeypatch.chdir(tmp_path / "here")
    client = Client.at(f"http://127.0.0.1:{port}", "", "")
    return lambda *words: trio.to_thread.run_sync(
        partial(CliRunner().invoke, files, ["pve1", *words], obj=client, catch_exceptions=False)
    )


async def ask(parts, route="", **query):
    return await get(parts, f"/api/hosts/1/files{route}?{urlencode(query)}")


async def view(parts, route="", status=200, **query):
    response = await ask(parts, route, **query)
    assert response.status_code == status, await response.get_data()
    return await response.get_json()


async def test_the_last_release_can_use_the_archives_after_a_rollback(parts, host):
    with closing(sqlite3.connect(parts.host_os.system_reader.archives.path)) as db:
        assert db.execute("PRAGMA user_version").fetchone() == (1,)
        assert len(db.execute("SELECT * FROM archives").fetchone()) == 9


async def test_lists_the_sources_and_one_level_with_sums(parts, host):
    archive, *snapshots = (await view(parts, "/sources"))["sources"]
    assert archive["name"] == "archive-1"
    assert archive["expires_at"] is None
    assert [backup["name"] for backup in snapshots] == ["snapshot-3", "snapshot-2", "snapshot-1"]
    listed = [
        (entry["name"], entry["type"], entry["size"])
        for entry in (await view(parts, path="/opt/app/"))["entries"]
    ]
    assert listed == [("config.yml", "file", 4), ("current", "link", 0), ("data", "folder", 3000)]
    assert (await view(parts, path="/etc"))["source"]["name"] == "snapshot-3"
    assert (await view(parts, path="/opt", source="snapshot"))["source"]["name"] == "snapshot-3"
    await view(parts, status=404, path="/op")
    await register(parts, "pve2", 2)
    assert (await get(parts, "/api/hosts/2/files?source=archive-1")).status_code == 404


async def test_each_listed_name_is_printable_and_downloads(parts, host, monkeypatch):
    monkeypatch.setattr(reading, "BATCH", 2)
    following = "/api/hosts/1/files?path=/srv&limit=3"
    contents = []
    while following:
        page = await (await get(parts, following)).get_json()
        following = page["next"]
        for entry in page["entries"]:
            assert entry["path"].isprintable()
            response = await ask(parts, "/download", path=entry["path"])
            assert response.content_type == "application/octet-stream"
            assert response.headers["Content-Disposition"].count('"') == 2
            contents.append(await response.get_data())
    assert contents == [encode(name) for name in sorted(ODD_NAMES)]


async def test_a_long_path_downloads(parts, host):
    await add_archive(parts, host, {"/".join(["\udcff" * 200] * 10): Entry.of("deep")})
    assert await (await ask(parts, "/download", path="/".join(["%FF" * 200] * 10))).get_data() == b"deep"


async def test_a_folder_is_a_tar_file(parts, host):
    response = await ask(parts, "/download", path="/opt/app")
    assert response.headers["Content-Disposition"] == 'attachment; filename="app.tar.gz"'
    with tarfile.open(fileobj=io.BytesIO(await response.get_data())) as tar:
        assert tar.getnames() == ["opt/app/config.yml", "opt/app/current", "opt/app/data/db"]


async def test_shows_the_last_change_or_that_of_chosen_versions(parts, host):
    last = await view(parts, "/changes", path="/etc/hosts")
    assert last["differences"][0] == "mode: 0644 → 0600"
    assert last["diff"].splitlines() == [
        "--- settings-1/etc/hosts",
        "+++ settings-2/etc/hosts",
        "@@ -1,2 +1,2 @@",
        " 127.0.0.1 localhost",
        "-10.0.0.1\tnas",
        "+10.0.0.2\tnas\\x1b[2J<b>",
        "\\ No newline at end of file",
    ]
    assert (await view(parts, "/changes", path="/etc/hosts", source="snapshot-3"))["differences"] == []
    assert (await view(parts, "/changes", path="/etc/hosts", source="settings-1"))["against"] is None
    across = await view(parts, "/changes", path="/opt/app/config.yml", source="snapshot", against="archive-1")
    assert "owner: app:app → 0:0" in across["differences"]
    await add_snapshot(parts, host, {"etc/other": Entry()})
    for source in ({}, {"source": "snapshot-4"}):
        assert (await view(parts, "/changes", path="/etc/hosts", **source))["differences"][0] == "removed"
    await view(parts, "/changes", 404, path="/etc")
    await view(parts, "/changes", 404, path="/etc/none")


async def test_an_archive_that_lacks_a_file_is_no_change(parts, host):
    await add_archive(parts, host, {"srv/new": Entry()})
    last = await view(parts, "/changes", path="/opt/app/config.yml")
    assert last["against"]["name"] == "snapshot-3"
    assert last["source"]["name"] == "archive-1"
    assert (await view(parts, "/changes", path="/opt/app/data/db"))["against"] is None
    named = await view(parts, "/changes", path="/opt/app/data/db", against="snapshot-3")
    assert named["differences"] == ["settings-3 does not have this file"]
    assert named["diff"] == ""


async def test_other_copies_and_places_are_named(parts, host, command):
    await add_archive(parts, host, {"opt/app/config.yml": Entry.of("default")})
    others = {
        path: [other["source"]["name"] for other in (await view(parts, path=path))["others"]]
        for path in ("/opt/app", "/opt/app/config.yml")
    }
    assert others == {"/opt/app": ["archive-1", "snapshot-3"], "/opt/app/config.yml": ["archive-1"]}
    assert "has 3 files there" in (await command("/opt/app", "--download")).output
    assert (await view(parts, status=404, path=" *.yml "))["detail"].endswith(": /opt/app/config.yml")
    assert "stay until you delete them" in await dialog(parts, "/api/hosts/1/removal-check", {"keep": True})


@pytest.mark.parametrize(
    ("content", "why"),
    [(b"\0", "binary"), (b"x" * (2 << 20), "larger"), (b"\n" * 30_000, "lines"), (b"slow", "too many")],
    ids=["binary", "large", "long", "slow"],
)
async def test_some_files_are_only_said_to_differ(parts, host, monkeypatch, content, why):
    monkeypatch.setattr(changes, "DIFF_SECONDS", 0)
    await add_snapshot(parts, host, {"etc/hosts": Entry(content)})
    found = await view(parts, "/changes", path="/etc/hosts")
    assert why in found["differences"][-1].partition(": ")[2]
    assert found["diff"] == ""


@pytest.mark.parametrize(
    ("damage", "why"),
    [
        ("DELETE FROM chunks WHERE rowid = (SELECT min(rowid) FROM chunks)", "is missing"),
        ("UPDATE trees SET key_id = 'other', sealed_root = zeroblob(99)", "another database key"),
    ],
)
async def test_damage_is_an_error_before_the_download(parts, host, damage, why):
    with closing(sqlite3.connect(parts.host_os.system_reader.archives.path, isolation_level=None)) as db:
        db.execute(damage)
    for path in ("/opt/app/config.yml", "/opt"):
        detail = (await view(parts, "/download", 503, path=path))["detail"]
        assert detail.startswith("archive-1 cannot be read")
        assert why in detail
    await view(parts, path="/etc", source="snapshot")


async def test_only_admins_get_the_files_and_never_compressed(parts, host):
    rules = [
        rule.rule for rule in app_of(parts).url_map.iter_rules() if rule.endpoint.startswith("saved_files")
    ]
    assert [class_of(rule).read for rule in rules] == [Role.ADMIN] * 8
    response = await get(parts, "/hosts/1/files?path=/etc/hosts", **{"Accept-Encoding": "gzip"})
    assert not response.content_encoding


async def test_the_page_shows_names_and_content_as_text(parts, host):
    assert "/hosts/1/files" in Page(await html(parts, "/hosts/1")).all("href")
    for query, text in (
        ("path=/srv", '"<b>x'),
        ("path=/etc/hosts&against=snapshot-1", "nas\\x1b[2J<b>"),
        ("path=/etc/hosts", "Changes from configuration backup 1 to configuration backup 2"),
        ("path=/etc/hosts&source=snapshot-3", "No changes."),
        ("path=/<b>", "/<b> is not in the saved files"),
        ("path=/srv&source=snapshot", "only in the archive of a rebuild"),
        ("", "Archive 1"),
    ):
        assert text in Page(await html(parts, f"/hosts/1/files?{query}")).text


async def test_the_command_lists_compares_and_downloads(command, tmp_path):
    assert "archive-1" in (await command()).output
    assert "%1B[2J" in (await command("/srv")).output
    assert "-10.0.0.1" in (await command("/etc/hosts", "--diff")).output
    assert (await command("/srv/a\nb", "--to", "-")).stdout_bytes == b"a\nb"
    file = tmp_path / "here/config.yml"
    assert (await command("/opt/app/config.yml", "--download")).exit_code == 0
    assert (await command("/opt/app/config.yml", "-d", "--from", "snapshot")).exit_code == 2
    assert file.read_text() == "mine"
    assert file.stat().st_mode & 0o777 == 0o600
    await command("/opt/app/config.yml", "-d", "--from", "snapshot", "--yes")
    assert file.read_text() == "default"
    await command("/opt/app/config.yml", "--to", "./-")
    assert file.with_name("-").read_text() == "mine"


async def test_the_command_takes_a_day_or_a_number_as_the_source(parts, command):
    noons = [(timestamp(datetime(2026, 3, 7 * number, 12).astimezone()), number) for number in (1, 2, 3)]
    await parts.store.write(
        lambda db: db.executemany("UPDATE snapshots SET taken_at = ? WHERE id = ?", noons)
    )
    for source, number in (
        ("2026-03-07", 1),
        ("2026-03-13", 1),
        ("2026-03-14", 2),
        ("2027-01-01", 3),
        ("2", 2),
    ):
        assert f"From settings-{number} of" in (await command("/etc/hosts", "--from", source)).output
    assert "-10.0.0.1" in (await command("/etc/hosts", "--against", "2026-03-08")).output
    for source in ("2026-03-06", "2026-02-30", "4"):
        assert (await command("/etc/hosts", "--from", source)).exit_code == 1


@pytest.mark.parametrize("path", ["/opt/app/config.yml", "/opt"])
async def test_a_download_that_breaks_off_leaves_no_file(command, tmp_path, monkeypatch, path):
    reads = []

    def pieces(entry):
        """Fails after the verification."""
        if entry.size == 4:
            reads.append(entry)
        if len(reads) > 1:
            raise ContentDamaged("it was deleted meanwhile")
        yield entry.content

    monkeypatch.setattr(Entry, "pieces", pieces)
    ended = await command(path, "--download")
    assert ended.exit_code != 0
    assert "incomplete" in ended.output
    assert list((tmp_path / "here").iterdir()) == []


async def matches(parts, name, **query):
    found = await view(parts, "/search", name=name, **query)
    return {match["path"]: match["source"]["name"] for match in found["matches"]}


async def test_a_deleted_file_is_found_in_the_last_version_that_has_it(parts, host, command, tmp_path):
    await add_archive(parts, host, {"usr/local/bin/fan.sh": Entry.of("oldest"), "z[1]/a[1]": Entry()})
    for text in ("old", "last"):
        await add_snapshot(parts, host, {"usr/local/bin/fan.sh": Entry.of(text)})
    await add_snapshot(parts, host, {"etc/hosts": Entry()})
    for name in ("fan.sh", "/wrong/fan.sh", "f*.sh"):
        assert await matches(parts, name) == {"/usr/local/bin/fan.sh": "snapshot-5"}
    assert await matches(parts, "fan.sh", source="archive") == {"/usr/local/bin/fan.sh": "archive-2"}
    assert await matches(parts, "a[1]") == {"/z[1]/a[1]": "archive-2"}
    assert await matches(parts, "[z-a") == {}
    assert (await view(parts, "/search", name="*", limit=2))["has_more"]
    assert "/usr/local/bin/fan.sh" in (await view(parts, status=404, path="fan.sh"))["detail"]

    page = Page(await html(parts, "/hosts/1/files?path=fan.sh"))
    assert "in configuration backup 5" in page.text
    assert "is not in" not in page.text
    [link] = [link for link in page.all("href") if "bin%2Ffan.sh" in link]
    assert "+last" in Page(await html(parts, link)).text

    ended = await command("fan.sh")
    assert ended.exit_code == 1
    assert "Error" not in ended.output
    # The date is that of the version. provd may have seen the file unchanged for months after it.
    assert all("path saved" in " ".join(text.lower().split()) for text in (page.text, ended.output))
    await command(*shlex.split(ended.output.partition("provd host files pve1")[2]))
    assert (tmp_path / "here/fan.sh").read_text() == "last"
    assert (await command("fan.sh", "-o", "json")).exit_code == 1


async def test_a_search_names_what_it_could_not_read(parts, host, command):
    with closing(sqlite3.connect(parts.host_os.system_reader.archives.path, isolation_level=None)) as db:
        db.execute("DELETE FROM chunks")
    page = Page(await html(parts, "/hosts/1/files?path=hosts"))
    for text in (page.text, (await command("hosts")).output):
        assert "archive-1 could not be searched" in text
        assert "/etc/hosts" in text
    parts.host_os.system_reader.archives.path.write_bytes(b"damaged" * 1000)
    found = await view(parts, "/search", name="hosts")
    assert len(found["matches"]) == 1
    assert len(found["unread"]) == 1


async def test_a_search_reads_once_what_versions_share(parts, host, monkeypatch):
    shared = {f"etc/many/{number}": Entry() for number in range(1000)}
    for number in range(3):
        await add_snapshot(parts, host, shared | {f"etc/many/500-{number}": Entry()})
    reads = []
    chunk = ChunkReader.chunk
    monkeypatch.setattr(
        ChunkReader, "chunk", lambda self, arguments: reads.append(arguments) or chunk(self, arguments)
    )
    assert await matches(parts, "500-0") == {"/etc/many/500-0": "snapshot-4"}
    assert len(reads) == len(set(reads)) > 5


async def test_a_search_stays_in_the_chosen_source(parts, host):
    """Otherwise it would offer the newest version of a file in place of the wanted one."""
    for query, wanted in (("source=snapshot-1", ["snapshot-1"]), ("path=/etc/hosts", [])):
        elements = Page(await html(parts, f"/hosts/1/files?{query}")).elements
        assert [element["value"] for _, element in elements if element.get("name") == "source"] == wanted


async def test_an_open_page_searches_again_only_when_a_version_is_new(parts, host, monkeypatch):
    client = app_of(parts).test_client()

    async def refresh():
        response = await client.get("/hosts/1/files?path=host*", headers={"X-Fragment": "main"})
        return await response.get_data(as_text=True)

    first = await refresh()
    reads = []
    chunk = ChunkReader.chunk
    monkeypatch.setattr(
        ChunkReader, "chunk", lambda self, arguments: reads.append(arguments) or chunk(self, arguments)
    )
    assert await refresh() == first
    assert len(reads) == 0
    await add_snapshot(parts, host, {"opt/hostile": Entry()})
    assert "/opt/hostile" in await refresh()


async def test_a_file_of_the_same_name_does_not_pass_for_a_missing_path(parts, host, command):
    page = Page(await html(parts, "/hosts/1/files?path=/srv/hosts"))
    for text in (page.text, (await command("/srv/hosts")).output):
        assert "/srv/hosts is not in" in text
        assert "/etc/hosts" in text


async def test_a_search_finds_parts_of_names_in_any_case_and_whole_names_first(parts, host):
    await add_snapshot(parts, host, {f"z/{name}": Entry() for name in ("a-fan", "b-fan", "fan", "Lüfter.sh")})
    assert list(await matches(parts, "FAN")) == ["/z/fan", "/z/a-fan", "/z/b-fan"]
    assert list(await matches(parts, "fan", limit=1)) == ["/z/fan"]
    assert (await view(parts, "/search", name="fan", limit=2))["has_more"]
    for name in ("LÜFT", "l*.SH"):
        assert list(await matches(parts, name)) == ["/z/Lüfter.sh"]


@pytest.mark.parametrize("name", [".bashrc", "Lüfter 風.sh", 'a";b%.txt', "my_file"])
async def test_a_download_keeps_its_name(parts, host, name):
    await add_archive(parts, host, {f"z/{name}": Entry.of("text")})
    response = await ask(parts, "/download", path=f"/z/{name}")
    assert parse_options_header(response.headers["Content-Disposition"])[1]["filename"] == name
