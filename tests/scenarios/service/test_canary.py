"""Searches everything that a rebuild stores or shows for secrets.

The result must be exactly the expected one, so that a search that finds nothing fails too.
"""

import base64
import html
import json
import os
import re
from collections.abc import AsyncIterator, Iterable, Iterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from urllib.parse import quote
from uuid import uuid4

import httpx
import pytest
import trio
from attrs import define, field
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.machine.machine import Machine
from provd.domain.activity import Event
from provd.system.keys import Seal
from support.daemon.canary import Evidence
from support.daemon.command import provd
from support.daemon.event_reader import EventReader, open_reader
from support.daemon.inventory import TOKEN as INVENTORY_TOKEN
from support.daemon.inventory import TYPE_ID, new_inventory, plain, use_inventory
from support.daemon.world import TOKEN, Json, World
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real

CLUSTER_PASSWORD = f'{uuid4().hex}/cluster+password & "100%"=<b>'
WRONG_PASSWORD = f'{uuid4().hex}/wrong+password & "100%"=<i>'
ROOT_PASSWORD_HASH = f"$6$canaryroot${uuid4().hex}/{uuid4().hex}/hash.of/the.root.pwd"

SHOWN = (
    "/api/hosts",
    "/api/hosts/1",
    "/api/operations",
    "/api/operations?host_id=1",
    "/api/operations/1",
    "/api/activity?limit=1000",
    "/api/sightings",
    "/api/images",
    "/api/server-types",
    "/healthz",
    "/api/hosts/1/answer",
    "/api/hosts/1/trail",
    "/api/readiness",
    "/api/cluster",
    "/",
    "/hosts/1",
    "/ops/1",
    "/sign-in",
    "/api/hosts/2",
    "/api/nothing",
    "/hosts/2",
)
"""Pages and API responses, also for hosts that do not exist."""

WHERE_THEY_BELONG = {
    ("cluster password", "cluster-password"),
    # The simulated cluster checks logins against this file.
    ("cluster password", "cluster/cluster.json"),
    ("root password hash", "provisioning.yaml"),
    ("root password hash", "machines/1/root/etc/shadow"),
    ("inventory token", "inventory-token"),
    ("database key", "state/sealing.key"),
    ("corosync key", "cluster/authkey"),
    ("corosync key", "cluster/members/pve1/etc/corosync/authkey"),
    # The host needs it there until the end of the script.
    ("machine token", "first-boot script at its start"),
}


@define(eq=False)
class SecretScanner:
    """Records everything that is visible during one rebuild, and knows the secrets that provd creates."""

    world: World
    evidence: Evidence = field(factory=Evidence)
    secrets: dict[str, bytes] = field(factory=dict)

    async def observe(self, client: httpx.AsyncClient) -> None:
        """Record all pages and API responses, and the database while it is in use."""
        for path in SHOWN:
            await client.get(path)
        self.look_at_files("state")

    async def reuse_machine_token(self) -> None:
        """Send it after the end of the operation. No response may contain it."""
        token = self.secrets["machine token"].decode()
        path = f"/api/hosts/1/first-boot-script?token={token}"
        assert (await self.world.client.get(path, headers={"Authorization": ""})).status_code == 404
        headers = {"Authorization": f"Bearer {token}"}
        for where in ("/api/hosts/1/installed", "/api/hosts/1/phone-home"):
            knocked = await self.world.client.post(where, json={"token": token}, headers=headers)
            assert knocked.status_code == 404

    async def write_down(self, response: httpx.Response) -> None:
        """An event hook of the client: record the response with its headers."""
        body = await response.aread()
        place = f"{response.request.method} {response.request.url.path}"
        self.evidence.add(
            place, b"\n".join(b": ".join(pair) for pair in response.headers.raw) + b"\n\n" + body
        )

    async def look_at_processes(self) -> None:
        """Record the arguments of all processes of this lab until cancelled."""
        directory = self.world.lab.directory
        seen = set()
        outsiders = pids() - {pid for pid, _ in processes_of(directory, pids())}
        while True:
            for _, arguments in processes_of(directory, pids() - outsiders):
                if arguments not in seen:
                    seen.add(arguments)
                    self.evidence.add("process arguments", arguments)
            await trio.sleep(0.05)

    async def seen_at_work(self, program: bytes) -> None:
        """Wait for a process that has `program` in its arguments."""
        with trio.fail_after(TIMEOUT):
            while "process arguments" not in self.evidence.places_of(program):
                await trio.sleep(0.01)

    def look_at_files(self, directory: str = ".") -> None:
        """Record all regular files."""
        top = self.world.lab.directory
        for file in (top / directory).rglob("*"):
            if file.is_file() and not file.is_symlink() and file != self.world.log:
                with suppress(FileNotFoundError):
                    self.evidence.add(str(file.relative_to(top)), file.read_bytes())

    def look_at_log(self) -> None:
        self.evidence.add("log", self.world.log.read_bytes())

    async def look_as_a_browser(self) -> None:
        """Sign in with a link, and record all pages."""
        printed = await provd("sign-in", config=self.world.lab.configuration)
        [link] = re.findall(r"sign-in\?token=(\S+)", printed.out)
        headers = {"Origin": self.world.lab.public_url}
        async with httpx.AsyncClient(
            trust_env=False, timeout=TIMEOUT, base_url=self.world.lab.public_url
        ) as browser:
            await browser.post("/sign-in", data={"token": link}, headers=headers)
            self.secrets |= {
                "sign-in link": link.encode(),
                "session": browser.cookies["provd_session"].encode(),
            }
            browser.event_hooks["response"].append(self.write_down)
            await self.observe(browser)

    def open_seals(self) -> None:
        """Decrypt the secrets of the running operation, to search for them."""
        sealing_key = (self.world.lab.directory / "state/sealing.key").read_bytes()
        [(key, answer)] = self.world.rows("SELECT sealed_key, sealed_answer FROM operations")
        seal = Seal(sealing_key)
        [token] = re.findall(rb'auth-token = "(\w+)"', seal.open(answer, "operations/1/answer"))
        self.secrets |= {
            "database key": sealing_key,
            "private key": seal.open(key, "operations/1/key"),
            "machine token": token,
        }

    def finds(self) -> set[tuple[str, str]]:
        found = self.evidence.search(self.secrets)
        for find in found:
            print(find)
        return {(find.secret, find.place) for find in found}


def pids() -> set[str]:
    """Of all processes."""
    return {name for name in os.listdir("/proc") if name.isdigit()}


def processes_of(directory: Path, among: Iterable[str]) -> Iterator[tuple[str, bytes]]:
    """Pid and arguments of those that have `directory` in their arguments or environment."""
    for pid in among:
        with suppress(OSError):  # it ended meanwhile
            arguments = Path("/proc", pid, "cmdline").read_bytes()
            if bytes(directory) in arguments + Path("/proc", pid, "environ").read_bytes():
                yield pid, arguments


@asynccontextmanager
async def watched(world: World) -> AsyncIterator[SecretScanner]:
    """Start the daemon and record everything while the caller rebuilds its only host."""
    scanner = SecretScanner(world)
    scanner.secrets |= {
        "cluster password": CLUSTER_PASSWORD.encode(),
        "wrong password": WRONG_PASSWORD.encode(),
        "root password hash": ROOT_PASSWORD_HASH.encode(),
        "API token": TOKEN.encode(),
        "inventory token": INVENTORY_TOKEN.encode(),
        "corosync key": (world.cluster.directory / "authkey").read_bytes()[:32],
    }
    world.client.event_hooks["response"].append(scanner.write_down)
    with world.cluster.edit() as cluster:
        cluster.nodes["pve1"].root_password = CLUSTER_PASSWORD
    world.configure(lambda document: document["credentials"].update(root_password_hash=ROOT_PASSWORD_HASH))
    # Identifies the processes that the daemon starts.
    await world.start(TMPDIR=str(world.lab.directory))
    async with open_reader(world.lab.ports.daemon, last_id=0) as events, trio.open_nursery() as nursery:
        nursery.start_soon(events.read)
        nursery.start_soon(scanner.look_at_processes)
        nursery.start_soon(scan_after_each_event, scanner, events)
        yield scanner
        await scanner.reuse_machine_token()
        await scanner.look_as_a_browser()
        await world.kill()  # so that the write-ahead log is still there
        with trio.fail_after(TIMEOUT):
            await events.ended.wait()
        nursery.cancel_scope.cancel()
    scanner.evidence.add("events", bytes(events.raw))
    scanner.look_at_log()
    scanner.look_at_files()


async def scan_after_each_event(scanner: SecretScanner, events: EventReader) -> None:
    with suppress(httpx.HTTPError):  # the daemon is killed in the end
        while True:
            await events.more()
            await scanner.observe(scanner.world.client)


async def rebuild_until_join(scanner: SecretScanner, machine: Machine, **password: str) -> Json:
    """Register and rebuild until the join begins, or the operation ends; returns the operation."""
    world = scanner.world
    # The proxy holds the call home, so that its process can be recorded.
    machine.before_pveproxy = world.proxy.close
    host = await world.register(machine)
    operation = await world.rebuild(host, **password)
    world.power_on(machine)
    await scanner.seen_at_work(f"/api/hosts/{host['id']}/phone-home".encode())
    scanner.open_seals()
    script = machine.root / "var/lib/proxmox-first-boot/proxmox-first-boot"
    scanner.evidence.add("first-boot script at its start", script.read_bytes())
    scanner.evidence.add("console", "\n".join(machine.console).encode())
    world.proxy.open.set()
    return operation


def password_in_file(world: World, password: str) -> None:
    (world.lab.directory / "cluster-password").write_text(password + "\n")


def no_password_file(world: World) -> None:
    (world.lab.directory / "cluster-password").unlink()
    world.configure(lambda document: document["credentials"].pop("cluster_password_file"))


@pytest.mark.parametrize("given", ["from a file", "in the call"])
async def test_a_rebuild_leaks_no_secret(world: World, given: str) -> None:
    """Neither the password from a file or a request, nor a token that the inventory repeats in its errors."""
    inventory = new_inventory()
    machine = world.machine(pace=0.15)
    use_inventory(world, inventory, nuc=TYPE_ID)
    belong = WHERE_THEY_BELONG
    password = {}
    told = Event.INVENTORY_TOLD
    if given == "from a file":
        password_in_file(world, CLUSTER_PASSWORD)
    else:
        no_password_file(world)
        inventory.answer = lambda shown: plain("401 Unauthorized", f"{shown}: {shown}")
        belong = belong - {("cluster password", "cluster-password")}
        password = {"cluster_password": CLUSTER_PASSWORD}
        told = Event.INVENTORY_PENDING
    async with inventory.up(), watched(world) as scanner:
        world.set_faults(udp_blocked=True)  # the join waits until it was seen
        operation = await rebuild_until_join(scanner, machine, **password)
        await scanner.seen_at_work(b"provd-join")
        world.set_faults(udp_blocked=False)
        assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
        await world.reported(operation, told)
    assert scanner.finds() == belong | {("corosync key", "machines/1/root/etc/corosync/authkey")}
    # The hostname is in all these places, so they were searched.
    named = scanner.evidence.places_of(b"nuc1")
    assert named >= {
        "log",
        "events",
        "console",
        "state/provd.db-wal",
        "machines/1/root/etc/hostname",
        "POST /api/hosts",
    }
    assert named >= {f"GET {path}" for path in ("/api/hosts", "/api/operations/1", "/api/activity")}
    assert named >= {"GET /", "GET /hosts/1", "GET /ops/1"}
    assert "process arguments" in scanner.evidence.places_of(machine.ip.encode())


@pytest.mark.parametrize("what", ["wrong password", "other host keys", "cancelled in the join"])
async def test_a_failed_rebuild_leaks_no_secret(world: World, what: str) -> None:
    """Also not in its error message."""
    belong = WHERE_THEY_BELONG - {("inventory token", "inventory-token")}
    password_in_file(world, CLUSTER_PASSWORD)
    machine = world.machine(pace=0.15)
    if what == "wrong password":
        password_in_file(world, WRONG_PASSWORD)
        belong = belong - {("cluster password", "cluster-password")} | {(what, "cluster-password")}
    elif what == "other host keys":
        machine.faults.wrong_host_keys_in_webhook = True
    else:
        world.set_faults(udp_blocked=True)
    async with watched(world) as scanner:
        # The checks use that password too, and would block the rebuild.
        force = {"force": "nuc1"} if what == "wrong password" else {}
        operation = await rebuild_until_join(scanner, machine, **force)
        if what == "cancelled in the join":
            await world.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
            await world.call("POST", f"/api/operations/{operation['id']}/cancel")
        assert ENDS[what] in (await world.until_over(operation))["detail"]
    assert scanner.finds() == belong


ENDS = {
    "wrong password": "rejected the cluster's root password",
    "other host keys": "host key",
    "cancelled in the join": "cancelled by",
}


# --- the search itself ---


SECRETS = st.text("abcXYZ019-_", min_size=16, max_size=64).map(str.encode)


@given(SECRETS, st.binary(max_size=20), st.binary(max_size=20))
def test_the_scanner_finds_encoded_secrets(secret: bytes, before: bytes, after: bytes) -> None:
    """Escaped, in hexadecimal, or in base64 at any offset."""
    whole = before + secret + after
    text = whole.decode("latin-1")
    written = [
        whole,
        whole.hex().encode(),
        base64.b64encode(whole),
        base64.urlsafe_b64encode(whole).rstrip(b"="),
        base64.encodebytes(whole * 3),
        quote(whole, safe="").encode(),
        json.dumps({"detail": text}).encode(),
        html.escape(text).encode("latin-1"),
        repr(whole).encode(),
    ]
    for number, content in enumerate(written):
        evidence = Evidence()
        evidence.add("here", content)
        assert {find.place for find in evidence.search({"it": secret})} == {"here"}, number


def test_the_scanner_has_no_false_positives() -> None:
    """For another secret, or a part of this one."""
    evidence = Evidence()
    evidence.add("here", CLUSTER_PASSWORD.encode()[:-1] + b" " + WRONG_PASSWORD.encode()[1:])
    assert evidence.search({"it": CLUSTER_PASSWORD.encode(), "other": WRONG_PASSWORD.encode()}) == []
