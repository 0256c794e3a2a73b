"""Invalid requests and files: the error is clear, nothing changes, and the daemon keeps running.

Each test sends a table of requests to one daemon and compares the database after each of them. The activity
log and the times of the last use of credentials may change.
"""

import json
import re
import sqlite3
import tomllib
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import closing
from functools import partial
from html.parser import HTMLParser
from typing import Any

import httpx
import pytest
import trio
from attrs import field, frozen

from deploy.lab.machine.hardware import HOSTILE, nuc
from deploy.lab.machine.reports import system_information
from support.daemon.command import provd
from support.daemon.world import TOKEN, Json, World
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real

MIB = 1 << 20
IDLE = "02:00:00:00:02:01"
DONE_WITH = "02:00:00:00:02:02"
BUSY = "02:00:00:00:02:03"
UNKNOWN_MACHINE = "02:00:00:00:02:99"
JSON = {"Content-Type": "application/json"}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
MANY = "9" * 30
HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"


@frozen
class Target:
    """A daemon with an idle host, one whose rebuild was cancelled, and one that is being installed."""

    world: World
    pid: int
    anybody: httpx.AsyncClient
    cookie: str
    live: str
    """The machine token of the host that is being installed."""
    dead: str
    """The machine token of the cancelled operation."""


@frozen(kw_only=True)
class Bad:
    """A request and the expected error. {live} and {dead} are replaced by machine tokens."""

    status: int
    what: str
    body: bytes | Callable[[], AsyncIterator[bytes]] | None = None
    headers: Mapping[str, str] = field(factory=dict)
    words: tuple[str, ...] = ()
    field: str | None = None
    by: str = "token"
    """How it is authenticated: token, nobody, or browser."""
    form: str = "problem"
    """Of the response: problem, machine, plain, page, or redirect."""
    noted: bool = False
    """Whether provd lists the machine as discovered."""


def post(status: int, path: str, body: object, *words: str, **more: Any) -> Bad:
    raw = body if isinstance(body, bytes) or callable(body) else json.dumps(body).encode()
    return Bad(status=status, what=f"POST {path}", body=raw, headers=JSON, words=words, **more)


def get(status: int, path: str, *words: str, **more: Any) -> Bad:
    return Bad(status=status, what=f"GET {path}", words=words, **more)


async def endless() -> AsyncIterator[bytes]:
    """10 MiB without a Content-Length."""
    for _ in range(160):
        yield b" " * (64 << 10)


NEW = {"mac": UNKNOWN_MACHINE, "server_type": "nuc"}
MACHINE = {"by": "nobody"}
NOTHING: Mapping[str, Any] = {"by": "nobody", "form": "machine"}

REGISTRATIONS = (
    post(400, "/api/hosts", b'{"mac":', "the body is not JSON"),
    post(422, "/api/hosts", b"", "is missing", field="mac"),
    post(400, "/api/hosts", b'{"mac":' + b"[" * 30_000, "nested deeper than 25"),
    post(400, "/api/hosts", b'{"mac": NaN}', "NaN, which is not JSON"),
    post(400, "/api/hosts", b'{"mac": 1e999}', "too big"),
    post(400, "/api/hosts", b'{"mac": "\xff"}', "not UTF-8"),
    post(400, "/api/hosts", b'{"mac": "a", "mac": "b"}', "same name twice"),
    post(400, "/api/hosts", b'{"mac": "\\u0000"}', "NUL"),
    post(400, "/api/hosts", b'{"mac": ' + b"1" * 5_000 + b"}", "more than 19 digits"),
    post(422, "/api/hosts", [], "must be a mapping"),
    post(422, "/api/hosts", "text", "must be a mapping"),
    post(422, "/api/hosts", {}, "mac: is missing", field="mac"),
    post(422, "/api/hosts", {**NEW, "mac": 5}, "mac: must be text", field="mac"),
    post(422, "/api/hosts", {**NEW, "mac": "52:54:00"}, "is not a MAC address like", field="mac"),
    post(422, "/api/hosts", {**NEW, "mac": "ff:ff:ff:ff:ff:ff"}, "group or null", field="mac"),
    post(422, "/api/hosts", {**NEW, "server_type": ["nuc"]}, "must be text", field="server_type"),
    post(422, "/api/hosts", {**NEW, "server_type": "toaster"}, "types: gpu-node, nuc", field="server_type"),
    post(422, "/api/hosts", {**NEW, "colour": "red"}, "colour: is not a key", field="colour"),
    post(422, "/api/hosts", {**NEW, "hostname": HOSTILE}, "printable text", field="hostname"),
    post(422, "/api/hosts", {**NEW, "hostname": "1"}, "not digits alone", field="hostname"),
    post(422, "/api/hosts", {**NEW, "options": "zfs"}, "must be a mapping", field="options"),
    post(422, "/api/hosts", {**NEW, "options": {"disks": "/dev/sda"}}, "a list", field="options.disks"),
    post(422, "/api/hosts", {**NEW, "options": {"filesystem": "zfs", "raid": "raid1"}}, "raid1"),
    post(422, "/api/hosts", {**NEW, "options": {"timezone": "../../etc"}}, field="options.timezone"),
    post(
        422,
        "/api/hosts",
        {**NEW, "options": {"address": {"cidr": "10.0.0.5", "gateway": "10.0.0.1", "dns": "10.0.0.1"}}},
        "needs its prefix length",
        field="options.address.cidr",
    ),
    post(
        422,
        "/api/hosts",
        {**NEW, "options": {"address": {"cidr": "10.0.0.5/24", "gateway": "10.9.0.1", "dns": "10.0.0.1"}}},
        "is not in the host's network 10.0.0.0/24",
        field="gateway",
    ),
    post(409, "/api/hosts", {**NEW, "mac": IDLE}, IDLE),
    post(409, "/api/hosts", {**NEW, "hostname": "NUC1"}, "nuc1"),
    post(413, "/api/hosts", b" " * 10 * MIB, "at most 65536 bytes"),
    post(413, "/api/hosts", endless),
    Bad(status=415, what="POST /api/hosts", body=b"mac=1", headers=FORM, words=("application/json",)),
)

COMMANDS = (
    post(422, "/api/hosts/1/rebuild", [], "must be a mapping"),
    post(422, "/api/hosts/1/rebuild", {"password": "x"}, "password: is not a key", field="password"),
    post(422, "/api/hosts/1/rebuild", {"cluster_password": "a\nb"}, "one line", field="cluster_password"),
    post(422, "/api/hosts/1/rebuild", {"cluster_password": 5}, "must be text", field="cluster_password"),
    post(409, "/api/hosts/3/rebuild", {}, "installation 2"),
    Bad(
        status=409,
        what="DELETE /api/hosts/3",
        words=("installation 2 of nuc3 is in progress: cancel it first",),
    ),
    post(409, "/api/operations/1/cancel", {}, "operation 1 has already ended: cancelled"),
    post(
        409, "/api/operations/1/cluster-password", {"cluster_password": "x"}, "operation 1 has already ended"
    ),
    post(422, "/api/operations/2/cluster-password", {}, "cluster_password is missing"),
    post(404, "/api/hosts/77/rebuild", {}, "77"),
    post(404, "/api/operations/77/cancel", {}, "77"),
    Bad(status=404, what="DELETE /api/hosts/77", words=("77",)),
    *(
        get(404, f"/api/{kind}/{number}")
        for kind in ("hosts", "operations")
        for number in ("77", MANY, "-1", "0", "text", "1.0", "%00", "1%0d%0aX", "9007199254740993")
    ),
    *(
        get(422, f"/api/{what}={value}", "must be a whole number", field=what.partition("?")[2])
        for what in ("activity?limit", "activity?host_id", "activity?operation_id", "operations?host_id")
        for value in ("-1", "text", MANY, "%D9%A1", "1.5", "")
    ),
    get(404, "/api/nothing"),
    *(
        get(404, f"/{kind}/{number}", form="page")
        for kind in ("hosts", "ops")
        for number in ("77", MANY, "x")
    ),
)

ACCESS = (
    get(401, "/api/hosts", "a token is needed", by="nobody"),
    get(401, "/events", "a token is needed", by="nobody"),
    get(302, "/", by="nobody", form="redirect"),
    get(302, "/hosts/1", by="nobody", form="redirect"),
    *(
        get(401, "/api/hosts", "a token is needed", by="nobody", headers={"Authorization": value})
        for value in ("Bearer", f"Bearer {TOKEN}x", "Bearer {live}", f"Basic {TOKEN}", TOKEN, "Bearer \xe9")
    ),
    get(401, "/api/hosts", "a token is needed", by="nobody", headers={"Cookie": "provd_session=x"}),
    Bad(status=405, what="PUT /api/hosts"),
    Bad(status=405, what="DELETE /api/operations/1"),
    Bad(status=405, what="POST /ipxe/{live}", by="nobody", form="plain"),
    get(
        421,
        "/api/hosts",
        "does not accept this host name",
        headers={"Host": "evil.example"},
        form="plain",
    ),
    get(421, "/api/hosts", headers={"Host": ""}, form="plain"),
    post(403, "/api/hosts/1/rebuild", {}, "a page that is not provd's", by="browser"),
    *(
        Bad(
            status=403,
            what="POST /api/hosts/1/rebuild",
            headers=headers,
            by="browser",
            words=("a page that is not provd's",),
        )
        for headers in (
            {"Origin": "http://evil.example"},
            {"Origin": "null"},
            {"Origin": ""},
            {"Sec-Fetch-Site": "cross-site"},
        )
    ),
    Bad(status=401, what="POST /sign-in", body=b"token=guess", headers=FORM, by="nobody", form="page"),
    Bad(
        status=413,
        what="POST /sign-in",
        body=b"token=" + b"x" * 10_000,
        headers=FORM,
        by="nobody",
        form="plain",
    ),
)

SYSTEM = system_information(nuc(UNKNOWN_MACHINE, "127.77.9.9"), "9.2")
CALL = {
    "ip": "127.77.1.9",
    "uuid": "",
    "mac": BUSY,
    "hostname": "x",
    "host_keys": [HOST_KEY],
    "reboot_needed": False,
}

MACHINES = (
    get(404, f"/ipxe/{UNKNOWN_MACHINE}", noted=True, **NOTHING),
    *(
        get(404, f"/ipxe/{mac}", **NOTHING)
        for mac in ("x", "ff:ff:ff:ff:ff:ff", "%0d%0a", "%3Cscript%3E", "1" * 99)
    ),
    post(404, "/api/boot/answer", SYSTEM, noted=True, **NOTHING),
    post(400, "/api/boot/answer", b"{", "the body is not JSON", **MACHINE),
    post(400, "/api/boot/answer", b"[" * 100_000, "too many values", **MACHINE),
    post(400, "/api/boot/answer", {}, "network_interfaces: is missing", **MACHINE),
    post(
        400,
        "/api/boot/answer",
        {**SYSTEM, "network_interfaces": 5},
        "network_interfaces: must be a list",
        **MACHINE,
    ),
    post(413, "/api/boot/answer", b" " * 10 * MIB, "at most 262144 bytes", **MACHINE),
    post(413, "/api/boot/answer", endless, **MACHINE),
    *(
        bad
        for host, token in (
            (3, "wrong"),
            (3, "{dead}"),
            (3, ""),
            (2, "{dead}"),
            (2, "{live}"),
            (1, "{live}"),
            (77, "x"),
        )
        for bad in (
            get(404, f"/api/hosts/{host}/first-boot-script?token={token}", **NOTHING),
            post(404, f"/api/hosts/{host}/installed?token={token}", {}, **NOTHING),
            post(404, f"/api/hosts/{host}/phone-home?token={token}", CALL, **NOTHING),
        )
    ),
    post(400, "/api/hosts/3/installed?token={live}", b"nonsense", "the body is not JSON", **MACHINE),
    post(400, "/api/hosts/3/installed?token={live}", {"product": {}}, **MACHINE),
    post(413, "/api/hosts/3/installed?token={live}", b" " * 10 * MIB, "at most 524288 bytes", **MACHINE),
    post(
        400, "/api/hosts/3/phone-home?token={live}", {**CALL, "host_keys": []}, "no SSH host keys", **MACHINE
    ),
    post(400, "/api/hosts/3/phone-home?token={live}", {**CALL, "host_keys": [HOSTILE]}, **MACHINE),
    *(
        post(400, "/api/hosts/3/phone-home?token={live}", {**CALL, "ip": ip}, **MACHINE)
        for ip in ("0.0.0.0", "::", "224.0.0.1", "255.255.255.255", "fe80::1%eth0", HOSTILE, "", 5)
    ),
)


# --- the target, and its database ---------------------------------------------------------------------


async def open_target(world: World, anybody: httpx.AsyncClient) -> Target:
    world.use_installer_url()
    await world.start()
    tokens = []
    for mac in (IDLE, DONE_WITH, BUSY):
        definition = {"mac": mac, "server_type": "nuc", "options": {"disks": ["S6B0NX0000"]}}
        host = await world.call("POST", "/api/hosts", definition, expect=201)
        if mac == IDLE:
            continue
        operation = await world.rebuild(host)
        assert (await anybody.get(f"/ipxe/{mac}")).status_code == 200
        answer = await anybody.post(
            "/api/boot/answer", json=system_information(nuc(mac, "127.77.9.9"), "9.2")
        )
        tokens.append(tomllib.loads(answer.text)["post-installation-webhook"]["auth-token"])
        if mac == DONE_WITH:
            await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    dead, live = tokens
    printed = await provd("sign-in", config=world.lab.configuration)
    link = re.search(r"/sign-in\?token=(\S+)", printed.out)
    assert link is not None
    signed_in = await anybody.post("/sign-in", data={"token": link[1]})
    assert signed_in.status_code == 303
    cookie = anybody.cookies["provd_session"]
    anybody.cookies.clear()
    assert world.daemon is not None
    return Target(world, world.daemon.pid, anybody, cookie, live, dead)


def open_client(world: World) -> httpx.AsyncClient:
    return httpx.AsyncClient(base_url=world.lab.public_url, trust_env=False, timeout=TIMEOUT)


FILLS_BY_ITSELF = ("activity", "node_readings", "node_history", "duties", "waiting_alarms", "sqlite_sequence")
CHANGES_BY_ITSELF = {"tokens": "last_used_at", "sessions": "last_seen_at"}


def contents(world: World, *leave_out: str) -> dict[str, list[Json]]:
    """Every row of every table but the activity and health, without the columns in `CHANGES_BY_ITSELF`."""
    with closing(sqlite3.connect(world.database)) as db:
        db.row_factory = sqlite3.Row
        names = [row["name"] for row in db.execute("SELECT name FROM sqlite_master WHERE type = 'table'")]
        return {
            name: [
                {key: row[key] for key in row.keys() if key != CHANGES_BY_ITSELF.get(name)}  # noqa: SIM118
                for row in db.execute(f"SELECT * FROM {name}")
            ]
            for name in names
            if name not in (*FILLS_BY_ITSELF, *leave_out)
        }


async def send(target: Target, bad: Bad) -> httpx.Response:
    method, _, path = bad.what.partition(" ")

    def filled(text: str) -> str:
        return text.replace("{live}", target.live).replace("{dead}", target.dead)

    headers = [(name.encode(), filled(value).encode("latin-1")) for name, value in bad.headers.items()]
    if bad.by == "token":
        headers.append((b"Authorization", f"Bearer {TOKEN}".encode()))
    elif bad.by == "browser":
        headers.append((b"Cookie", f"provd_session={target.cookie}".encode()))
    content = bad.body() if callable(bad.body) else bad.body
    return await target.anybody.request(method, filled(path), content=content, headers=headers)


def assert_clear(bad: Bad, response: httpx.Response) -> None:
    """The response has the documented format, and says what is wrong."""
    where = f"{bad.what[:80]} -> {response.status_code} {response.text[:300]}"
    assert response.status_code == bad.status, where
    kind = response.headers.get("content-type", "")
    if bad.form == "problem":
        assert kind == "application/problem+json", where
        document = response.json()
        assert document["status"] == bad.status, where
        assert document["title"], where
        assert document.get("detail"), where
        assert bad.field is None or document["field"] == bad.field, where
        assert all(words in document["detail"] for words in bad.words), where
        assert document["detail"].isprintable(), where
    elif bad.form == "machine":
        assert "provd has nothing for this machine now" in response.text, where
    elif bad.form == "redirect":
        assert response.headers["location"].partition("?")[0] == "/sign-in", where
    else:
        assert kind.startswith("text/html" if bad.form == "page" else "text/plain"), where
        assert all(words in response.text for words in bad.words), where
    if bad.status == 401:
        assert response.headers["www-authenticate"] == "Bearer", where
    if bad.status == 405:
        assert response.headers["allow"], where


LEVELS = re.compile(r"(debug|info|warning|error|critical) ")


def assert_orderly_log(world: World) -> None:
    """Each record is one printable line, and there is no traceback."""
    log = world.log.read_text()
    for line in log.splitlines():
        assert LEVELS.match(line), line
        assert line.isprintable(), line
    assert log.count("\n") == len(log.splitlines())
    assert "Traceback" not in log


@pytest.mark.parametrize(
    "table",
    [REGISTRATIONS, COMMANDS, ACCESS, MACHINES],
    ids=["registrations", "commands", "access", "machines"],
)
async def test_bad_requests_get_an_error_and_change_nothing(world: World, table: tuple[Bad, ...]) -> None:
    """The same process still runs afterwards, and its log has no secret."""
    async with open_client(world) as anybody:
        target = await open_target(world, anybody)
        before = contents(world, "sightings")
        for bad in table:
            response = await send(target, bad)
            assert_clear(bad, response)
            assert contents(world, "sightings") == before, bad.what
            assert (await anybody.get("/healthz")).json() == {"status": "ok", "problems": []}
        assert world.daemon is not None
        assert world.daemon.pid == target.pid
        assert world.daemon.poll() is None
        said = world.log.read_text()
        assert target.live not in said
        assert target.cookie not in said
        assert TOKEN not in said
        await world.stop()
        noted = [UNKNOWN_MACHINE] if any(bad.noted for bad in table) else []
        assert [seen["mac"] for seen in contents(world)["sightings"]] == noted
        assert_orderly_log(world)


async def test_refused_machines_all_get_the_same_response(world: World) -> None:
    """For an unknown host, an invalid token and a wrong state. Only the date differs."""
    async with open_client(world) as anybody:
        target = await open_target(world, anybody)
        told = set()

        async def ask(bad: Bad) -> None:
            response = await send(target, bad)
            headers = tuple(pair for pair in response.headers.raw if pair[0].lower() != b"date")
            told.add((response.status_code, response.reason_phrase, headers, response.content))

        async with trio.open_nursery() as nursery:
            for bad in MACHINES:
                if bad.form == "machine":
                    nursery.start_soon(ask, bad)
        assert len(told) == 1, told


# --- markup in texts ------------------------------------------------------------------------------------


class Markup(HTMLParser):
    """Collects everything that a browser would execute."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.active: list[str] = []
        self.feed(page)
        self.close()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = dict(attrs)
        if tag == "script" and not (given.get("src") or "").startswith("/static/"):
            self.active.append(f"<script> {given}")
        self.active += [f"<{tag} {name}>" for name in given if name.startswith("on")]
        if tag in ("iframe", "object", "embed", "base"):
            self.active.append(f"<{tag}>")


async def test_hardware_names_are_escaped(world: World) -> None:
    """In pages, boot scripts and the log, even with quotes, markup and line breaks."""
    await world.start()
    machine = world.machine()
    machine.faults.hostile_strings = True
    host, over = await world.whole_rebuild(machine)
    assert host["state"] == "ready", await world.messages(over)
    assert over["outcome"] == "done", await world.messages(over)
    assert machine.wipes() == 1
    printed = await provd("sign-in", config=world.lab.configuration)
    link = re.search(r"/sign-in\?token=(\S+)", printed.out)
    assert link is not None
    async with open_client(world) as browser:
        await browser.post("/sign-in", data={"token": link[1]})
        hostile_body = {**SYSTEM, "dmi": {"system": {"name": HOSTILE}}, "product": {"product": HOSTILE[:40]}}
        assert (await browser.post("/api/boot/answer", json=hostile_body)).status_code == 404
        shown = ""
        for path in ("/", f"/hosts/{host['id']}", f"/ops/{over['id']}"):
            page = await browser.get(path)
            assert page.status_code == 200
            assert Markup(page.text).active == [], path
            assert "<script>alert" not in page.text
            shown += page.text
        assert "&lt;script&gt;alert(1)" in shown, "no page shows the text, so this proves nothing"
        script = await browser.get(f"/ipxe/{machine.mac}")
        assert script.status_code == 200
        assert "alert" not in script.text
        for path in ("/sign-in?token=%22%3E%3Cscript%3Ealert(1)%3C/script%3E", "/hosts/%3Cscript%3Ealert(1)"):
            assert "<script>alert" not in (await browser.get(path)).text
    lines = await world.call("GET", "/api/activity?limit=1000")
    assert all(line["message"].isprintable() for line in lines["activity"])
    assert_orderly_log(world)


async def test_hostile_reports_are_escaped(world: World) -> None:
    """Also those with a valid machine token."""
    async with open_client(world) as anybody:
        target = await open_target(world, anybody)
        report = {
            "fqdn": HOSTILE,
            "machine-id": "\r\n",
            "product": {"version": HOSTILE[:40]},
            "network-interfaces": [{"name": HOSTILE, "mac": BUSY}],
            "ssh-public-host-keys": {"ed25519": HOST_KEY},
        }
        token = {"token": target.live}
        assert (await anybody.post("/api/hosts/3/installed", params=token, json=report)).status_code == 200
        cookie = {"Cookie": f"provd_session={target.cookie}"}
        for path in ("/", "/hosts/3", "/ops/2"):
            page = await anybody.get(path, headers=cookie)
            assert page.status_code == 200
            assert Markup(page.text).active == [], path
        assert "&lt;script&gt;alert(1)" in page.text
        call = {**CALL, "hostname": HOSTILE}
        assert (await anybody.post("/api/hosts/3/phone-home", params=token, json=call)).status_code == 200
        script = (await anybody.get(f"/ipxe/{BUSY}")).text
        assert "alert" not in script
    assert_orderly_log(world)


# --- files -------------------------------------------------------------------------------------------------


async def test_invalid_server_types_keep_the_last_valid_ones(world: World) -> None:
    """The API says what is wrong, and where."""
    await world.start()
    file = world.lab.directory / "server-types.yaml"
    read = partial(world.call, "GET", "/api/server-types")
    valid = file.read_text()
    before = (await read())["server_types"]
    file.write_text("server_types: {nuc: 5}\n")
    types = await world.when(
        read, lambda types: "server-types.yaml:1: server_types.nuc" in str(types["problem"])
    )
    assert types["server_types"] == before
    file.write_text(valid)
    await world.when(read, lambda types: types["problem"] is None)


async def run_daemon(world: World) -> tuple[int, str]:
    """Exit code and error output of a daemon that cannot start."""
    ended = await provd("serve", config=world.lab.configuration)
    return ended.status, ended.err


async def test_a_port_in_use_is_reported_in_one_line(world: World) -> None:
    """With exit code 1, so that systemd tries again."""
    async with (await trio.open_tcp_listeners(world.lab.ports.daemon, host="127.0.0.1"))[0]:
        code, said = await run_daemon(world)
    assert code == 1
    assert f"provd: cannot listen on 127.0.0.1:{world.lab.ports.daemon}: address already in use" in said
    assert "Traceback" not in said


DIARY = b"this is no database, but somebody's diary\n" * 100


@pytest.mark.parametrize("newer", [True, False], ids=["newer", "no database"])
async def test_an_unusable_database_is_not_changed(world: World, newer: bool) -> None:
    """Exit code 2, so that systemd does not try again. The file is not changed."""
    file = world.database
    file.unlink()
    if newer:
        with closing(sqlite3.connect(file)) as db:
            db.execute("PRAGMA user_version = 999")
    else:
        file.write_bytes(DIARY)
    code, said = await run_daemon(world)
    assert code == 2, said
    assert ("written by a newer provd" if newer else f"the database {file} is damaged") in said
    assert "Traceback" not in said
    if newer:
        with closing(sqlite3.connect(file)) as db:
            assert db.execute("PRAGMA user_version").fetchone() == (999,)
            assert db.execute("SELECT count(*) FROM sqlite_master").fetchone() == (0,)
    else:
        assert file.read_bytes() == DIARY
