"""Discovered machines in the API: details, ignoring, and registration."""

from html import escape

import pytest

from package.web.page_lab import get, html, sighted
from provd.domain.hosts import Mac
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.store import activity, hosts
from provd.web.app import create_app

MAC = Mac.parse("bc:24:11:00:00:01")
UUID = "4c4c4544-0042-3510-8050-b4c04f564433"
PATH = f"/api/sightings/{MAC}/ignore"


def told(parts: Parts) -> list[str]:
    lines = parts.store.read(lambda db: activity.after(db, 0, 100))
    return [f"{line.event} {line.message}" for line in lines if line.event.startswith("machine.")]


async def test_shows_the_details_of_a_machine(parts: Parts) -> None:
    """Manufacturer and firmware. Later contacts without details do not remove them."""
    await sighted(parts, MAC, "192.0.2.7", "asked who boots it", "UEFI arm64")
    await sighted(parts, MAC, "192.0.2.8", "downloaded autoexec.ipxe by HTTP")
    [seen] = (await (await get(parts, "/api/sightings")).get_json())["sightings"]
    assert {name: seen[name] for name in ("mac", "address", "times", "vendor", "firmware", "ignored")} == {
        "mac": str(MAC),
        "address": "192.0.2.8",
        "times": 2,
        "vendor": "Proxmox Server Solutions GmbH",
        "firmware": "UEFI arm64",
        "ignored": False,
    }


async def test_registering_a_discovered_machine_shows_its_serial_number(parts: Parts) -> None:
    """From iPXE's URL. A UUID from DHCP does not replace it, and a placeholder is no number."""
    received = parts.baremetal.boot_tracker.discovered_machines
    client = create_app(parts).test_client()
    for query, label in (
        ("", UUID),
        ("?serial=Default%20string", UUID),
        ("?serial=G6TN%20001", "G6TN 001"),
        ("", "G6TN 001"),
    ):
        received.sighted(MAC, "192.0.2.7", "PXE", label=UUID)
        assert (await client.get(f"/ipxe/{MAC}{query}")).status_code == 404
        await received.write()
        [seen] = parts.store.read(hosts.sightings)
        assert seen.label == label
    assert 'data-label="G6TN 001"' in await html(parts, "/add")


async def test_each_change_has_one_activity_row(parts: Parts) -> None:
    """With the user. Ignoring twice is a no-op."""
    await sighted(parts, MAC, "192.0.2.7", "PXE")
    client = create_app(parts).test_client()
    for method in (client.post, client.post, client.delete, client.delete):
        response = await method(PATH)
        assert response.status_code == 204
        assert await response.get_data() == b""
        await sighted(parts, MAC, "192.0.2.7", "PXE")
    assert told(parts) == [
        f"machine.sighted unknown machine {MAC} at 192.0.2.7: PXE",
        f"machine.ignored unknown machine {MAC} is ignored: nobody (auth off)",
        f"machine.unignored unknown machine {MAC} is shown again: nobody (auth off)",
    ]


async def test_an_ignored_machine_can_be_registered(parts: Parts) -> None:
    """Until then it stays ignored after new contacts."""
    await sighted(parts, MAC, "192.0.2.7", "PXE")
    client = create_app(parts).test_client()
    as_windows_writes_it = str(MAC).upper().replace(":", "-")
    assert (await client.post(f"/api/sightings/{as_windows_writes_it}/ignore")).status_code == 204
    await sighted(parts, MAC, "192.0.2.7", "PXE")
    [seen] = parts.store.read(hosts.sightings)
    assert seen.ignored is True
    assert seen.times == 2
    await parts.provisioning.registry.register(
        HostDefinition(mac=MAC, server_type="compute", hostname="pve1"), "a test"
    )
    assert (await client.post(PATH)).status_code == 404
    assert (await client.delete(PATH)).status_code == 404


@pytest.mark.parametrize(("mac", "status"), [("52:54:00:00:00:99", 404), ("nobody", 422)])
async def test_an_unknown_machine_cannot_be_ignored(parts: Parts, mac: str, status: int) -> None:
    """The response is a problem document."""
    for method in (create_app(parts).test_client().post, create_app(parts).test_client().delete):
        response = await method(f"/api/sightings/{mac}/ignore")
        assert response.status_code == status
        assert response.mimetype == "application/problem+json"
    assert told(parts) == []
    assert parts.store.read(hosts.sightings) == []


@pytest.mark.parametrize(
    ("query", "model"),
    [
        ("manufacturer=Dell%20Inc.&product=OptiPlex%207050%20", "Dell Inc. OptiPlex 7050"),
        ("manufacturer=HP&product=HP%20EliteDesk", "HP EliteDesk"),
        ("manufacturer=ASUS&product=System%20Product%20Name", "ASUS"),
        ("manufacturer=To%20Be%20Filled%20By%20O.E.M.&product=%FF%FF", ""),
        ("manufacturer=Intel&product=%FFFFFFFF%FFFFFFFF", "Intel"),
        ("manufacturer=M%FFFFFFC3%FFFFFFBCller&product=Box%2050%25", "Box 50%"),
        ("manufacturer=Default%20string&product=", ""),
        ("product=<b>x%0a%1b[31m%E2%80%AE", "<b>x \\x1b[31m\\u202e"),
        ("product=" + "x" * 500, "x" * 47 + "…"),
    ],
)
async def test_shows_the_reported_model_as_one_short_text(parts: Parts, query: str, model: str) -> None:
    await get(parts, f"/ipxe/{MAC}?{query}")
    await parts.baremetal.boot_tracker.discovered_machines.write()
    await sighted(parts, MAC, "192.0.2.7", "a later contact without the model")
    [seen] = (await (await get(parts, "/api/sightings")).get_json())["sightings"]
    assert seen["model"] == model
    assert f"<strong>{escape(model or seen['vendor'])}</strong>" in await html(parts, "/add")
