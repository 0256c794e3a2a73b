"""The page Updates, from stored state."""

from urllib.parse import quote

import pytest
import trio
from attrs import evolve
from trio.testing import wait_all_tasks_blocked

from package.web.page_lab import EVIL, Page, get, html
from package.web.stored_cluster import open_cluster
from package.web.updates.stored_updates import (
    CURRENT,
    NEW,
    OLD,
    OUTDATED,
    PINNED,
    RESULT,
    UNSUBSCRIBED,
    cluster_of,
    past_update,
    running_update,
    skipped_window,
)
from provd.cluster.drain.placement import MigrationMode, Placement
from provd.cluster.drain.plan import GuestPlan
from provd.domain.cluster.cluster import Guest
from provd.domain.health import Contact
from provd.domain.provisioning.profile import Profile
from provd.domain.roles import Role
from provd.domain.updates.packages import Package
from provd.domain.updates.results import GuestResult, Interruption
from provd.store.updates import rollouts
from provd.updates.restart_preview import KEEP_SECONDS, PLAN_SECONDS, RestartPreviews
from provd.web.http import auth
from provd.web.updates import history
from provd.web.updates.pending import guest_words


@pytest.fixture
async def parts(tmp_path):
    async with open_cluster(tmp_path, 0) as parts:
        yield parts


async def look(parts, path="/updates"):
    page = Page(await html(parts, path))
    assert len(page.all("id")) == len(set(page.all("id")))
    return page


async def test_without_access_the_only_step_is_to_connect(parts):
    page = await look(parts)
    assert "/cluster#connect" in page.all("href")
    assert not {"open-update", "schedule", "history"} & set(page.all("id"))
    assert "connect" in (await look(parts, "/cluster")).all("id")


async def test_one_node_is_not_called_a_cluster(parts):
    await cluster_of(parts, CURRENT)
    text = (await look(parts)).text
    assert "pve1 is up to date." in text
    assert "Update pve1…" in text
    assert "Reboot pve1…" in text


async def test_shows_what_each_node_needs(parts):
    await cluster_of(parts, CURRENT, OUTDATED, PINNED, UNSUBSCRIBED, UNSUBSCRIBED, outsiders=["nas"])
    page = await look(parts)
    assert "pve2 has updates. pve3 holds updates back. 3 nodes may be missing updates." in page.text
    assert page.all("data-host") == ["3", "2", "1"]
    assert "3 packages, new kernel zfsutils-linux 2.3.3-pve1 → 2.3.4-pve1" in page.text
    assert "pve4, pve5: No subscription" in page.text
    assert page.text.count("add No-Subscription") == 1
    assert {"/hosts/3#unpin", "/cluster#import-form"} <= set(page.all("href"))


@pytest.mark.parametrize(
    ("answer", "more", "words"),
    [
        (None, {}, "Not checked yet"),
        ("connection refused", {}, "connection refused"),
        (CURRENT, {"days_ago": 3}, "Not checked for 3 days"),
        (CURRENT, {"contact": Contact.OFFLINE}, "pve1 is offline"),
        (evolve(CURRENT, apt_errors=("broken",)), {}, "dpkg --configure -a"),
        (evolve(CURRENT, has_pve_repository=False), {}, "No repository of Proxmox VE"),
        (evolve(CURRENT, next_kernel=NEW), {}, "pve1 needs a reboot"),
        (evolve(CURRENT, held_back=2), {}, "2 packages held back"),
    ],
)
async def test_no_pending_package_does_not_mean_up_to_date(parts, answer, more, words):
    await cluster_of(parts, answer, **more)
    text = (await look(parts)).text
    assert words in text
    assert "up to date" not in text.lower()


async def test_offers_the_free_repository_where_it_helps(parts):
    without = evolve(CURRENT, has_pve_repository=False)
    broken = evolve(CURRENT, apt_errors=("broken",))
    hosts = await cluster_of(parts, UNSUBSCRIBED, without, broken, OUTDATED)

    async def offered(**profile):
        options = evolve(hosts[0].options, profile=Profile(**profile))
        await parts.provisioning.registry.configure(hosts[0].id, options, "anna")
        page = await look(parts)
        return page.text, [host.hostname for host in hosts if f"repository-{host.id}" in page.all("id")]

    text, names = await offered(packages=("htop",))
    assert text.count("Change repository…") == 2
    assert names == ["pve1", "pve2"]
    text, names = await offered(subscription_key="pve2c-0123456789")
    assert text.count("Change repository…") == 1
    assert names == ["pve2"]
    assert "How to change it" in text


def test_each_guest_of_a_plan_is_named_once():
    a, b, c, d, e = (Guest(vmid=1, kind="qemu", node="pve1", name=name, status="running") for name in "abcde")
    moves = [
        Placement(a, MigrationMode.MOVES),
        Placement(evolve(b, kind="lxc"), MigrationMode.MOVES),
        Placement(c, MigrationMode.STAYS),
    ]
    assert guest_words(GuestPlan(moves=moves, shut_down=[d], busy=[e])) == (
        "Guests: VM 1 (c) cannot migrate · VM 1 (d) must shut down · CT 1 (b) restarts · VM 1 (a) "
        "migrates live · VM 1 (e) is busy with a task"
    )


async def test_guests_that_were_not_read_are_unknown(parts):
    [host] = await cluster_of(parts, OUTDATED)
    assert "Checking its guests…" in (await look(parts)).text
    assert "is unknown" in guest_words(await parts.updates.restart_previews.plan(host.id))


async def test_a_plan_is_made_on_demand_and_holds_only_in_its_situation(nursery, mock_clock):
    asked = []
    told = []

    async def plan(host_id):
        asked.append(host_id)
        previews.want([1], situation)  # The page loads again meanwhile.
        await trio.lowlevel.checkpoint()
        return GuestPlan()

    previews = RestartPreviews(plan, lambda: told.append(1))
    nursery.start_soon(previews.serve)
    for count, (situation, seconds) in enumerate([("a", 0), ("b", 0), ("b", KEEP_SECONDS)]):
        mock_clock.jump(seconds)
        await wait_all_tasks_blocked()
        assert len(asked) == len(told) == count
        assert previews.want([1], situation) == {}
        await wait_all_tasks_blocked()
        assert previews.want([1], situation) == {1: GuestPlan()}


async def test_a_plan_that_hangs_ends_as_unknown(nursery, autojump_clock):
    async def hang(_):
        await trio.sleep_forever()

    told = trio.Event()
    previews = RestartPreviews(hang, told.set)
    nursery.start_soon(previews.serve)
    previews.want([1], "a")
    with trio.fail_after(PLAN_SECONDS + 1):
        await told.wait()
    assert "is unknown" in guest_words(previews.want([1], "a")[1])


@pytest.mark.parametrize("path", ["/updates", "/cluster"])
async def test_a_rollout_shows_the_step_of_each_node(parts, path):
    await running_update(parts, await cluster_of(parts, OUTDATED, OUTDATED))
    page = await look(parts, path)
    assert "pve1 Migrate the guests pve2 waiting" in page.text
    assert "1 of 2 nodes, running" in (await look(parts)).text
    assert page.all("data-renewal") == ["POST /pause", "DELETE ", "DELETE /hosts/2"]
    assert not {"pending-1", "open-update"} & set(page.all("id"))
    await parts.store.write(lambda db: rollouts.pause(db, "anna paused it"))
    assert "POST /resume" in (await look(parts, path)).all("data-renewal")


async def test_an_update_that_has_left_a_guest_off_is_not_green(parts):
    off = GuestResult(vmid=104, name="files", interruption=Interruption.NOT_BACK)
    await past_update(parts, await cluster_of(parts, CURRENT), 2, evolve(RESULT, guests=(off,)))
    page = await look(parts)
    assert page.by_id("rollout-1")["data-state"] == "flawed"
    assert page.text.count("done, but guest 104 (files) was not back at the end") == 2


async def test_the_last_update_is_open_and_failures_stay(parts):
    hosts = await cluster_of(parts, CURRENT, CURRENT)
    await past_update(parts, hosts, 9, failure="apt failed")
    await past_update(parts, hosts, 2)
    await skipped_window(parts, 1)
    page = await look(parts)
    assert "Skipped: pve2 is offline" in page.text
    assert "open" in page.by_id("rollout-2")
    assert page.by_id("rollout-1")["data-state"] == "failed"
    assert "did not reach pve2" in page.text
    for words in (f"{OLD} → {NEW}", "9.1.1 → 9.1.4", "(files) was off for 40 s", "/etc/lvm/lvm.conf"):
        assert words in page.text
        assert words in (await look(parts, "/ops/2")).text


async def test_the_filter_shows_only_that_package(parts):
    hosts = await cluster_of(parts, CURRENT)
    await past_update(parts, hosts, 9)
    await past_update(parts, hosts, 2, evolve(RESULT, packages=(Package("curl", "1", EVIL),)))
    page = await look(parts, "/updates?package=+ZFS")
    assert "2.3.3-pve1 → 2.3.4-pve1" in page.text
    assert "pve-manager" not in page.text
    assert "rollout-2" not in page.all("id")
    assert "No recorded update" in (await look(parts, "/updates?package=vim")).text
    for query in ("page=0", "page=x", f"page={10**30}", f"package={quote(EVIL)}"):
        assert EVIL in (await look(parts, f"/updates?{query}")).text


async def test_a_long_history_has_pages_and_links_to_older_lists(parts, monkeypatch):
    monkeypatch.setattr(history, "MOST_PACKAGES", 3)
    hosts = await cluster_of(parts, CURRENT)
    for days in range(history.RUNS + 1, 0, -1):
        await past_update(parts, hosts, days)
    page = await look(parts)
    assert page.text.count("pve-manager") == 1
    assert "/ops/2#changed-2" in page.all("href")
    [older] = [link.partition("#")[0] for link in page.all("href") if "page=" in link]
    assert "rollout-1" in set((await look(parts, older)).all("id")) - set(page.all("id"))


async def test_a_viewer_gets_no_button_that_changes_something(tmp_path):
    async with open_cluster(tmp_path, 0, auth="on") as parts:
        token = await auth.create_token(parts.app_state, "me", by="a test", role=Role.VIEW)

        async def buttons():
            response = await get(parts, "/updates", Authorization=f"Bearer {token.reveal()}")
            main = (await response.get_data(as_text=True)).split("<main")[1].split("</main>")[0]
            return [text for tag, text in Page(main).texts if tag == "button"]

        hosts = await cluster_of(parts, OUTDATED, PINNED, UNSUBSCRIBED)
        assert await buttons() == []
        await running_update(parts, hosts)
        assert await buttons() == ["Filter"]
