"""Starting the machine of a rebuild, with Wake-on-LAN over real sockets."""

import json
import sys
from datetime import timedelta
from ipaddress import IPv4Address
from pathlib import Path

import pytest
import trio

from deploy.lab.homelab import free_port
from provd.baremetal.power import confirmation
from provd.baremetal.power.control import BY_HAND, PowerControl
from provd.baremetal.power.passwords import PowerPasswords
from provd.baremetal.power.wake_on_lan import TIMES, Lan, build_magic_packet
from provd.baremetal.pxe import start_machine
from provd.baremetal.pxe.boot_progress import BootTracker
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.baremetal.power import PowerAction, PowerFailed
from provd.domain.errors import Conflict
from provd.domain.hosts import Host, HostId, HostOptions, Mac
from provd.domain.lifecycle import Boots, Fact
from provd.domain.operations import UNEXPLAINED, Kind, Outcome
from provd.store import activity, hosts, operations
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now
from provd.store.host_changes import AppState, Change
from provd.system.keys import Seal
from support.bmc import chassis_control
from support.bmc.chassis import Switch, open_chassis
from support.bmc.quirky_redfish import QuirkyBmc
from support.timeouts import TIMEOUT

MAC = Mac("52:54:00:00:00:01")
LOOPBACK = IPv4Address("127.0.0.1")
BROADCAST = IPv4Address("127.255.255.255")
TYPES = """
server_types:
  nuc:
    {{display_name: NUC, boot_disk: /dev/nvme0n1, hostname_prefix: nuc, power: {power}}}
"""


class World:
    """One host, and its power drivers in server-types.yaml."""

    def __init__(self, store: Store, directory: Path, lan: Lan | None, power: str = "[]") -> None:
        (directory / "server-types.yaml").write_text(TYPES.format(power=power))
        self.app_state = AppState(store, ChangeSignal())
        types = ServerTypes(directory / "server-types.yaml")
        passwords = PowerPasswords(Seal(bytes(32)), None)
        self.power = PowerControl(self.app_state, types, passwords, lambda: lan)
        self.boot_tracker = BootTracker(
            self.app_state, public_url="http://a", installer_url="http://a", own_images=True
        )

    async def host(self, *facts: Fact) -> Host:
        def make(change: Change) -> Host:
            host = hosts.register(change.db, "nuc1", MAC, "nuc", HostOptions(), change.at)
            operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
            change.offer_installer(host.id, change.at + timedelta(hours=1), "a test")
            for fact in facts:
                change.fact(host.id, fact, "a test")
            return host

        return await self.app_state.change(make)

    async def start(self) -> None:
        with trio.fail_after(TIMEOUT):
            await NetworkStart(self.app_state, self.power, self.boot_tracker).run((await self.host()).id)

    def messages(self) -> list[str]:
        """Without those of the test itself."""
        found = self.app_state.store.read(lambda db: activity.after(db, 0, 100))
        return [line.message for line in found if line.message != "a test"]


async def test_tries_one_driver_after_the_other(store: Store, tmp_path: Path) -> None:
    """Until the machine contacts provd."""
    bmc = f"{{driver: redfish, url: 'https://127.0.0.1:{free_port()}', username: provd}}"
    with trio.socket.socket(type=trio.socket.SOCK_DGRAM) as card:
        await card.bind((str(BROADCAST), 0))
        lan = Lan(address=LOOPBACK, broadcast=BROADCAST, port=card.getsockname()[1])
        world = World(store, tmp_path, lan, f"[{bmc}, {{driver: wake-on-lan}}]")
        async with trio.open_nursery() as nursery:
            nursery.start_soon(world.start)
            assert [await card.recv(200) for _ in range(TIMES)] == [build_magic_packet(MAC)] * TIMES
            world.boot_tracker.on_contact(
                BootContact(mac=MAC, hop=Hop.DISCOVER, message="asks for an address")
            )
    failed, sent = (line for line in world.messages() if "asks" not in line)
    assert "127.0.0.1" in failed
    assert "does not answer" in failed
    assert sent.startswith("Power on sent through Wake-on-LAN")


async def test_asks_the_operator(store: Store, tmp_path: Path) -> None:
    """If there is no driver, or the last one fails."""
    world = World(store, tmp_path, None)
    await world.start()
    assert world.messages() == [f"Action needed: {BY_HAND}"]
    with pytest.raises(Conflict, match="has no power driver"):
        await world.power.act(host_id_of(world), PowerAction.ON, "a test")


async def test_reports_a_failed_driver(store: Store, tmp_path: Path) -> None:
    nowhere = Lan(address=IPv4Address("192.0.2.1"), broadcast=IPv4Address("192.0.2.255"))
    world = World(store, tmp_path, nowhere)
    await world.start()
    [message] = world.messages()
    assert "cannot send Wake-on-LAN packet" in message
    assert message.endswith(f"Action needed: {BY_HAND}")
    with pytest.raises(PowerFailed, match="cannot send"):
        await world.power.act(host_id_of(world), PowerAction.ON, "a test")


async def test_does_not_interrupt_an_installation(store: Store, tmp_path: Path) -> None:
    """Not even on request."""
    world = World(store, tmp_path, Lan(address=LOOPBACK, broadcast=BROADCAST))
    await world.host(Fact.SCRIPT_FETCHED, Fact.ANSWER_SENT)
    for action in (PowerAction.OFF, PowerAction.RESET):
        with pytest.raises(Conflict, match="Cancel the rebuild first"):
            await world.power.act(host_id_of(world), action, "a test")


async def test_resets_a_machine_that_hangs(
    store: Store, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Once, and not after it got its answer file. The installer gets none while the reset is under way."""
    monkeypatch.setattr(start_machine, "HANG_SECONDS", 0)
    offered = []

    class Hanging(Switch):
        async def power_off(self) -> None:
            offered.append(world.app_state.boots(world.app_state.host(host.id)))

    async with open_chassis(Hanging(on=True)) as chassis:
        tell = [sys.executable, "-I", str(chassis_control.__file__), str(chassis.socket)]
        driver = {
            "driver": "command",
            "on": ["/bin/true"],
            "state": ["/bin/echo", "on"],
            "reset": [*tell, "set", "reset", "1"],
        }
        world = World(store, tmp_path, None, json.dumps([driver]))
        host = await world.host(Fact.SCRIPT_FETCHED)
        start = NetworkStart(world.app_state, world.power, world.boot_tracker)
        assert world.app_state.boots(world.app_state.host(host.id)) is Boots.INSTALLER
        await start.recover(host)
        await start.recover(host)
        assert chassis.orders == ["reset 1"]
        assert offered == [Boots.LOCAL_DISK]
        assert "was reset once through true" in world.messages()[-1]

        await world.app_state.change(lambda change: change.db.execute("DELETE FROM activity"))
        await world.app_state.change(lambda change: change.fact(host.id, Fact.ANSWER_SENT, "a test"))
        await start.recover(host)
        assert chassis.orders == ["reset 1"]


async def test_a_host_is_removed_after_it_hung(store: Store, tmp_path: Path) -> None:
    """There is nothing to reset then."""
    world = World(store, tmp_path, Lan(address=LOOPBACK, broadcast=BROADCAST))
    host = await world.host(Fact.SCRIPT_FETCHED)
    [operation] = store.read(operations.active)
    await store.write(lambda db: operations.close(db, operation.id, Outcome.CANCELLED, UNEXPLAINED, now()))
    await store.write(lambda db: hosts.remove(db, host.id))
    await NetworkStart(world.app_state, world.power, world.boot_tracker)._reset_once(host)
    assert world.app_state.resetting == set()


@pytest.mark.parametrize("has_hung", [False, True])
async def test_switches_off_to_set_a_locked_boot_device(store, tmp_path, monkeypatch, has_hung):
    monkeypatch.setattr(start_machine, "HANG_SECONDS", 0)
    with QuirkyBmc(state="On", in_firmware=True) as bmc:
        world = World(store, tmp_path, None, json.dumps([bmc.settings]))
        if has_hung:
            await NetworkStart(world.app_state, world.power, world.boot_tracker).recover(
                await world.host(Fact.SCRIPT_FETCHED)
            )
        else:
            await start_until(world, lines=1)
        assert bmc.orders == ["ForceOff", "Pxe UEFI", "On"]


async def test_warns_but_keeps_waiting_if_the_power_stays_off(store, tmp_path, monkeypatch):
    monkeypatch.setattr(confirmation, "CONFIRM_SECONDS", 0)
    with QuirkyBmc(ignores={"POST"}) as bmc:
        world = World(store, tmp_path, None, json.dumps([bmc.settings, {"driver": "wake-on-lan"}]))
        await start_until(world, lines=2)
    assert world.messages()[1].endswith("its state is off")
    assert not any("Wake-on-LAN" in line for line in world.messages())


async def start_until(world, lines):
    """The machine contacts provd when the log has this many lines."""
    async with trio.open_nursery() as nursery:
        nursery.start_soon(world.start)
        with trio.fail_after(TIMEOUT):
            while len(world.messages()) < lines:
                await world.app_state.change_signal.next().wait()
        world.boot_tracker.on_contact(BootContact(mac=MAC, hop=Hop.DISCOVER, message="asks for an address"))


def host_id_of(world: World) -> HostId:
    return world.app_state.store.read(hosts.everyone)[0].id


@pytest.mark.parametrize("event", [Event.REBUILD_WAY_BACK, Event.HOST_OLD_SYSTEM_BOOTED])
async def test_never_resets_a_machine_whose_old_system_may_run(store, tmp_path, monkeypatch, event):
    monkeypatch.setattr(start_machine, "HANG_SECONDS", 0)
    touch = ["/usr/bin/touch", str(tmp_path / "was-switched")]
    driver = {"driver": "command", "on": touch, "state": ["/bin/echo", "on"], "reset": touch}
    world = World(store, tmp_path, None, json.dumps([driver]))
    host = await world.host()
    start = NetworkStart(world.app_state, world.power, world.boot_tracker)
    await world.app_state.note(NewActivity(event=event, message="a test", host_id=host.id, operation_id=1))
    with trio.fail_after(TIMEOUT):
        await start.run(host.id)
        await start.recover(host)
    assert not (tmp_path / "was-switched").exists()
