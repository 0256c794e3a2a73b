"""What the owner of the demo's homelab has done before the visitor comes."""

from base64 import b64encode
from pathlib import Path
from secrets import token_bytes

import httpx
import trio
import yaml

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands.systemctl import BOOTING
from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.demo import guests
from deploy.lab.demo.mailbox import Mailbox
from deploy.lab.demo.steps import MORTAL, Wish
from deploy.lab.homelab import Lab
from deploy.lab.operator import READY_POLL_SECONDS, wait_for_rebuilds
from deploy.lab.progress import CannotStart, describe, say, stage


def configure(lab: Lab) -> None:
    """Configure provd for the demo, before its first start."""
    document = yaml.safe_load(lab.configuration.read_text())
    secret = b64encode(token_bytes(32)).decode()
    document["notify"] = {"phone": {"webhook": f"http://127.0.0.1:{lab.ports.phone}/", "secret": secret}}
    lab.configuration.write_text(yaml.safe_dump(document, sort_keys=False))
    _mark(lab).touch()


def _mark(lab: Lab) -> Path:
    return lab.directory / "not-set-up"


def is_set_up(lab: Lab) -> bool:
    return not _mark(lab).exists()


async def settle_in(lab: Lab, client: httpx.AsyncClient, *, dead: bool, is_resumed: bool) -> None:
    """Set provd up until the first step of the tour works. With `dead`, the node has died by then.

    The tour then asks for the updates and the forecast. Raises `CannotStart`.
    """
    await wait_for_lab(lab, client, is_resumed=is_resumed)
    if dead:
        guests.add_replicated(Cluster.open(lab.cluster_dir))
    if not is_set_up(lab):
        async with stage("setting provd up"):
            await _set_up(client, lab.directory / "recovery-key.txt")
        _mark(lab).unlink()
    if dead:
        async with stage(f"taking the forecast, and letting {MORTAL} die"):
            await _let_die(Mailbox(lab.directory))


async def wait_for_lab(lab: Lab, client: httpx.AsyncClient, *, is_resumed: bool) -> None:
    """Wait until provd and the nodes run, and a new lab can install a machine. Raises `CannotStart`."""
    await _wait_for_provd(client)
    try:
        await _wait_for_nodes(Cluster.open(lab.cluster_dir))
    except CannotStart as error:
        if not (is_set_up(lab) and is_resumed):
            raise
        say(f"{error}. An earlier run can have caused that: see the dashboard.")
    if not is_set_up(lab):  # A lab that resumes can have a dead node, which is never ready for a rebuild.
        await wait_for_rebuilds(client, lab.specs)


async def _wait_for_provd(client: httpx.AsyncClient) -> None:
    async with stage("waiting for provd") as set_reason:
        while True:
            try:
                (await client.get("/api/hosts")).raise_for_status()
                break
            except httpx.HTTPError as error:
                set_reason(describe(error))
            await trio.sleep(READY_POLL_SECONDS)


async def _wait_for_nodes(cluster: Cluster) -> None:
    async with stage("waiting for the simulated nodes") as set_reason:
        while names := _booting_nodes(cluster):
            set_reason(f"{', '.join(names)} not online")
            await trio.sleep(READY_POLL_SECONDS)


def _booting_nodes(cluster: Cluster) -> list[str]:
    """Return the nodes that have a system, and are offline or have not started all services."""
    return [
        name
        for name, node in cluster.read().nodes.items()
        if node.root and Path(node.root).exists()
        if not node.online or Machine(Path(node.root)).path(BOOTING).exists()
    ]


async def _set_up(client: httpx.AsyncClient, key_file: Path) -> None:
    (await client.post("/api/cluster/import", json={})).raise_for_status()
    key = (await client.post("/api/recovery/key")).raise_for_status().json()
    (await client.put("/api/recovery", json={"recovery_key": key["recovery_key"]})).raise_for_status()
    replace_file(key_file, key["file"].encode(), 0o600)
    (await client.post("/api/cluster")).raise_for_status()  # By itself, provd looks every 20 seconds.


async def _let_die(mailbox: Mailbox) -> None:
    while not mailbox.wish():
        await trio.sleep(READY_POLL_SECONDS)
        mailbox.ask(Wish.DIE)
    while mailbox.wish():  # noqa: ASYNC110  # Another process carries it out.
        await trio.sleep(READY_POLL_SECONDS)
