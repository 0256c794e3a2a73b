"""The first result comes soon, the command says what the page says, and no advice goes in a circle."""

from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from package.recovery.forecast.job_lab import DAY, MINUTE, guest, volume
from package.recovery.forecast.job_lab import lab as lab
from package.recovery.forecast.served_forecasts import command, serve
from package.web.page_lab import Page, html, register
from package.web.route_cache import shared_routes as shared_routes
from provd.cli.errors import Failed
from provd.cli.recovery import forecast
from provd.domain.health import Contact
from provd.domain.recovery.forecast.result import Origin, Way
from provd.domain.recovery.rescue import Loss
from provd.store.database import now
from support.mock_wall_clock import clock as clock


async def test_the_first_result_follows_the_last_import(lab, clock, nursery):
    lab.hosts["pve3"] = None
    await lab.contacts()
    serve(lab, nursery)
    await clock.run(MINUTE, 12)
    assert lab.rounds == 0
    await register(lab.parts, "pve3", 3)
    await clock.run(MINUTE / 6, 2)
    assert [forecast.problem for forecast in lab.parts.recovery.forecasts.current()] == [""] * 3
    await clock.run(5 * MINUTE, 30)
    assert lab.rounds == 1


@pytest.mark.parametrize("has_result", [True, False])
async def test_after_a_restart_the_guests_get_time_to_start(lab, clock, nursery, has_result):
    if has_result:
        await lab.check()
    await clock.run(2 * DAY)
    serve(lab, nursery)
    for rounds in (0, 1):
        await clock.run(2 * MINUTE, 12)
        assert lab.rounds == has_result + rounds


async def test_the_command_says_what_the_page_says(lab, clock):
    stick = Loss(key="usb0", reason="no other node has it")
    view = await lab.check(
        guest(Origin.BACKUP, volume(Origin.NOTHING, "mp0", "/srv/photos"), target="pve2", without=(stick,)),
        guest(Origin.DATA_DISK, vmid=101, way=Way.REPLACEMENT, after=(100,), message="provd assumes this."),
    )
    printed = " ".join(command(view).output.split())
    page = Page(await html(lab.parts, "/recovery")).text
    for text in (
        "on pve2",
        "after the replacement, after VM 100 (web)",
        "/srv/photos",
        "is in no backup",
        "Rescued without usb0: no other node has it.",
        "provd assumes this.",
        "The rescued guests fit",
    ):
        assert text in printed
        assert text in page


async def test_a_node_that_is_off_is_started_and_then_imported(lab, clock):
    async def advice(contact):
        await lab.contacts(pve2=contact, pve3=contact)
        view = await lab.check()
        client = Mock(
            get=lambda *_, **__: view, post=lambda *_, **__: view, host=Mock(side_effect=Failed("not found"))
        )
        assert "What to do" in CliRunner().invoke(forecast.check, ["pve3"], obj=client).output
        [gap] = view["gaps"]
        return gap["advice"]

    lab.hosts["pve3"] = None
    assert "Bring the node back" in await advice(Contact.OFFLINE)
    assert "provd cluster import" in await advice(Contact.ONLINE)
    await register(lab.parts, "pve3", 3)
    assert (await lab.check())["gaps"] == []


async def test_the_page_shows_a_new_check_although_a_node_is_off(lab, clock):
    await lab.check()
    await lab.contacts(pve2=Contact.OFFLINE)
    await clock.run(3 * DAY)
    await lab.check()
    assert f'Checked <time data-moment="ago" datetime="{now():%F}' in await html(lab.parts, "/recovery")
