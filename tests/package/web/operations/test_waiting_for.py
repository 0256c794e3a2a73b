"""An operation's `waiting_for` and `unfinished_steps`, and the `attention` of its host."""

import pytest
from attrs import evolve

from package.web.page_lab import get, host_in, html
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.identity import HostIdentity, Identity
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.domain.steps import StepRow
from provd.domain.text.secrets import Secret
from provd.operations.unfinished import record_result
from provd.provisioning.callbacks.new_machines import announce, record_answered
from provd.store import operations, steps
from provd.store.baremetal import identities
from provd.store.host_os import removed_hosts

MACHINE = Identity(uuid="4c4c4544-0042-3510-8052-b4c04f4e3132", serials=("G6TN1234", "BOARD77"))


async def wait_and_attention(parts):
    operation = await (await get(parts, "/api/operations/1")).get_json()
    host = await (await get(parts, "/api/hosts/1")).get_json()
    for path in ("/", "/hosts/1", "/ops/1"):
        await html(parts, path)
    return operation["waiting_for"], host["attention"]


async def test_two_machines_with_one_mac_get_no_request(parts):
    host = await host_in(parts, State.INSTALLING)
    await parts.store.write(lambda db: identities.put(db, host.id, HostIdentity(undecided=MACHINE)))
    await parts.app_state.note(
        NewActivity(event=Event.HOST_SECOND_MACHINE, message="Two machines", host_id=host.id)
    )
    wait, attention = await wait_and_attention(parts)
    assert (wait["reason"], wait["request"], wait["command"], attention) == (
        "other_machine",
        None,
        None,
        "machine",
    )
    assert wait["message"].startswith("Two machines.")
    assert f"provd machine confirm {MACHINE.key}" in wait["message"]


@pytest.mark.parametrize("is_early", [True, False])
async def test_only_an_early_confirmation_needs_the_same_key(parts, is_early):
    host = await host_in(parts, State.PXE_BOOTED)

    def confirm_and_answer(change):
        identities.put(change.db, host.id, HostIdentity().after_inspection(MACHINE))
        if is_early:
            announce(change, host, must_confirm=True)
        identities.decide(change.db, host.id, MACHINE.key, accept=True)
        record_answered(change.db, host, 1, evolve(MACHINE, serials=("BOARD77",)))
        return identities.get(change.db, host.id)

    assert (await parts.app_state.change(confirm_and_answer)).established is not is_early


async def test_a_node_that_runs_its_old_system_waits_for_a_reset(parts, monkeypatch):
    parts.proxmox.passwords.configured = Secret("known")
    await host_in(parts, State.PXE_READY)
    tracker = type(parts.baremetal.boot_tracker)
    observed = tracker.observed
    monkeypatch.setattr(tracker, "observed", lambda *args: evolve(observed(*args), runs_old_system=True))
    wait, attention = await wait_and_attention(parts)
    assert (wait["reason"], attention) == ("power", "late")


async def test_a_stalled_transfer_is_late(parts):
    parts.proxmox.passwords.configured = Secret("known")
    await host_in(parts, State.JOINING)
    parts.app_state.stalls += [(1, "No progress."), (2, "Another operation.")]
    wait, attention = await wait_and_attention(parts)
    assert (wait["reason"], wait["message"], attention) == ("late", "No progress.", "late")


async def test_a_failed_step_outlasts_its_removed_host(parts):
    host = await host_in(parts, State.READY)

    def remove(change):
        change.db.execute("DELETE FROM steps")
        steps.put(change.db, 1, [StepRow(name="leave_inventory", title="Leave", phase="inventory")])
        steps.start_next(change.db, 1, change.at)
        steps.end_current(change.db, 1, Outcome.FAILED, "it is down", change.at)
        removed_hosts.remove(change.db, host, change.at)
        record_result(change.db, 1, host.id)
        return operations.get(change.db, 1)

    [step] = (await parts.app_state.change(remove)).unfinished_steps
    assert (step.step, step.message) == ("leave_inventory", "“Leave” failed: it is down.")
