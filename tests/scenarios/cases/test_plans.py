"""Each channel gets the same plan, and what starts is what was shown."""

import json
import re
from pathlib import Path
from types import SimpleNamespace

from deploy.lab.cluster.state import Guest
from package.web.page_lab import Page
from provd.domain.text.channels import Channel, in_words_of
from scenarios.cases.case_file import read_case
from scenarios.cases.dead_node import after_death
from scenarios.cases.past_operations import kinds
from scenarios.cases.terminal import Terminal
from scenarios.cases.three_nodes import connected
from scenarios.cluster.clusters import cluster_with
from scenarios.homelabs.owner import Owner
from scenarios.selftest.bench import Bench
from support.daemon.command import Answer
from support.daemon.world import open_world

REQUESTS = {
    "host rebuild pve3": "{host}/rebuild",
    "host rebuild pve3 --rehearse": "{host}/rehearse",
    "host move pve3": "{host}/move",
    "host restart pve3": "{host}/restart",
    "host maintenance pve3 on": "{host}/maintenance",
}
CONTROL = read_case(Path(__file__).with_name("control.yaml"))
ROLLOUTS = ("/api/cluster/restart", "/api/cluster/renewal")
CREATE = "/api/cluster/create"
STANDALONE = {"cluster": "none"}
MAY_RESTART = {"restart_guests": True}


async def path_of_pve3(terminal):
    return f"/api/hosts/{(await terminal.read('host show pve3'))['id']}"


async def test_no_start_interrupts_a_guest_that_its_plan_has_not_named(tmp_path):
    async with connected(tmp_path) as terminal:
        world, owner = terminal.site.world, Owner(terminal.site)
        host = await path_of_pve3(terminal)
        paths = [path.format(host=host) for path in (*REQUESTS.values(), *ROLLOUTS)]
        await owner.type_at("pve3", "pct shutdown 113")
        plans = {path: await world.call("POST", f"{path}?dry_run=true", MAY_RESTART) for path in paths}
        await owner.type_at("pve3", "pct start 113")
        for path, plan in plans.items():
            refusal = await world.call("POST", path, MAY_RESTART | plan["as_shown"], expect=409)
            assert refusal["outdated"]
            assert "New: pve3 interrupts CT 113 (test)." in refusal["detail"]
        assert await kinds(terminal) == []

        plan = await world.call("POST", f"{host}/restart?dry_run=true", MAY_RESTART)
        await owner.type_at("pve3", "pct shutdown 113")
        await world.call("POST", f"{host}/restart", MAY_RESTART | plan["as_shown"], expect=202)


async def assert_one_plan(terminal, line, path, request):
    """The API, the page, a script and a terminal get the same plan for the command `line`."""
    world = terminal.site.world
    url = path if path.endswith("-check") else f"{path}?dry_run=true"
    plan = await world.call("POST", url, request)
    of_script = await terminal.read(f"{line} --dry-run")
    pairs = zip(of_script, plan["hosts"], strict=True) if isinstance(of_script, list) else [(of_script, plan)]
    for pair in pairs:
        for field in ("changes", "losses", "effect", "question", "as_shown"):
            assert squeezed(str(pair[0][field])) == squeezed(str(pair[1][field])), line
    form = await world.client.post(url, json=request, headers={"X-Fragment": "plan"})
    page = Page(form.text)
    assert json.loads(page.by_id("plan-form")["data-shown"]).items() >= plan["as_shown"].items(), line
    texts = [plan["effect"], *(text for lines in plan["losses"].values() for text in lines)]
    assert all(squeezed(in_words_of(Channel.PAGE, text)) in squeezed(page.text) for text in texts), line
    if plan["question"]:
        status, said = await terminal.converse(line, Answer(plan["question"], "n"))
        assert status == 130, said
        assert all(squeezed(in_words_of(Channel.COMMAND, text)) in squeezed(said) for text in texts), said


def squeezed(text):
    """The text without spaces, and without the ages that grow between two plans."""
    return "".join(re.sub(r"`|\d+ (s|min)\b", "", text).split())


async def test_each_channel_gets_the_same_plan(tmp_path):
    async with connected(tmp_path) as terminal:
        world = terminal.site.world
        host = await path_of_pve3(terminal)
        for line, pattern in REQUESTS.items():
            path = pattern.format(host=host)
            choices = (await world.call("POST", f"{path}?dry_run=true"))["choices"]
            assert [choice["field"] for choice in choices if choice["check"]] == ["restart_guests"]
            status, said = await terminal.run(f"{line} --yes")
            assert (status, said.partition("To go on, add: ")[2]) == (3, "--restart-guests")
            options = " --restore everything --keep-root-password" if path.endswith("/rebuild") else ""
            request = MAY_RESTART | ({"keep_root_password": True} if options else {})
            await assert_one_plan(terminal, f"{line} --restart-guests{options}", path, request)
        for line, path, request in (
            ("cluster restart --restart-guests", "/api/cluster/restart", MAY_RESTART),
            ("host update pve3 --restart-guests", f"{host}/update", MAY_RESTART),
            ("host apply-profile pve3", f"{host}/apply-profile", {}),
            ("host remove pve3 --cluster keep", f"{host}/removal-check", {"keep": True}),
        ):
            await assert_one_plan(terminal, line, path, request)

        [consent] = (await world.call("POST", f"{host}/restart?dry_run=true"))["choices"][:1]
        answers = Answer(consent["question"].splitlines()[-1]), Answer("Reboot pve3?", "n")
        status, said = await terminal.converse("host restart pve3", *answers)
        assert status == 130
        assert "CT 111 (wiki)" in said.partition(answers[0].question)[2]
        assert await kinds(terminal) == []


async def test_each_channel_gets_the_same_plan_for_a_dead_node(tmp_path):
    async with after_death(tmp_path, CONTROL) as terminal:
        world = terminal.site.world
        host = f"/api/hosts/{(await terminal.read('host show pve1'))['id']}"
        is_off = {"old_system_is_off": True}
        await assert_one_plan(terminal, "host rescue pve1 --old-system-is-off", f"{host}/rescue", is_off)
        request = is_off | {"keep_root_password": True, "restore_guests": []}
        await assert_one_plan(
            terminal, "host replace pve1 --old-system-is-off --keep-root-password", f"{host}/replace", request
        )

        plan = await world.call("POST", f"{host}/rescue?dry_run=true", is_off)
        status, said = await terminal.run("host rescue pve1 --old-system-is-off --yes --wait")
        assert status == 0, said
        nodes = {guest.vmid: guest.node for guest in world.cluster.read().guests}
        assert plan["as_shown"]["guests"]
        assert all(nodes[guest["vmid"]] == guest["target"] for guest in plan["as_shown"]["guests"])

        await terminal.replace((), takes_all_offers=False)
        await assert_one_plan(terminal, "host return pve1", f"{host}/return", {})


async def test_each_channel_gets_the_same_plan_without_a_cluster(tmp_path):
    async with open_world(tmp_path, nodes=0, trusted=True) as world:
        await world.start()
        terminal = Terminal(SimpleNamespace(world=world))
        await world.register(world.machine(2), hostname="two")
        request = {"name": "home", "hosts": [1], "subscription": False}
        await assert_one_plan(terminal, "cluster create home two --no-subscription", CREATE, request)
        machine = world.machine(1)
        operation = await world.rebuild(await world.register(machine, hostname="one", options=STANDALONE))
        world.power_on(machine)
        await world.until_over(operation)
        await assert_one_plan(terminal, "host erase one", "/api/hosts/2/wipe", {"hostname": "one"})


async def test_each_channel_gets_the_same_plan_for_a_test_a_removal_and_a_repair(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        await Bench(world, world.hypervisor()).start()
        terminal = Terminal(SimpleNamespace(world=world))
        await assert_one_plan(terminal, "selftest pve3", "/api/selftests", {"like": "pve3"})
        await assert_one_plan(terminal, "host remove pve3 --cluster remove", "/api/hosts/1/removal-check", {})
        world.set_faults(corosync_fails=True)
        host, _ = await world.whole_rebuild(world.machine(4))
        await assert_one_plan(terminal, f"host repair {host['hostname']}", "/api/hosts/2/repair", {})


async def test_a_profile_is_applied_at_a_terminal_only_after_a_yes(tmp_path):
    async with connected(tmp_path) as terminal:
        profile = {"options": {"profile": {"dns": ["192.0.2.53"]}}}
        await terminal.site.world.call("PATCH", await path_of_pve3(terminal), profile)
        for line in ("host apply-profile pve3", "host apply-profile --all"):
            status, said = await terminal.converse(line, Answer("Apply the profile to pve3?", "n"))
            assert (status, await kinds(terminal)) == (130, [])
            assert "192.0.2.53" in said
        answer = Answer("Apply the profile to pve3?", "y")
        assert (await terminal.converse("host apply-profile pve3 --wait", answer))[0] == 0
        assert (await terminal.run("host apply-profile pve3 --dry-run"))[0] == 0


async def test_no_removal_discards_a_guest_that_its_plan_has_not_named(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        plan = await world.call("POST", "/api/hosts/1/removal-check", {})
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3", name="new"))
        await world.power_off(machine)
        refusal = await world.call("DELETE", "/api/hosts/1?cluster=remove", plan["as_shown"], expect=409)
        assert "New: pve3 discards VM 100 (new)" in refusal["detail"], refusal
        assert refusal["outdated"]
