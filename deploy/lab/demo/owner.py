"""What the owner of the demo's homelab has done before the visitor comes."""

from base64 import b64encode
from contextlib import suppress
from pathlib import Path
from secrets import token_bytes

import httpx
import trio
import yaml

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.demo import guests
from deploy.lab.demo.mailbox import Mailbox
from deploy.lab.demo.steps import Wish
from deploy.lab.homelab import Lab
from deploy.lab.operator import READY_POLL_SECONDS, wait_for_rebuilds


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


async def settle_in(lab: Lab, client: httpx.AsyncClient, *, dead: bool) -> None:
    """Returns when the dashboard has everything to show. With `dead`, the node has died by then."""
    cluster, key_file = Cluster.open(lab.cluster_dir), lab.directory / "recovery-key.txt"
    is_new = _mark(lab).exists()
    await _wait_for_start(lab, client)
    if is_new:  # A lab that resumes can have a dead node, which is never ready for a rebuild.
        await wait_for_rebuilds(client, lab.specs)
    if dead:
        guests.add_replicated(cluster)
    guests.back_up(cluster)
    if is_new:
        (await client.post("/api/cluster/import", json={})).raise_for_status()
        key = (await client.post("/api/recovery/key")).raise_for_status().json()
        (await client.put("/api/recovery", json={"recovery_key": key["recovery_key"]})).raise_for_status()
        key_file.touch(mode=0o600)
        key_file.write_text(key["file"])
        _mark(lab).unlink()
    # provd refuses these without a cluster, or while it resumes an operation.
    await client.post("/api/cluster")
    await client.post("/api/cluster/updates")
    await client.post("/api/recovery/check", json={})
    if dead:
        await _let_die(Mailbox(lab.directory))


async def _wait_for_start(lab: Lab, client: httpx.AsyncClient) -> None:
    """Of provd, and of each node that has a system."""
    while True:
        nodes = Cluster.open(lab.cluster_dir).read().nodes.values()
        with suppress(httpx.HTTPError):
            (await client.get("/api/hosts")).raise_for_status()
            if all(one.online for one in nodes if one.root and Path(one.root).exists()):  # noqa: ASYNC240
                return
        await trio.sleep(READY_POLL_SECONDS)


async def _let_die(mailbox: Mailbox) -> None:
    while not mailbox.wish():
        await trio.sleep(READY_POLL_SECONDS)
        mailbox.ask(Wish.DIE)
    while mailbox.wish():  # noqa: ASYNC110  # Another process carries it out.
        await trio.sleep(READY_POLL_SECONDS)
