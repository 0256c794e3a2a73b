"""`ETag` and `If-Match`: a request that was prepared before another change cannot overwrite it."""

import pytest

from package.web.page_lab import Page, app_of, get, html, register
from provd.domain.lifecycle import State
from provd.store import hosts
from provd.store.database import now

HOST = "/api/hosts/1"
TYPE = {"display_name": "Mini", "boot_disk": "system disk", "hostname_prefix": "mini"}


async def send(parts, method, path, body, tag=None):
    headers = {"If-Match": tag} if tag else {}
    return await app_of(parts).test_client().open(path, method=method, json=body, headers=headers)


@pytest.mark.parametrize(
    ("resource", "method", "path", "bodies"),
    [
        (HOST, "POST", f"{HOST}/edit", [{"serial": serial} for serial in ("G6AN1", "G6AN2", "G6AN3")]),
        (HOST, "PATCH", HOST, [{"options": {"domain": domain}} for domain in ("a.lan", "b.lan", "c.lan")]),
        (HOST, "PUT", f"{HOST}/protection", [{"reason": reason} for reason in "abc"]),
        (
            "/api/settings",
            "PATCH",
            "/api/settings",
            [{"settings": {"heartbeat.url": f"http://127.0.0.1:1/{secret}"}} for secret in "abc"],
        ),
    ],
    ids=["edit", "options", "protection", "a secret setting"],
)
async def test_an_old_tag_changes_nothing(parts, resource, method, path, bodies):
    await register(parts, "pve1")
    first, second, third = bodies
    old = (await get(parts, resource)).headers["ETag"]
    new = (await send(parts, method, path, first, old)).headers["ETag"]
    for tag in (old, "no tag", '""'):
        assert (await send(parts, method, path, second, tag)).status_code == 412
    assert (await get(parts, resource)).headers["ETag"] == new
    for body, tag in ((second, f"{old}, W/{new}"), (third, "*"), (first, None)):
        assert (await send(parts, method, path, body, tag)).status_code == 200


async def test_the_state_of_a_host_is_no_part_of_its_tag(parts):
    host = await register(parts, "pve1")
    page = Page(await html(parts, "/hosts/1"))
    [version] = {given["value"] for _, given in page.elements if given.get("data-part") == "version"}
    await parts.store.write(lambda db: hosts.set_state(db, host.id, State.READY, now()))
    await parts.store.write(lambda db: hosts.set_found(db, host.id, None, 4096))
    assert (await send(parts, "POST", f"{HOST}/edit", {"serial": "G6AN1"}, f'"{version}"')).status_code == 200


async def test_the_version_of_a_setting_guards_only_its_key(parts):
    async def save(settings, tag):
        return await send(parts, "PATCH", "/api/settings", {"settings": settings}, f'"{tag}"')

    saved = await (await save({"server_types.mini": TYPE}, "unset")).get_json()
    [version] = [it["version"] for it in saved["settings"] if it["key"] == "server_types.mini"]
    assert (await save({"server_types.mini": TYPE | {"gpu": True}}, "unset")).status_code == 412
    assert (await save({"install.country": "at"}, "unset")).status_code == 200
    both = {"server_types.mini": TYPE | {"gpu": True}, "install.domain": "a.lan"}
    assert (await save(both, f"unset.{version}")).status_code == 200
    assert (await save({"server_types.mini": None}, version)).status_code == 412


async def test_the_directory_of_backups_has_a_version(parts, tmp_path):
    async def save(directory, tag=None):
        return await send(parts, "PUT", "/api/recovery/directory", {"directory": directory}, tag)

    old = (await save("")).headers["ETag"]
    new = (await save(str(tmp_path), old)).headers["ETag"]
    assert (await save("", old)).status_code == 412
    assert (await (await get(parts, "/api/recovery")).get_json())["directory"] == str(tmp_path)
    assert (await save("", new)).status_code == 200
