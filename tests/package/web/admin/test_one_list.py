"""The doctor, the cluster check, readiness, the status and the setup guide show one result for each check."""

from contextlib import asynccontextmanager
from datetime import timedelta
from unittest.mock import AsyncMock

import pytest
import trio

from deploy.lab.homelab import free_port
from package.web.page_lab import HASH, TYPES, Page, app_of, get, html
from provd.admin import parts as admin_parts
from provd.admin.doctor import addresses
from provd.admin.doctor import checks as doctor_checks
from provd.admin.settings.layers import load_settings
from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL
from provd.cluster import monitor
from provd.domain.checks import Result
from provd.store import images
from provd.store.database import now
from provd.web.admin.readiness import image
from provd.web.admin.security import security_checks
from provd.wiring import open_parts

CONFIG = """
server:
  auth: off
  public_url: http://127.0.0.1:1
  listen: 127.0.0.1:{0}
  image_listen: 127.0.0.1:{1}
https: off
"""
PASSWORD = f'credentials: {{root_password_hash: "{HASH}"}}\n'
NO_PXE = "pxe: {enabled: false}\n"
FINGERPRINT = ":".join(["AA"] * 32)


@asynccontextmanager
async def installation(folder, settings):
    file = folder / "provisioning.yaml"
    file.write_text(CONFIG.format(free_port(), free_port()) + settings)
    (folder / "server-types.yaml").write_text(TYPES)
    async with open_parts(load_settings(file, {"STATE_DIRECTORY": str(folder / "state")}), {}) as parts:
        yield parts


async def add_image(parts, name, *, content=b"12345", product="pve"):
    digest = name.ljust(64, "0")
    new = images.NewImage(
        name=name,
        product=product,
        release="9.2-1",
        sha256=digest,
        size=5,
        mode_offset=0,
        prepared_sha256=digest,
    )
    await parts.store.write(lambda db: images.add(db, new, now()))
    folder = parts.baremetal.image_jobs.library.files.of(name)
    folder.mkdir(parents=True)
    for file in (KERNEL, INITRD, ISO):
        (folder / file).write_bytes(content)


async def read(parts, path):
    return await (await get(parts, path)).json


async def run(parts, path):
    return await (await app_of(parts).test_client().post(path, json={})).json


def verdicts(checks):
    return [(check["name"], check["result"], check["message"], check["advice"]) for check in checks]


async def agreed_blockers(parts):
    """Compare the doctor's last report with the other views, and return the blocked checks by name."""
    listed = verdicts((await read(parts, "/api/readiness"))["checks"])
    doctor = verdicts((await read(parts, "/api/doctor"))["checks"])
    for name, *verdict in listed:
        if other_name := doctor_checks.NAMES.get(name):
            rows = [row for row in doctor if row[0] == other_name]
            if verdict[0] != "ok" or all(row[1] == "ok" for row in rows):  # A finding replaces an OK.
                rows.remove((other_name, *verdict))
            assert not {row[1] for row in rows} & {"ok", "blocked"}
    blockers = [row for row in listed if row[1] == "blocked"]
    assert set(blockers) <= set(verdicts((await read(parts, "/api/status"))["problems"]))
    guide = Page(await html(parts, "/add")).text
    assert all(message.replace("`", "")[:40] in guide for _, _, message, _ in blockers)
    assert {check.name for check in security_checks(parts.config)}.isdisjoint(row[0] for row in listed)
    return {name: message for name, _, message, _ in blockers}


async def steps_to_do(parts):
    return {step["step"] for step in (await read(parts, "/api/first-steps"))["steps"] if not step["done"]}


async def test_a_new_installation(tmp_path):
    async with installation(tmp_path, "") as parts:
        await run(parts, "/api/doctor")
        assert (await agreed_blockers(parts)).keys() == {"Network", "Root password", "Image"}
        assert await steps_to_do(parts) >= {"network", "root_password", "image"}


async def test_a_missing_interface_without_loaders_and_with_a_loopback_url(tmp_path):
    pxe = f"pxe: {{interface: gone0, subnet: 127.0.0.0/8, loader_dir: {tmp_path}}}\n"
    async with installation(tmp_path, PASSWORD + pxe) as parts:
        await add_image(parts, "intact")
        await run(parts, "/api/doctor")
        assert (await agreed_blockers(parts)).keys() == {"Network", "iPXE", "Public URL"}
        assert (await steps_to_do(parts)).isdisjoint({"network", "root_password", "image"})


async def test_a_node_that_is_down(tmp_path):
    node = (
        f'proxmox: {{existing_node: 127.0.0.1, join_fingerprint: "{FINGERPRINT}", api_port: {free_port()}}}\n'
    )
    async with installation(tmp_path, PASSWORD + NO_PXE + node) as parts:
        await run(parts, "/api/doctor")
        blockers = await agreed_blockers(parts)
        cluster = await run(parts, "/api/cluster")
        assert cluster["healthy"] is False
        assert cluster["checks"][0]["message"] == blockers["Cluster"]


async def test_a_cluster_that_does_not_answer_in_time_is_not_ok(tmp_path, monkeypatch):
    node = f'proxmox: {{existing_node: 127.0.0.1, join_fingerprint: "{FINGERPRINT}", api_port: 1}}\n'
    monkeypatch.setattr(admin_parts, "REMOTE", 0.1)

    async def hang(*_, **__):
        await trio.sleep_forever()

    monkeypatch.setattr(monitor.ClusterMonitor, "examine", hang)
    async with installation(tmp_path, PASSWORD + NO_PXE + node) as parts:
        report = await run(parts, "/api/doctor")
        assert [row[1] for row in verdicts(report["checks"]) if row[0] == "cluster"] == ["unknown"]


async def test_the_doctor_compares_the_clock_before_the_first_login(tmp_path, monkeypatch):
    node = f'proxmox: {{existing_node: 127.0.0.1, join_fingerprint: "{FINGERPRINT}", api_port: 1}}\n'
    monkeypatch.setattr(monitor, "read_fingerprint", AsyncMock(return_value=FINGERPRINT))
    monkeypatch.setattr(addresses, "read_clock", AsyncMock(return_value=now() + timedelta(hours=1)))
    async with installation(tmp_path, PASSWORD + NO_PXE + node) as parts:
        report = await run(parts, "/api/doctor")
        assert ("clock", "blocked") in [row[:2] for row in verdicts(report["checks"])]


@pytest.mark.parametrize(
    ("changes", "words"), [({"content": b"1"}, "is truncated"), ({"product": "pbs"}, "No image of")]
)
async def test_an_image_that_is_added_after_the_run_and_cannot_be_used(tmp_path, changes, words):
    """Its step is done, so closing the guide does not hide the problem."""
    async with installation(tmp_path, PASSWORD + NO_PXE) as parts:
        await run(parts, "/api/doctor")
        await add_image(parts, "useless", **changes)
        await app_of(parts).test_client().put("/api/first-steps", json={"guide": "closed"})
        assert words in (await agreed_blockers(parts))["Image"]
        assert "image" not in await steps_to_do(parts)


async def test_a_damaged_image_that_is_not_the_default_is_a_warning(tmp_path):
    async with installation(tmp_path, PASSWORD + NO_PXE) as parts:
        await add_image(parts, "intact")
        await add_image(parts, "spare", content=b"")
        assert image(parts).result is Result.WARNING
        assert "spare is incomplete" in image(parts).message
