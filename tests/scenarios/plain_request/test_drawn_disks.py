"""A seed draws the history of a host and its disk. A plain rebuild then erases only what it may."""

from random import Random

import pytest
from attrs import define

from deploy.lab.machine.data_disks import Kind, write_data, write_raw_data
from provd.domain.lifecycle import State
from scenarios.homelabs.seeds import chosen_seeds
from scenarios.plain_request.histories import backdate, erase
from support.daemon.world import open_world

pytestmark = pytest.mark.simulated

BY_PROVD = ("installed", "abandoned", "failed", "erased", "registered again", "days pass")
BY_OWNER = ("blank", "windows", "ntfs", "pool", "no signature", "by hand", "by hand on zfs")
DATA = {"windows": (Kind.WINDOWS, "Windows"), "ntfs": (Kind.NTFS, "Photos"), "pool": (Kind.ZFS, "tank")}


@define
class Story:
    """What has happened so far. `on_disk` is the truth, which provd does not get."""

    world: object
    machine: object
    options: dict
    host: dict | None = None
    on_disk: str = "blank"
    was_ready: bool = False

    @property
    def disk(self):
        return self.machine.hardware.disks[0]

    async def register(self):
        self.host = await self.world.register(self.machine, options=self.options)

    async def happen(self, event):
        if event in ("installed", "abandoned", "failed"):
            await self._install(event)
        elif event == "erased":
            if not self.world.rows("SELECT 1 FROM hardware WHERE report ->> 'disks' NOTNULL"):
                await self._install("abandoned")  # An erasure names disks that provd knows.
            await erase(self.world, self.machine, self.host, self.disk)
            self.on_disk = "blank"
        elif event == "registered again":
            await self.world.call("DELETE", f"/api/hosts/{self.host['id']}", expect=204)
            await self.register()
        elif event == "days pass":
            await backdate(self.world, days=2)
        else:
            await self._write(event)

    async def _write(self, contents):
        self.on_disk = contents
        if contents == "windows" or "disks" in self.options:
            self.world.judge.disks.confirm(self.machine, self.disk.slot)  # The judge has no such rules.
        if contents.startswith("by hand"):
            await self.machine.install_by_hand("own", "typed-in-the-installer", zfs=contents.endswith("zfs"))
            return
        self.machine.replace_disk(self.disk.slot, serial=self.disk.serial)
        if contents in DATA:
            write_data(self.machine, self.disk.slot, *DATA[contents])
        elif contents == "no signature":
            write_raw_data(self.machine, self.disk.slot)

    async def _install(self, event):
        """Override each check, and answer each question."""
        world = self.world
        self.machine.faults.write_error = event == "failed"
        operation = await world.rebuild(self.host, force=self.host["hostname"])
        world.power_on(self.machine)
        if await self.is_asked(operation):
            await self.answer(operation)
        if event == "abandoned":
            await world.hold_at(self.machine, self.host, State.FIRST_BOOT)
            await world.call("POST", f"/api/operations/{operation['id']}/cancel")
            world.release()
        await world.until_over(operation)
        await world.power_off(self.machine)
        self.machine.faults.write_error = False
        self.on_disk = "blank" if event == "failed" else event
        self.was_ready |= event == "installed"

    async def is_asked(self, operation):
        path = f"/api/operations/{operation['id']}/system-disks"
        view = await self.world.when(
            lambda: self.world.call("GET", path),
            lambda view: view["question"] or self._has_reported(operation),
        )
        return bool((view if view["question"] else await self.world.call("GET", path))["question"])

    def _has_reported(self, operation):
        query = "SELECT 1 FROM activity WHERE operation_id = ? AND event = 'host.inspected'"
        return self.world.rows(query, operation["id"])

    async def answer(self, operation):
        body = {"hostname": self.host["hostname"], "disks": [self.disk.serial]}
        await self.world.call("POST", f"/api/operations/{operation['id']}/system-disks", body)

    async def rebuild(self, *, sends_serials):
        """Send a plain request, as the API's user or as the dialog. Return `blocked`, `asked` or `erased`."""
        path = f"/api/hosts/{self.host['id']}/rebuild"
        plan = await self.world.call("POST", f"{path}?dry_run=true", {})
        response = await self.world.client.post(path, json={"disks": plan["serials"] * sends_serials})
        if response.is_error:
            assert response.status_code == 409
            return "blocked"
        operation = response.json()
        wipes = self.machine.wipes()
        self.world.power_on(self.machine)
        if is_asked := await self.is_asked(operation):
            assert self.machine.wipes() == wipes
            await self.answer(operation)
        assert (await self.world.until_over(operation))["outcome"] == "done"
        return "asked" if is_asked else "erased"


@pytest.mark.parametrize("seed", chosen_seeds("1-2,5,7-8,28"))
async def test_only_the_five_cases_are_erased_without_a_question(tmp_path, seed):
    random = Random(seed)
    events = [
        random.choice(random.choice((BY_PROVD, BY_PROVD, BY_OWNER))) for _ in range(random.randint(1, 4))
    ]
    is_written, is_zfs, sends_serials = (random.random() < 0.4 for _ in range(3))
    async with open_world(tmp_path / "lab") as world:
        machine = world.machine()
        await world.start()
        options = {"cluster": "none"}
        options |= {"disks": [machine.hardware.disks[0].serial]} if is_written else {}
        options |= {"filesystem": "zfs", "raid": "raid0"} if is_zfs else {}
        story = Story(world, machine, options)
        await story.register()
        for event in events:
            await story.happen(event)

        result = await story.rebuild(sends_serials=sends_serials)

    print(f"seed {seed}: {result}; {events} {options}")
    is_own_attempt = story.on_disk == "abandoned" and not is_zfs
    if result == "erased":
        is_given_up = is_written and story.on_disk != "installed"
        assert story.on_disk in ("blank", "windows") or is_own_attempt or is_given_up
    elif not story.was_ready:
        assert result == "asked"
        assert story.on_disk not in ("blank", "windows")
        assert not is_own_attempt or "registered again" in events
