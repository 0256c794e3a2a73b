"""The search for hosts takes a MAC address as provd accepts it elsewhere."""

from urllib.parse import quote

from package.web.page_lab import Page, get, html, register


async def test_a_host_is_found_by_each_spelling_of_its_mac(parts):
    await register(parts, "pve1", 0x1A)
    await register(parts, "pve2", 2)
    for text in (
        "52-54-00-00-00-1A",
        "5254.0000.001a",
        "5254-0000-001a",
        "525400-00001a",
        "52540000001A",
        "52 54 00 00 00 1a",
        "00-1A",
        "VE1",
    ):
        assert Page(await html(parts, f"/?q={quote(text)}")).tiles == ["pve1"], text
    assert Page(await html(parts, "/?q=5.2")).tiles == []


async def test_the_api_finds_a_host_by_its_name(parts):
    for number in (1, 10):
        await register(parts, f"pve{number}", number)
    for name, found in (("PVE1", ["pve1"]), ("pve", [])):
        reply = await (await get(parts, f"/api/hosts?hostname={name}")).get_json()
        assert [host["hostname"] for host in reply["hosts"]] == found
