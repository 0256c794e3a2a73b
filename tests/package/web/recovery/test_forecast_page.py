"""The page Recovery with made-up forecasts."""

import re
from datetime import timedelta

import pytest
from attrs import evolve

from package.web.page_lab import EVIL, Page, config_in, get, html
from package.web.recovery.made_up import AT, NO_INSTALLER, guest, homelab, node, store
from provd.config.provisioning import load_config
from provd.domain.recovery.forecast.gaps import gaps_of
from provd.domain.recovery.forecast.result import Cause, GapReason, NodeForecast, Origin
from provd.domain.recovery.forecast.words import summary
from provd.domain.roles import Role
from provd.recovery.forecast.service import Forecasts
from provd.web.http import auth
from provd.web.recovery.forecast_rows import bar
from provd.wiring import open_parts


@pytest.fixture
async def show(parts, monkeypatch):
    async def show(results, path="/recovery"):
        monkeypatch.setattr(Forecasts, "current", lambda _: results)
        return Page(await html(parts, path))

    return show


def open_rows(page):
    return [
        attributes["id"] for tag, attributes in page.elements if tag == "details" and "open" in attributes
    ]


async def test_the_worst_node_comes_first_with_its_worst_guest(show):
    page = await show(homelab())
    assert "1 of 3 nodes is at risk" in page.text
    assert open_rows(page) == ["provd"]
    assert next(name for name in page.all("id") if name.startswith("node-")) == "node-pve3"
    assert [name for name in page.all("id") if name.startswith("guest-")][:2] == [
        "guest-pve3-113",
        "guest-pve3-112",
    ]
    for text in (
        "111 (mail) Comes back from: Replica on pve2 Would run on pve2 Age of data: 5 min",
        "scsi1 is in no backup tank:vm-112-disk-1",
        "The node Configuration backup 3 h",
        "Also stops provd stops",
        "Blockers No installer is downloaded. Next step",
    ):
        assert text in page.text


async def test_a_failure_is_named_only_where_it_matters(show):
    text = (await show(homelab())).text
    assert re.findall(r"its system disk dies: Comes back from: (.*?) Would run", text) == ["Its data disk"]
    assert text.count("If the machine is lost: Comes") == text.count("12 days (old)") == 1


async def test_an_assumption_shows_also_for_a_guest_that_comes_back(show):
    note = "provd assumes that guest 120 keeps nas in mp0."
    assert note in (await show([node("pve1", evolve(guest(100, "a"), message=note))])).text


async def test_each_gap_is_linked_and_has_its_commands(show):
    page = await show(homelab())
    ids = page.all("id")
    assert len(ids) == len(set(ids))
    anchors = {attributes["id"] for _, attributes in page.elements if "data-gap" in attributes}
    assert anchors == {link[1:] for link in page.all("href") if link.startswith("#gap-")}
    lines = [command.line for gap in gaps_of(homelab()) for command in gap.commands]
    assert [text for tag, text in page.texts if tag == "pre"] == lines
    assert len(set(page.all("data-copies")) & set(ids)) == len(lines) > 3


async def test_the_navigation_counts_the_nodes_at_risk(show):
    page = await show(homelab(), "/images")
    assert "Recovery 1 at risk" in page.text
    assert "at risk" not in (await show(homelab()[:2], "/images")).text


@pytest.mark.parametrize(
    ("results", "text"),
    [
        ([], "Connect a cluster"),
        ([NodeForecast(node="pve1", at=AT, problem="it has not looked yet")], "first forecast is on its way"),
        ([NodeForecast(node="pve1", at=AT, problem="it is offline")], "No result: it is offline."),
        ([evolve(homelab()[0], problem="it is offline")], "Not current: it is offline."),
        ([node("pve1", guest(100, "a", Origin.UNKNOWN))], "scsi0 is in no known backup"),
    ],
)
async def test_nothing_looks_safe_without_a_current_result(show, results, text):
    page = await show(results)
    assert text in page.text
    assert "none" not in page.all("data-risk")
    assert "No node is at risk" not in page.text
    assert {"copies-form", "restore-form"} <= set(page.all("id"))


@pytest.mark.parametrize("path", ["/recovery", "/recovery/sheet"])
async def test_names_stay_text(show, path):
    lost = evolve(
        guest(100, EVIL, Origin.NOTHING, cause=Cause(GapReason.JOB_DISABLED, EVIL, EVIL)), message=EVIL
    )
    result = node(EVIL, lost, stops=(evolve(NO_INSTALLER, message=EVIL, advice=EVIL),))
    page = await show([evolve(result, problem=EVIL)], path)
    assert EVIL in page.text
    assert "evil" not in [tag for tag, _ in page.elements]
    assert not page.all("onclick") + page.all("style")


async def test_a_viewer_reads_the_page_and_the_sheet_without_buttons(tmp_path):
    config = load_config(config_in(tmp_path, auth="on"), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        await store(parts, homelab())
        token = await auth.create_token(parts.app_state, "me", by="a test", role=Role.VIEW)
        for path in ("/recovery", "/recovery/sheet", "/api/recovery/sheet"):
            assert (await get(parts, path)).status_code in (302, 401)
            response = await get(parts, path, Authorization=f"Bearer {token.reveal()}")
            text = await response.get_data(as_text=True)
            assert "photos" in text
            assert not re.search("data-expendable|Check now|Find a file", text)


@pytest.mark.parametrize(
    ("hours", "expected"),
    [
        (-1, (17, 0, 0, 0)),
        (1, (100, 0, 0, 0)),
        (9, (100, 69, 0, 0)),
        (168, (100, 100, 100, 0)),
        (9999, (100,) * 4),
    ],
)
def test_all_bars_have_one_scale(hours, expected):
    assert bar(AT - timedelta(hours=hours), AT) == expected


@pytest.mark.parametrize(
    ("results", "answer"),
    [
        (homelab(), "If a node died tonight, you could lose VM 113 (test), and part of VM 112 (photos)."),
        (
            homelab()[:1],
            "If your node died tonight, you would lose no guest. "
            "Changes since the last backup or replication",
        ),
        ([homelab()[0], evolve(homelab()[1], problem="x")], "The result for pve2 is out of date."),
        ([node("pve1", guest(100, "a", Origin.UNKNOWN))], "cannot tell whether VM 100 (a) would come back."),
    ],
)
async def test_the_first_sentence_names_what_would_be_lost(show, results, answer):
    text = (await show(results)).text
    assert answer in text
    assert ("lose no guest" in text) == ("lose no guest" in answer)


async def test_many_safe_nodes_share_one_row(show):
    page = await show([*homelab(), *(node(f"pve{number}") for number in range(4, 31))])
    rows = [attributes["id"] for _, attributes in page.elements if attributes.get("class") == "case"]
    assert rows[:2] == ["node-pve3", "other-nodes"]
    assert rows[-1] == "provd"
    assert len(rows) == 32
    assert "29 other nodes are not at risk" in page.text


@pytest.mark.parametrize(("count", "who"), [(2, "both"), (3, "all 3")])
def test_the_summary_counts_the_guests_that_come_back(count, who):
    found = node("pve1", *(guest(100 + number, "web", Origin.SHARED) for number in range(count)))
    assert summary(found.scenarios) == f"{who} guests come back"


async def test_the_answer_for_each_failure_is_outside_the_fold(show):
    text = (await show(homelab())).text
    assert re.search(r"pve3: \d guests Data loss If its .*? dies: 1 guest is lost", text)


async def test_an_old_result_stays_visible_with_its_age(show):
    text = (await show([evolve(homelab()[2], problem="it is offline")])).text
    assert all(
        part in text for part in ("you could lose VM 113 (test)", "out of date, checked", "is out of date")
    )


async def test_guests_with_the_same_result_share_a_line(show):
    text = (await show([node("pve1", guest(100, "a"), guest(101, "b"))])).text
    assert "VM 100 (a) , VM 101 (b) Comes back" in text.replace("),", ") ,")


async def test_a_guest_that_is_lost_already_is_not_said_to_be_at_stake(show):
    gone = guest(100, "a", Origin.NOTHING, cause=Cause(GapReason.MISSING, is_final=True))
    text = (await show([node("pve1", gone)])).text
    assert "Lost already: VM 100 (a)." in text
    assert "could lose" not in text
    assert "restore a backup" not in text
