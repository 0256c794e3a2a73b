"""Checks and steps that have to prove provd's access use no SSH login from before."""

from itertools import pairwise

import pytest
from attrs import evolve

from package.proxmox.traffic import counting
from provd.cluster.ok_to_stop.gate import Gate
from provd.domain.operations import Kind
from provd.operation_registry import KINDS
from provd.provisioning.rebuild.steps import restore, set_up
from provd.store import operations
from provd.updates.checks import GuestConsent, NodeChecks
from provd.updates.options import UpdateOptions
from provd.updates.steps.verify import VERIFY_NODE
from scenarios.cluster.connecting import connected

HOST = 3
NODE = "pve3"


@pytest.fixture
async def parts(tmp_path, simulation):
    async with connected(tmp_path, 3) as parts:
        yield parts


async def context_of_update(parts):
    """Open an update of the node, which nothing runs."""
    services = parts.sequencer.services
    host = parts.app_state.host(HOST)
    options = UpdateOptions(cluster_node=(await services.admin.cluster(None)).node(NODE))

    def begin(change):
        operation = operations.open_(change.db, host, Kind.UPDATE, "a test", change.at)
        parts.sequencer.on_start(change, host, operation, options)
        return operation

    return services.context(await parts.app_state.change(begin))


async def next_session(parts):
    async with parts.sequencer.services.admin.open_node(NODE) as session:
        return session


async def uses_kept_login(parts, work):
    """Whether the session from before `work` is still the one for the next command."""
    before = await next_session(parts)
    await work
    return await next_session(parts) is before


async def test_the_checks_before_an_operation_log_in_again(parts):
    services = parts.sequencer.services
    assert await uses_kept_login(parts, services.admin.machine_of(NODE))
    assert not await uses_kept_login(parts, services[NodeChecks].restart(HOST, GuestConsent()))
    assert not await uses_kept_login(parts, parts.provisioning.rebuild_starter.preflight.collect(HOST))


async def test_the_last_look_and_the_verification_log_in_again(parts, monkeypatch):
    context = await context_of_update(parts)
    assert not await uses_kept_login(parts, VERIFY_NODE.do(context))
    monkeypatch.setattr(
        "provd.cluster.ok_to_stop.conditions.obstacles", lambda *_: []
    )  # Its guest still runs.
    assert not await uses_kept_login(parts, context.services[Gate].wait(context))


async def test_a_step_that_can_change_the_network_or_sshd_shares_no_login(parts):
    changing = (set_up.NETWORK, set_up.PROFILE, set_up.FINISH_PROFILE)
    assert not any(step.keeps_login for step in (*changing, restore.NETWORK, restore.SDN, restore.SERVICES))
    context = await context_of_update(parts)
    assert await uses_kept_login(parts, evolve(context, keeps_login=True).run("true"))
    with counting() as traffic:
        await context.run("true")
        await next_session(parts)
    assert traffic.logins.total() == 2


async def test_an_irreversible_step_logs_in_again(parts, monkeypatch):
    context = await context_of_update(parts)
    sessions = []

    async def note_session(_):
        sessions.append(await next_session(parts))

    steps = {name: evolve(step, do=note_session) for name, step in KINDS[Kind.UPDATE].steps.items()}
    monkeypatch.setattr(type(KINDS[Kind.UPDATE]), "steps", steps)
    await parts.sequencer.run(context.operation)
    names = [row.name for row in parts.sequencer.rows(context.operation)]
    changes = zip(names[1:], pairwise(sessions), strict=True)
    assert [name for name, (before, after) in changes if before is not after] == ["install_updates"]
