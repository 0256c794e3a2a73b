"""A provd that is locked out or outdated changes no machine. A dead cluster stops nothing."""

from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest
import trio

from package.admin.self_backup.authority_stubs import NotYetKnown
from package.provisioning.resume.old_states import (
    MAC,
    REQUEST,
    SERVER_TYPES,
    is_offered_the_installer,
    lead_to,
    record_rebuild,
    start_rebuild,
    until_paused,
)
from package.provisioning.resume.old_states import cluster_without_the_host as cluster_without_the_host
from provd.admin.self_backup import lockout
from provd.admin.self_backup.authority import CheckedAuthority
from provd.admin.self_backup.file_format import file_name
from provd.admin.self_backup.lockout import Lockout, LoginVerdict
from provd.admin.self_backup.write import BackupWriter
from provd.domain.baremetal.power import PowerAction, PowerFailed, WakeOnLan
from provd.domain.errors import ClusterFailed, MachineRefused, Superseded
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.operation_registry import KINDS
from provd.operations import copy_first
from provd.store.admin.authority import Authority
from provd.store.database import now
from provd.updates.rollout import RenewalRequest
from provd.wiring import open_parts
from support.example_config import example_config

ACCEPTED, REFUSED, NO_QUORUM = LoginVerdict


@pytest.fixture
async def parts(tmp_path):
    async with open_parts(example_config(tmp_path, server_types=SERVER_TYPES), {}) as parts:
        yield parts


async def test_each_way_to_a_machine_looks_first(parts):
    await record_rebuild(parts)
    host = parts.app_state.host(1)
    for script, more in (
        (parts.provisioning.callbacks.boot_scripts.script, [None]),
        (parts.provisioning.callbacks.boot_scripts.grub_script, []),
    ):
        parts.app_state.authority = NotYetKnown()
        await script(str(MAC), "192.0.2.9", *more)
        assert parts.app_state.host(1).state is State.PXE_READY
        assert not await is_offered_the_installer(parts)
    await lead_to(parts, State.PXE_BOOTED)
    for error, action, *arguments in (
        (Superseded, parts.baremetal.power.act, host.id, PowerAction.OFF, "a test"),
        (PowerFailed, parts.baremetal.power.send, host, WakeOnLan(), PowerAction.RESET),
        (Superseded, parts.updates.rollouts.start, RenewalRequest(), "a test"),
        (Superseded, parts.updates.rollouts.resume, "a test"),
        *((Superseded, parts.operations.start, host.id, kind, "a test") for kind in Kind),
        (MachineRefused, parts.provisioning.callbacks.installer_requests.answer, REQUEST, "192.0.2.9"),
    ):
        parts.app_state.authority = NotYetKnown()
        with pytest.raises(error, match="taken over"):
            await action(*arguments)


async def test_a_running_operation_pauses_before_an_irreversible_step(parts):
    operation = await start_rebuild(parts)
    parts.app_state.authority = NotYetKnown()
    await until_paused(parts)
    with pytest.raises(Superseded):
        await parts.operations.resume_paused(operation.id, "a test")
    parts.app_state.authority = Authority()
    assert not await is_offered_the_installer(parts)
    await parts.operations.resume_paused(operation.id, "a test")
    assert await is_offered_the_installer(parts)


@pytest.mark.parametrize(
    ("nodes", "is_locked_out"),
    [
        ([REFUSED, "hangs"], True),
        ([NO_QUORUM, REFUSED], True),
        (["hangs", "dead", REFUSED], True),
        ([REFUSED, ACCEPTED], False),
        ([NO_QUORUM, "dead"], False),
        (["hangs", "dead"], False),
        (["dead", "dead", "dead", REFUSED], False),
    ],
)
async def test_who_decides_that_provd_is_locked_out(autojump_clock, monkeypatch, nodes, is_locked_out):
    """provd is installing the fourth node."""

    async def ask(_, node, *credentials):
        if node.answer == "hangs":
            await trio.sleep_forever()
        if node.answer == "dead":
            raise ClusterFailed("no route")
        return node.answer

    monkeypatch.setattr(Lockout, "ask", ask)
    known = [SimpleNamespace(name=f"pve{n}", answer=node) for n, node in enumerate(nodes, 1)]
    app_state = AsyncMock(store=Mock(read=lambda _: {"pve4"}))
    assert (
        await Lockout(Mock(), Mock(remembered=lambda: known), Mock(), Mock(), app_state).observe()
        is is_locked_out
    )
    assert trio.current_time() <= lockout.SECONDS


async def test_the_first_look_finds_newer_copies_although_a_place_hangs(autojump_clock):
    async def look(_):
        copies.state.is_outdated = True
        await trio.sleep_forever()

    copies = Mock(lockout=AsyncMock(is_locked_out=False), state=Mock(is_outdated=False), observe=look)
    authority = CheckedAuthority(copies)
    with pytest.raises(Superseded, match="provd recovery keep"):
        await authority.require()
    copies.state.is_outdated = False
    await authority.require()
    assert trio.current_time() == lockout.SECONDS


@pytest.mark.parametrize(("kind", "seconds"), [(Kind.REBUILD, 60), (Kind.REPLACE, 15)])
async def test_a_copy_that_hangs_only_delays_its_step(autojump_clock, kind, seconds):
    context = AsyncMock(host=Mock(is_test=False))
    context.app_state.authority.save_copy = trio.sleep_forever
    await copy_first.copy_first(context, "Join", is_urgent=KINDS[kind].is_urgent)
    assert trio.current_time() == seconds
    assert context.report.call_args.args[0] == "operation.not_copied"


async def test_the_first_look_finds_newer_copies_although_a_node_hangs(parts, monkeypatch):
    copies = parts.admin.self_backup.copies
    newer = {file_name(now(), copies.owner): 1}
    monkeypatch.setattr(BackupWriter, "key", "a key")
    monkeypatch.setattr(BackupWriter, "nodes", ["pve2"])
    monkeypatch.setattr("provd.admin.self_backup.authority.SURVEY_SECONDS", 0)
    monkeypatch.setattr("provd.admin.self_backup.nodes.list_copies", AsyncMock(return_value=newer))
    copies.connection = Mock(reach=trio.sleep_forever)
    copies.admin = MagicMock()
    with pytest.raises(Superseded, match="newer state"):
        await parts.app_state.authority.require()
