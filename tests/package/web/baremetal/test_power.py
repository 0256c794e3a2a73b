"""Power control in the API."""

from typing import Any

import pytest

from package.web.page_lab import register
from provd.domain.hosts import Host
from provd.parts import Parts
from provd.web.app import create_app

BMC = {"driver": "redfish", "url": "https://192.0.2.31", "username": "provd"}


async def configure(parts: Parts, host: Host, *power: dict[str, Any], status: int = 200) -> dict[str, Any]:
    path = f"/api/hosts/{host.id}"
    response = await create_app(parts).test_client().patch(path, json={"options": {"power": power}})
    found: dict[str, Any] = await response.get_json()
    assert response.status_code == status, found
    return found


def password(parts: Parts, host: Host) -> str:
    host = parts.app_state.host(host.id)
    [driver] = parts.baremetal.power.drivers(host)
    return parts.baremetal.power.passwords.find(parts.store, host, driver).reveal()


async def test_a_password_belongs_to_its_settings(parts: Parts) -> None:
    """It is never shown, and never sent to another address."""
    host = await register(parts, "pve1")
    changed = await configure(parts, host, {**BMC, "password": "secret"})
    assert changed["options"] == {"power": [BMC]}
    assert password(parts, host) == "secret"
    await configure(parts, host, BMC)
    assert password(parts, host) == "secret"
    await configure(parts, host, {**BMC, "url": "https://192.0.2.66"})
    assert password(parts, host) == ""
    await configure(parts, host, BMC)
    assert password(parts, host) == ""


@pytest.mark.parametrize(
    ("driver", "field"),
    [
        ({"driver": "command", "on": ["/usr/bin/id"]}, "driver"),
        ({**BMC, "password_file": "/var/lib/provd/sealing.key"}, "password_file"),
        ({"driver": "fence", "agent": "fence_apc", "options": ["ssh_options=-o ProxyCommand=id"]}, "options"),
        ({"driver": "fence", "agent": "fence_apc", "address": "-oProxyCommand=id"}, "address"),
    ],
)
async def test_users_of_the_api_cannot_run_programs(parts: Parts, driver: dict[str, Any], field: str) -> None:
    """Nor read files of provd's machine."""
    refused = await configure(parts, await register(parts, "pve1"), driver, status=422)
    assert refused["field"] == f"options.power.{field}"


async def test_two_hosts_cannot_share_a_driver(parts: Parts) -> None:
    """provd would switch the wrong machine."""
    for number in (1, 2):
        await configure(parts, await register(parts, f"pve{number}", number), BMC)
    client = create_app(parts).test_client()
    response = await client.post("/api/hosts/1/power", json={"action": "off"})
    assert response.status_code == 502
    assert "is set for pve2 too" in (await response.get_json())["detail"]
    [driver] = (await (await client.get("/api/hosts/1/power")).get_json())["drivers"]
    assert "is set for pve2 too" in driver["problem"]
