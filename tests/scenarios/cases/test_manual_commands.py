"""Runs the commands of the tutorials and how-tos, and compares what they print.

In a block `console`, `…` stands for any text. Numbers and spaces may differ. Each line that ends in a prompt
has the answer that is typed.
"""

import re
from contextlib import chdir

import pytest

from deploy.lab.cluster.node import shadow
from deploy.lab.machine.packages import KERNEL, offer_updates
from provd.admin.manual.pages import chapters, pages
from scenarios.cases.building import build_case
from scenarios.cases.manual_commands import commands_of, first_missing
from scenarios.cases.past_operations import kinds
from scenarios.cases.terminal import Terminal
from scenarios.cases.three_nodes import HOMELAB
from support.daemon.command import Answer

RUNS = (
    ("getting-started",),
    (
        "cluster",
        "install",
        "notifications",
        "forecast",
        "backups",
        "data",
        "profile",
        "power",
        "your-tools",
        "troubleshooting",
    ),
    ("updates",),
    ("dead-node",),
)
"""The pages that share a homelab."""
PROMPT = re.compile(r"(?m)(\[[^][]*\]|root@pam):(?: (.*))?$")


async def prepare(terminal, page):
    site = terminal.site
    if page == "getting-started":
        site.world.hypervisor()
    elif page == "updates":
        for machine in site.machines.values():
            offer_updates(machine.root, KERNEL)
    elif page == "dead-node":
        await site.kill()
        site.world.nursery.start_soon(terminal.boot_when_asked, site.machines["pve3"])


async def follow(terminal, page, directory):
    """Run the commands of the page, check that they print what it shows, and return their outputs."""
    password = terminal.site.world.password
    differences = []
    outputs = []
    for line, shown in commands_of(page):
        answers = [
            Answer(prompt[1], password if "root@pam" in prompt[1] else prompt[2] or "")
            for prompt in PROMPT.finditer(shown)
        ]
        with chdir(directory):
            status, printed = await terminal.converse(line, *answers)
        outputs.append(printed)
        if line.startswith("cluster connect"):  # The lab does not do that by itself.
            await terminal.back_up_configurations()
        statuses = (0,) if "--wait" in line and "Error:" not in shown else (0, 1, 3)
        is_expected = ("Error:" in printed) == ("Error:" in shown) and status in statuses
        if missing := first_missing(shown, printed) or (not is_expected and f"status {status}"):
            differences.append((page, line, missing))
    assert differences == []
    return outputs


def test_each_tutorial_and_how_to_has_commands_that_run():
    """Other tests run those of `two-files`, `inventory` and `homelab-in-git`. `by-hand` has Proxmox VE's."""
    teaching = {page.name for title in ("Tutorials", "How-tos") for page in chapters()[title]}
    with_commands = {page for page in pages() if any(commands_of(page))}
    assert with_commands == {page for run in RUNS for page in run} | {
        "add-machine",
        "rebuild",
        "homelab-in-git",
    }
    assert teaching - with_commands == {"two-files", "inventory", "by-hand"}


@pytest.mark.parametrize("run", RUNS, ids=lambda run: run[0])
async def test_the_commands_print_what_the_manual_shows(tmp_path, run):
    async with build_case(tmp_path / "lab", HOMELAB) as site:
        terminal = Terminal(site)
        if run[0] != "getting-started":
            await terminal.connect()
        for page in run:
            await prepare(terminal, page)
            await follow(terminal, page, tmp_path)


async def test_a_rebuild_with_the_default_answers_keeps_guests_files_and_password(tmp_path):
    async with build_case(tmp_path / "lab", HOMELAB) as site:
        terminal = Terminal(site)
        await terminal.connect()
        cluster = site.world.cluster
        root = site.machines["pve3"].root
        places = {guest.vmid: (guest.node, guest.status) for guest in cluster.read().guests}
        [said] = await follow(terminal, "rebuild", tmp_path)
        assert "root keeps its password" in said
        assert {guest.vmid: (guest.node, guest.status) for guest in cluster.read().guests} == places
        assert (root / "usr/local/bin/fan.sh").exists()
        assert shadow.accepts(root, site.world.password)


async def test_install_registers_and_inspects_a_machine(tmp_path):
    async with build_case(tmp_path / "lab", HOMELAB) as site:
        terminal = Terminal(site)
        await terminal.connect()
        machine = terminal.prepare_new_machine(())
        assert (await terminal.run(f"host install {machine.mac} --dry-run"))[0] == 0
        assert len(await terminal.read("host list")) == 3
        site.world.nursery.start_soon(terminal.boot_when_asked, machine)
        await follow(terminal, "add-machine", tmp_path)
        assert await kinds(terminal) == ["inspection", "rebuild"]
        assert site.world.node_states()["pve4"]
