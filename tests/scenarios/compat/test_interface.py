"""Nothing that a release offered to programs disappears or changes its type."""

import pytest

from package.web.page_lab import register
from provd.domain.health import Reading
from provd.store.monitoring import node_readings
from scenarios.compat.declared import breaks, declared, fields
from scenarios.compat.observed import observe
from scenarios.compat.snapshots import FIRST, RELEASES, load, write_state
from support.daemon.command import provd

CHANGED = {"POST /api/hosts: status 400"}
"""Lines of 0.1.0 that 0.4.7 contradicts. `deploy/older-releases.md` lists them."""


def assert_kept(file, current):
    found = breaks(set(file.read_text().splitlines()) - CHANGED, current)
    assert not found, "\n".join([f"This breaks programs written for {file.parent.name}:", *found])


async def test_the_declared_interface_is_kept(parts):
    await register(parts, "pve1")
    await parts.app_state.change(lambda change: node_readings.replace_all(change.db, {"pve1": Reading()}))
    current = set(declared(parts))
    for release in RELEASES[1:]:  # The first one had no OpenAPI document.
        assert_kept(release / "declared.txt", current)


@pytest.mark.real  # While the daemon is stopped, a command logs in to the nodes itself.
@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
async def test_a_script_sees_what_it_saw(world, release):
    async def run(*words):
        ended = await provd(*words, config=world.lab.configuration)
        print(words, ended.err)
        return ended.status, ended.out

    # The health of a node has some fields only while the node runs.
    shows_health = ".health." in (release / "observed.txt").read_text()
    machine = world.node_machine(1, "nuc1") if shows_health else None
    write_state(world, release, load(release / "data.yaml"))
    await world.start()
    if machine:
        await world.power_on_node(machine)
    if release.name == FIRST:
        await world.reported({"id": 3}, "operation.paused")
        await world.call("POST", "/api/operations/3/resume")
    assert_kept(release / "observed.txt", await observe(world, run, first_release=release.name == FIRST))


TEXT = {"type": "string"}
TEXT_OR_NULL = {"type": ["string", "null"]}


@pytest.mark.parametrize(
    ("after", "is_input", "is_break"),
    [
        ({"properties": {"name": TEXT, "new": TEXT}}, False, False),
        ({"properties": {"renamed": TEXT}}, False, True),
        ({"properties": {"name": {"type": "integer"}}}, True, True),
        ({"properties": {"name": TEXT_OR_NULL}}, False, True),
        ({"properties": {"name": TEXT_OR_NULL}}, True, False),
        ({"properties": {"name": TEXT, "new": TEXT}, "required": ["new"]}, True, True),
    ],
)
def test_what_counts_as_a_break(after, is_input, is_break):
    lines = [
        set(fields("Host", schema, is_input=is_input)) for schema in ({"properties": {"name": TEXT}}, after)
    ]
    assert bool(breaks(*lines)) is is_break
