"""The lab polls its files, so a state can begin and end between two looks."""

from functools import partial
from math import inf

import pytest
import trio

from deploy.lab.cluster.api.https_server import serve_api
from deploy.lab.cluster.cluster import Cluster
from provd.system.http.http_client import HTTPError, open_client


async def test_the_api_answers_after_an_outage_that_no_poll_has_seen(tmp_path, nursery):
    cluster = Cluster.create(tmp_path, first_node="pve1", ip="127.0.0.1", api_port=0)
    ip, port = await nursery.start(partial(serve_api, cluster, "pve1", poll_seconds=inf))
    await trio.testing.wait_all_tasks_blocked()
    async with open_client(fingerprint=cluster.fingerprint("pve1")) as client:
        request = partial(client.get, f"https://{ip}:{port}/api2/json/version")
        with cluster.edit() as state:
            state.faults.peer_down = ["pve1"]
        with pytest.raises(HTTPError):
            await request()
        with cluster.edit() as state:
            state.faults.peer_down = []
        assert (await request()).status_code == 401
