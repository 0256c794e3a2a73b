"""Each channel gets the same plan, and what starts is what was shown."""

from scenarios.cases.past_operations import kinds
from scenarios.cases.three_nodes import connected
from scenarios.homelabs.owner import Owner
from support.daemon.command import Answer

REQUESTS = {
    "host rebuild pve3": "{host}/rebuild",
    "host rebuild pve3 --rehearse": "{host}/rehearse",
    "host move pve3": "{host}/move",
    "host restart pve3": "{host}/restart",
    "host maintenance pve3 on": "{host}/maintenance",
}
ROLLOUTS = ("/api/cluster/restart", "/api/cluster/renewal")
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


async def test_a_terminal_a_script_and_the_api_get_the_same_plan(tmp_path):
    async with connected(tmp_path) as terminal:
        host = await path_of_pve3(terminal)
        for line, path in REQUESTS.items():
            dry_run = f"{path.format(host=host)}?dry_run=true"
            [consent] = [
                choice
                for choice in (await terminal.site.world.call("POST", dry_run))["choices"]
                if choice["check"]
            ]
            status, said = await terminal.run(f"{line} --yes")
            assert (status, said.partition("To go on, add: ")[2]) == (3, "--restart-guests")

            plan = await terminal.site.world.call("POST", dry_run, {consent["field"]: True})
            of_script = await terminal.read(f"{line} --restart-guests --dry-run")
            for field in ("changes", "losses", "effect", "question", "as_shown"):
                assert of_script[field] == plan[field]
            if path.endswith(("/rebuild", "/maintenance")):  # One has more questions, and one has none.
                continue
            answers = Answer(consent["question"].splitlines()[-1]), Answer(plan["question"], "n")
            status, said = await terminal.converse(line, *answers)
            assert status == 130
            assert "CT 111 (wiki)" in said.partition(answers[0].question)[2]
        assert await kinds(terminal) == []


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
