"""Deadlines of a host's states, and how they follow server-types.yaml."""

import os
from datetime import UTC, datetime
from pathlib import Path

import pytest
import trio
import trio.testing

from provd.baremetal.progress.deadlines import HostDeadlines
from provd.config.provisioning import load_config
from provd.config.server_types import ServerTypes
from provd.domain.errors import DeadlinePassed
from provd.domain.hosts import HostId, HostOptions, Mac
from provd.domain.lifecycle import State
from provd.store import hosts
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store
from provd.store.host_changes import AppState, Change
from support.timeouts import TIMEOUT

MAC = Mac("02:00:00:00:00:01")
EXAMPLES = Path(__file__).parents[4] / "deploy" / "examples"
TYPE = "server_types: {nuc: {display_name: NUC, boot_disk: /dev/sda, hostname_prefix: nuc, deadlines: {%s}}}"


async def test_a_changed_deadline_applies_to_a_host_that_waits(tmp_path: Path) -> None:
    """From the start of the wait. The error has the new deadline."""
    config = load_config(EXAMPLES / "provisioning.yaml", os.environ)
    types = tmp_path / "server-types.yaml"
    types.write_text(TYPE % "joining: 1h")
    server_types = ServerTypes(types)
    with open_store(tmp_path / "provd.db") as store:
        at = datetime(2026, 11, 22, tzinfo=UTC)
        host = await store.write(lambda db: hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), at))
        deadlines = HostDeadlines(config, server_types, AppState(store, ChangeSignal()), final_diagnosis=None)

        async def wait() -> None:
            with deadlines.deadline(host.id, State.JOINING):
                await trio.sleep_forever()

        async def shorten() -> None:
            await trio.testing.wait_all_tasks_blocked()
            types.write_text(TYPE % "joining: 1s")
            assert server_types.reload()
            deadlines.update()

        with trio.fail_after(TIMEOUT):
            async with trio.open_nursery() as nursery:
                nursery.start_soon(shorten)
                with pytest.raises(
                    DeadlinePassed,
                    match=r"after 1 s waiting for the host.*`deadlines\.\w+` of its server type",
                ):
                    await wait()
        deadlines.update()  # nobody waits any more


async def test_the_end_of_the_offer_is_a_deadline(tmp_path: Path) -> None:
    """Also if the state's own deadline is later, as after a restart of provd."""
    config = load_config(EXAMPLES / "provisioning.yaml", os.environ)
    types = tmp_path / "server-types.yaml"
    types.write_text(TYPE % "pxe_ready: 1h")
    with open_store(tmp_path / "provd.db") as store:
        app_state = AppState(store, ChangeSignal())

        def arm(change: Change) -> HostId:
            host = hosts.register(change.db, "nuc1", MAC, "nuc", HostOptions(), change.at)
            change.offer_installer(host.id, change.at, "a test")
            return host.id

        host_id = await app_state.change(arm)
        deadlines = HostDeadlines(config, ServerTypes(types), app_state, final_diagnosis=None)
        with trio.fail_after(TIMEOUT), pytest.raises(DeadlinePassed, match="The installer was offered until"):
            await deadlines.wait_while(host_id, State.PXE_READY)
