"""What the owner of the demo's homelab has done before the visitor comes."""

from base64 import b64encode
from pathlib import Path
from secrets import token_bytes

import httpx
import trio
import yaml

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.demo import guests
from deploy.lab.demo.mailbox import Mailbox
from deploy.lab.demo.steps import MORTAL, Wish
from deploy.lab.homelab import Lab
from deploy.lab.operator import READY_POLL_SECONDS, wait_for_rebuilds
from deploy.lab.progress import CannotStart, describe, say, stage


def configure(lab: Lab) -> None:
    """Before provd's first start. A rebuild migrates the guests unless it is told not to."""
    document = yaml.safe_load(lab.configuration.read_text())
    document["proxmox"]["drain"] = True
    secret = b64encode(token_bytes(32)).decode()
    document["notify"] = {"phone": {"webhook": f"http://127.0.0.1:{lab.ports.phone}/", "secret": secret}}
    lab.configuration.write_text(yaml.safe_dump(document, sort_keys=False))
    _mark(lab).touch()


def _mark(lab: Lab) -> Path:
    return lab.directory / "not-set-up"


async def settle_in(lab: Lab, client: httpx.AsyncClient, *, dead: bool, is_resumed: bool) -> None:
    """Set provd up until the dashboard has everything to show. With `dead`, the node has died by then.

    Raises `CannotStart`.
    """
    cluster, is_new = Cluster.open(lab.cluster_dir), _mark(lab).exists()
    await _wait_for_provd(client)
    try:
        await _wait_for_nodes(cluster)
    except CannotStart as error:
        if is_new or not is_resumed:
            raise
        say(f"{error}. An earlier run can have caused that: see the dashboard.")
    if is_new:  # A lab that resumes can have a dead node, which is never ready for a rebuild.
        await wait_for_rebuilds(client, lab.specs)
    if dead:
        guests.add_replicated(cluster)
    guests.back_up(cluster)
    if is_new:
        async with stage("setting provd up"):
            await _set_up(client, lab.directory / "recovery-key.txt")
        _mark(lab).unlink()
    async with stage("checking updates and backups"):
        for path, body in (
            ("/api/cluster", None),
            ("/api/cluster/updates", None),
            ("/api/recovery/check", {}),
        ):
            response = await client.post(path, json=body)
            if is_new:  # provd refuses these without a cluster, or while it resumes an operation.
                response.raise_for_status()
    if dead:
        async with stage(f"letting {MORTAL} die"):
            await _let_die(Mailbox(lab.directory))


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
        while names := _offline_with_system(cluster):
            set_reason(f"{', '.join(names)} not online")
            await trio.sleep(READY_POLL_SECONDS)


def _offline_with_system(cluster: Cluster) -> list[str]:
    nodes = cluster.read().nodes
    return [
        name for name, node in nodes.items() if not node.online and node.root and Path(node.root).exists()
    ]


async def _set_up(client: httpx.AsyncClient, key_file: Path) -> None:
    (await client.post("/api/cluster/import", json={})).raise_for_status()
    key = (await client.post("/api/recovery/key")).raise_for_status().json()
    (await client.put("/api/recovery", json={"recovery_key": key["recovery_key"]})).raise_for_status()
    replace_file(key_file, key["file"].encode(), 0o600)


async def _let_die(mailbox: Mailbox) -> None:
    while not mailbox.wish():
        await trio.sleep(READY_POLL_SECONDS)
        mailbox.ask(Wish.DIE)
    while mailbox.wish():  # noqa: ASYNC110  # Another process carries it out.
        await trio.sleep(READY_POLL_SECONDS)
