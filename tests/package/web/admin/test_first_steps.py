"""Skipping network boot, and closing the guide."""

import pytest

from package.web.page_lab import Page, app_of, get, html, register
from provd.admin.settings.layers import load_settings
from provd.store.baremetal import inspections
from provd.store.database import now
from provd.wiring import open_parts

BOOT_CHECKS = {"Network", "Image", "Root password", "Machines"}


def new_installation(folder):
    (folder / "provisioning.yaml").write_text(
        "server: {auth: off, public_url: 'http://127.0.0.1:8080'}\nhttps: off\n"
    )
    return open_parts(load_settings(folder / "provisioning.yaml", {"STATE_DIRECTORY": str(folder)}), {})


async def choose(parts, guide):
    return await app_of(parts).test_client().put("/api/first-steps", json={"guide": guide})


async def problems(parts):
    return {check["name"] for check in (await (await get(parts, "/api/status")).json)["problems"]}


@pytest.mark.parametrize(("guide", "step"), [("without_network_boot", "cluster"), ("closed", None)])
async def test_what_is_put_off_is_no_problem_but_provd_is_not_ready(tmp_path, guide, step):
    async with new_installation(tmp_path) as parts:
        before = await problems(parts)
        assert before >= BOOT_CHECKS
        following = (await (await choose(parts, guide)).json)["next"]
        assert (following and following["step"]) == step

    async with new_installation(tmp_path) as parts:
        assert await problems(parts) == before - BOOT_CHECKS
        assert not (await (await get(parts, "/api/readiness")).json)["ready"]
        assert (await (await get(parts, "/api/first-steps")).json)["postponed"]
        page = Page(await html(parts, "/add"))
        assert "postponed" in page.all("id")
        assert ("first-steps" in page.all("id")) is (step is not None)

        assert (await (await choose(parts, "open")).json)["next"]["step"] == "network"
        assert await problems(parts) == before


async def test_closing_the_guide_hides_no_other_problem(parts):
    parts.app_state.failed_tasks["a task"] = (now(), "it broke")
    await choose(parts, "closed")
    assert "Background tasks" in await problems(parts)
    assert "it broke" in Page(await html(parts, "/add")).text


async def test_another_problem_does_not_bring_back_what_is_put_off(tmp_path):
    async with new_installation(tmp_path) as parts:
        parts.app_state.failed_tasks["a task"] = (now(), "it broke")
        await choose(parts, "closed")
        text = Page(await html(parts, "/add")).text
        assert "it broke" in text
        assert "Root password" not in text


async def test_an_unknown_choice_is_refused(parts):
    assert (await choose(parts, "never")).status_code == 422


async def test_after_an_inspection_the_next_step_is_the_installation(tmp_path, monkeypatch):
    async with new_installation(tmp_path) as parts:
        host = await register(parts, "pve4", server_type="default")
        monkeypatch.setattr(inspections, "open_hosts", lambda db: {host.id})
        monkeypatch.setattr(inspections, "latest", lambda db, host_id: 1)
        view = await (await get(parts, "/api/first-steps")).json
        assert view["steps"][-1]["command"] == "provd host install pve4"
