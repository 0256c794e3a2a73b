"""A rebuild of a customized node changes only what its forecast has announced.

PROVD_EXAMPLES=N runs N nodes, and PROVD_SEED=N draws others. PROVD_CHANGES=aliases,own-ca makes only these
changes to each node, with the same variants.
"""

import os
from itertools import groupby
from random import Random

import pytest
import trio

from components.nodes import rebuild
from components.nodes.announcement import shown
from components.nodes.change import HELPERS
from components.nodes.judge import Finding, judge
from components.nodes.node import needs_nodes, new_node
from components.nodes.owner import CHANGES, Owner, draw
from components.nodes.survey import survey

pytestmark = needs_nodes

CHOICES = ("everything", "essentials", "clean", "everything", "essentials", "everything")
SHARES = (1, 0.45, 0.15, 0.6, 0.3)
"""Of all changes. The first node has each of them."""
NODES = [(number, CHOICES[number % len(CHOICES)]) for number in range(int(os.getenv("PROVD_EXAMPLES") or 3))]
MOST_LINES = 12
"""For the findings of one kind and one change."""


@pytest.mark.parametrize(("number", "choice"), NODES)
def test_each_difference_was_announced(number, choice, capfd):
    seed = f"{os.getenv('PROVD_SEED', '')} {number}"
    owner = Owner()
    random = Random(seed)
    changes = draw(random, SHARES[number % len(SHARES)])
    connected = random.random() < 0.5
    if (names := os.getenv("PROVD_CHANGES")) is not None:
        changes = [CHANGES[name] for name in names.split(",") if name]

    with new_node() as node:
        owner.customize(node, changes, seed)
        old = survey(node)
        forecast, plan = trio.run(rebuild.prepare, node, choice, connected)
    with new_node() as node:
        fresh = survey(node)
        errors = trio.run(rebuild.restore, node, plan)
        findings = judge(old, fresh, survey(node), forecast)
        findings += [Finding("failed step", step, error) for step, error in errors.items()]
        findings += [Finding("half of a pair", pair.name, pair.pair) for pair in owner.broken_pairs(node)]
        owner.let_time_pass(node)
        reported = trio.run(rebuild.differences, node, plan)
        findings += apt_errors(node, may_need_subscription=choice == "clean" and not connected)

    if not findings:
        findings = [
            Finding("false difference", difference, kind)
            for kind, every in reported.items()
            for difference in every
        ]
    if findings:
        capfd.readouterr()  # The journals would hide the findings.
        heading = f"{choice}, {'with' if connected else 'without'} a repository in the profile"
        pytest.fail(
            "\n".join([heading, *describe(findings, owner), f"provd reports {reported}"]), pytrace=False
        )


def apt_errors(node, *, may_need_subscription):
    """A new installation has the enterprise repository, which refuses these nodes."""
    done = trio.run(node.run, "apt-get -q --error-on=any update; apt-get -q -s dist-upgrade")
    errors = [line for line in done.stderr.splitlines() if line.startswith("E: ")]
    if may_need_subscription:
        errors = [line for line in errors if "enterprise.proxmox.com" not in line]
    return [Finding("apt fails", "afterwards", line) for line in errors]


def describe(findings, owner):
    def heading(finding):
        return f"{finding.kind} [{owner.cause(finding.subject)}]"

    for start, group in groupby(sorted(findings, key=heading), heading):
        lines = [f"{start} {shown(finding.subject)}: {' '.join(finding.detail.split())}" for finding in group]
        yield from lines[:MOST_LINES]
        if lines[MOST_LINES:]:
            yield f"{start} and {len(lines) - MOST_LINES} more"


async def test_packages_are_judged_by_what_dpkg_has():
    """One fails in its postinst. The old version of another does not fit the library of the new system."""
    with new_node() as node:
        Owner().customize(node, [], "")
        node.sh(f"{HELPERS}get screen striper=1.0 librados=1.0; get flaky=2.0 || true")
        _, plan = await rebuild.prepare(node, "everything", connected=False)
    with new_node() as node:
        node.sh(f"{HELPERS}apt-get -q update || true; get librados=1.1")
        for _ in range(2):
            assert (await rebuild.restore(node, plan))["restore_packages"].startswith("not installed: flaky.")
        assert (await rebuild.differences(node, plan))["packages"] == ["flaky"]
        assert node.sh("striper") == "1.1\n"
