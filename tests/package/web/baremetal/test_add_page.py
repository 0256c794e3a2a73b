"""The page Add a machine."""

import pytest

from package.web.page_lab import Page, config_in, get, html, register, sighted
from provd.admin.doctor.doctor import DoctorReport
from provd.config.provisioning import load_config
from provd.domain.checks import blocked, ok, unknown
from provd.domain.hosts import Mac
from provd.domain.roles import Role
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.store.database import now
from provd.web.app import create_app
from provd.web.http import auth
from provd.wiring import open_parts

MAC = Mac.parse("bc:24:11:00:00:01")
LISTENING = "enabled: true, interface: lo, subnet: 127.0.0.0/8"
NO_FAULT = "provd found no fault"


def installation(folder, pxe="enabled: false", sign_in="off"):
    path = config_in(folder, sign_in)
    path.write_text(path.read_text().replace("enabled: false", pxe))
    return open_parts(load_config(path, {"STATE_DIRECTORY": str(folder / "state")}), {})


async def test_discovered_machines(parts: Parts) -> None:
    """With manufacturer and firmware. Ignored ones have their own section."""
    assert "hidden" in Page(await html(parts, "/add")).by_id("sightings-section")
    mac = Mac.parse("bc:24:11:00:00:01")
    await sighted(parts, mac, "192.0.2.7", "asked who boots it", "UEFI x64")
    source = await html(parts, "/add")
    assert "hidden" not in Page(source).by_id("sightings-section")
    for words in ("Proxmox Server Solutions GmbH", "UEFI x64", "asked who boots it", str(mac)):
        assert words in Page(source).text
    client = create_app(parts).test_client()
    path = f"/api/sightings/{mac}/ignore"
    assert (await client.post(path, json={})).status_code == 204
    assert "hidden" not in Page(await html(parts, "/add")).by_id("ignored-section")
    assert (await client.delete(path)).status_code == 204
    assert "hidden" in Page(await html(parts, "/add")).by_id("ignored-section")
    await parts.provisioning.registry.register(
        HostDefinition(mac=mac, server_type="compute", hostname="pve1"), "a test"
    )
    assert "hidden" in Page(await html(parts, "/add")).by_id("sightings-section")


async def test_it_explains_the_boot_until_a_machine_appears(parts):
    await register(parts, "pve1")
    assert "how-to-boot" in Page(await html(parts, "/add")).all("id")
    await sighted(parts, MAC, "192.0.2.7", "PXE")
    assert "how-to-boot" not in Page(await html(parts, "/add")).all("id")


@pytest.mark.parametrize(
    ("checks", "text"),
    [
        (None, "has not checked the network yet"),
        ([ok("DHCP", "Fine."), blocked("power", "No reply.", advice="Look.")], NO_FAULT),
        ([blocked("DHCP", "No reply.", advice="Look.")], "DHCP server: needs a look No reply. Look."),
        ([unknown("DHCP", "No test packet.")], "DHCP server: not checked"),
    ],
)
async def test_it_shows_the_results_that_bear_on_a_boot(tmp_path, checks, text):
    async with installation(tmp_path, LISTENING) as parts:
        parts.admin.doctor.last = checks and DoctorReport(now(), checks)
        page = Page(await html(parts, "/add"))
        assert text in page.text
        assert (NO_FAULT in page.text) is (text == NO_FAULT)


@pytest.mark.parametrize(
    ("pxe", "text", "is_certain"),
    [
        (f"{LISTENING}, unknown: ignore", "set to ignore unknown machines", True),
        (LISTENING.replace("lo,", "gone0,"), "does not listen for new machines", True),
        ("enabled: false", "only if your own DHCP server", False),
    ],
)
async def test_a_setting_counts_whatever_the_doctor_found(tmp_path, pxe, text, is_certain):
    async with installation(tmp_path, pxe) as parts:
        await register(parts, "pve1")
        parts.admin.doctor.last = DoctorReport(now(), [ok("DHCP", "Fine.")])
        page = Page(await html(parts, "/add"))
        assert text in page.text
        assert NO_FAULT not in page.text
        assert ("open" in page.by_id("not-appearing")) is is_certain
        assert ("how-to-boot" not in page.all("id")) is is_certain


async def test_a_viewer_gets_no_button_and_no_page_for_admins(tmp_path):
    async with installation(tmp_path, sign_in="on") as parts:
        await sighted(parts, MAC, "192.0.2.7", "PXE")
        token = await auth.create_token(parts.app_state, "me", by="a test", role=Role.VIEW)
        response = await get(parts, "/add", Authorization=f"Bearer {token.reveal()}")
        header, _, content = (await response.get_data(as_text=True)).partition("<main")
        assert str(MAC) in content
        assert "<button" not in content.partition("</main>")[0]
        assert [f'href="/{name}"' in header for name in ("doctor", "settings", "access")] == [
            True,
            False,
            False,
        ]
