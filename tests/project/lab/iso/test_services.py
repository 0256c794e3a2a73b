"""The trial's own HTTP: its client for Proxmox's API, and its inventory, with provd as the client."""

import pytest
import trio

from deploy.lab.homelab import free_port
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.iso import inventory, proxmox_api
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.proxmox_api import ProxmoxApi
from package.proxmox.served_cluster import NET, PASSWORD, served_cluster
from provd.inventory.client import InventoryClient
from provd.system.http.http_client import open_client
from support.timeouts import TIMEOUT

UUID = "4c4c4544-0042-3510-8050-b4c04f564433"


@pytest.fixture
async def cluster(tmp_path):
    async with served_cluster(tmp_path, size=2) as cluster:
        yield cluster


@pytest.fixture
def api(cluster):
    return ProxmoxApi("pve1", f"https://{NET}.1:{cluster.read().api_port}")


async def test_only_the_right_password_logs_in(api):
    assert await api.version_of("pve2", await api.log_in(PASSWORD.reveal()))
    with pytest.raises(Failed, match="login to the API of pve1 has failed: 401"):
        await api.log_in("another")


async def test_a_node_that_cannot_forward_a_request_gets_time_and_then_fails(cluster, api, monkeypatch):
    ticket = await api.log_in(PASSWORD.reveal())
    with cluster.edit() as state:
        state.faults.peer_down.append("pve2")
    with monkeypatch.context() as patch:
        patch.setattr(proxmox_api, "FORWARDING_SECONDS", 0)
        with pytest.raises(Failed, match="request through pve1 for pve2 has failed: 595"):
            await api.version_of("pve2", ticket)

    send = ProxmoxApi._send

    async def send_and_recover(*arguments, **more):
        response = await send(*arguments, **more)
        with cluster.edit() as state:
            state.faults.peer_down.clear()
        return response

    monkeypatch.setattr(ProxmoxApi, "_send", send_and_recover)
    monkeypatch.setattr(proxmox_api, "RETRY_SECONDS", 0)
    assert await api.version_of("pve2", ticket)


async def test_an_api_that_does_not_answer_is_not_taken_for_provd():
    with pytest.raises(Failed, match="The API of pve1 does not answer"):
        await ProxmoxApi("pve1", f"https://127.0.0.1:{free_port()}").log_in("password")


async def test_the_inventory_keeps_what_provd_sends(tmp_path):
    servers = inventory.Inventory(tmp_path / "inventory")
    port = free_port()
    entry = {"hostname": "pve2", "ip": "10.77.0.12", "mac": "02:00:00:00:03:12", "server_type_id": "vm"}
    async with (
        processes.started(servers.command("127.0.0.1", port), tmp_path / "log"),
        open_client() as client,
    ):
        with trio.fail_after(TIMEOUT):
            while not await is_open(port):
                await trio.sleep(0.05)
        url = f"http://127.0.0.1:{port}{inventory.BASE}"
        await InventoryClient(client, url, None).register({"hardware_id": UUID, **entry})
    assert servers.entry(UUID) == entry


async def is_open(port):
    try:
        await (await trio.open_tcp_stream("127.0.0.1", port)).aclose()
    except OSError:
        return False
    return True
