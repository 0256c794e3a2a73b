"""Reads that fail for a passing reason are repeated, for a limited time."""

import time
from collections.abc import Iterable
from itertools import repeat
from pathlib import Path

import httpx
import pytest
import trio

from package.proxmox.served_cluster import NET, PASSWORD, TOKEN, served_cluster
from provd.domain.errors import ClusterFailed
from provd.domain.text.secrets import Secret
from provd.proxmox.api import repeats
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.credentials.api_token import ApiToken

Failure = tuple[int, str] | Exception


def failing(failures: Iterable[Failure]) -> ApiClient:
    """After these failures, it answers every request with "data"."""
    left = iter(failures)

    def respond(_: httpx.Request) -> httpx.Response:
        failure = next(left, (200, "OK"))
        if isinstance(failure, Exception):
            raise failure
        return httpx.Response(
            failure[0], json={"data": "data"}, extensions={"reason_phrase": failure[1].encode()}
        )

    return ApiClient("pve1:8006", httpx.AsyncClient(transport=httpx.MockTransport(respond)))


PASSING = [(595, "Connection refused"), (596, "Broken pipe"), httpx.RemoteProtocolError("disconnected")]


@pytest.mark.parametrize("failure", PASSING, ids=str)
async def test_a_passing_failure_is_not_reported(failure: Failure, autojump_clock: object) -> None:
    api = failing([*repeat(failure, 15), (200, "OK")] * 3)
    assert [await api.get("/storage") for _ in range(3)] == ["data"] * 3


@pytest.mark.parametrize("failure", PASSING, ids=str)
async def test_many_reads_wait_once_for_a_lasting_failure(failure: Failure, autojump_clock: object) -> None:
    api = failing(repeat(failure))
    for _ in range(2):
        began = trio.current_time()
        for _ in range(10):
            with pytest.raises(ClusterFailed):
                await api.get("/storage")
        assert repeats.REPEAT_SECONDS <= trio.current_time() - began <= repeats.REPEAT_SECONDS + 1
        await trio.sleep(repeats.REST_SECONDS)


@pytest.mark.parametrize(
    "failure",
    [(595, "No route to host"), (500, "not installed"), (403, "denied"), httpx.ConnectError("refused")],
    ids=str,
)
async def test_a_dead_node_or_a_clear_answer_is_not_asked_again(failure: Failure) -> None:
    with pytest.raises(ClusterFailed):
        await failing([failure]).get("/nodes/pve2/version")


async def test_a_change_is_never_repeated() -> None:
    with pytest.raises(ClusterFailed, match="596"):
        await failing([(596, "Broken pipe")]).delete_node("pve2")


@pytest.mark.parametrize("login", [PASSWORD, TOKEN], ids=["password", "token"])
async def test_a_node_with_a_new_certificate_is_asked_itself(
    tmp_path: Path, login: Secret | ApiToken
) -> None:
    async with served_cluster(tmp_path, 2) as cluster, ApiLogins() as logins:
        api = await logins.log_in(f"{NET}.1", cluster.read().api_port, cluster.fingerprint("pve1"), login)
        before = await api.get("/nodes/pve2/version")
        with cluster.edit() as state:
            state.nodes["pve2"].cert_changed_at = time.time()
        assert (await api.send("GET", "/nodes/pve2/version")).status_code == 596
        assert await api.get("/nodes/pve2/version") == before
