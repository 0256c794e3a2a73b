"""Power drivers and real programs: a Redfish emulator, an IPMI simulator and a fence agent."""

import sys
from collections.abc import AsyncIterator
from contextlib import nullcontext
from pathlib import Path
from platform import freedesktop_os_release

import pytest
import trio

from package.baremetal.power.machine import Control, Machine
from provd.baremetal.power import programs, steps
from provd.domain.baremetal.power import HttpCalls, PowerAction, PowerFailed, PowerState, expand
from provd.store.baremetal import power
from provd.store.database import now
from provd.system.http.http_client import HTTPError, describe_failure, open_client
from support.bmc import chassis_control
from support.bmc.amt import Amt
from support.bmc.chassis import Chassis, open_chassis
from support.bmc.emulators import Bmc, needs_ipmi, open_ipmi, open_redfish
from support.bmc.legacy_tls import LegacyTls
from support.bmc.shelly import Shelly
from support.debian_packages import files_of

pytestmark = pytest.mark.usefixtures("no_waiting")


@pytest.fixture
async def redfish(tmp_path: Path) -> AsyncIterator[Bmc]:
    async with open_redfish(tmp_path / "redfish") as bmc:
        yield bmc


@pytest.fixture
async def ipmi(tmp_path: Path) -> AsyncIterator[Bmc]:
    async with open_ipmi(tmp_path / "ipmi") as bmc:
        yield bmc


async def assert_obeys(machine: Machine, orders: list[str]) -> None:
    """On, off and reset."""
    assert await machine.state() is PowerState.OFF
    await machine.act(PowerAction.ON)
    assert await machine.state() is PowerState.ON
    await machine.act(PowerAction.RESET, PowerAction.OFF)
    assert await machine.state() is PowerState.OFF
    assert orders[0] == "power 1"
    assert orders[-1] == "power 0"


async def test_redfish(control: Control, redfish: Bmc) -> None:
    machine = control(redfish.settings)
    await assert_obeys(machine, redfish.orders)
    assert redfish.orders[1] == "reset 1"
    await machine.act(PowerAction.NETWORK_BOOT)
    assert redfish.orders[-1] == "boot pxe"

    # Nothing else gets the password, until an operator accepts the new certificate.
    url = redfish.settings["url"]
    store = machine.power.app_state.store
    await store.write(lambda db: [power.unpin(db, url), power.pin(db, url, "AB:" * 31 + "AB", now())])
    with pytest.raises(PowerFailed, match="expected was AB:AB"):
        await machine.act(PowerAction.ON)
    await machine.power.trust_certificates(machine.host.id, "a test")
    await machine.act(PowerAction.ON)

    with pytest.raises(PowerFailed, match="refuses the login as provd"):
        await control(redfish.settings | {"password": "wrong"}).state()
    with pytest.raises(PowerFailed, match="0 systems called other"):
        await control(redfish.settings | {"system": "other"}).state()


@needs_ipmi
async def test_ipmi(control: Control, ipmi: Bmc) -> None:
    machine = control(ipmi.settings)
    await assert_obeys(machine, ipmi.orders)
    assert ipmi.orders[1] == "reset 1"
    await machine.act(PowerAction.NETWORK_BOOT)
    assert ipmi.orders[-1] == "boot pxe"
    with pytest.raises(PowerFailed, match="Unable to establish"):
        await control(ipmi.settings | {"password": "wrong"}).state()


@needs_ipmi
async def test_ipmi_reports_what_the_bmc_did_not_do(control, ipmi):
    machine = control(ipmi.settings)
    ipmi.chassis.refused = {"boot pxe"}
    with pytest.raises(PowerFailed, match="Boot Parameter 5 failed"):
        await machine.act(PowerAction.NETWORK_BOOT)
    with pytest.raises(PowerFailed, match="its state is off"):
        await machine.act(PowerAction.RESET)


@needs_ipmi
async def test_ipmi_switches_the_timer_of_the_boot_device_off(control, ipmi, monkeypatch):
    """The simulator has no such timer, so only the request is visible."""
    commands = []
    run = programs.run

    async def record(command, **more):
        commands.append(" ".join(command).partition("OPERATOR ")[2])
        return await run(command, **more)

    monkeypatch.setattr(programs, "run", record)
    await control(ipmi.settings).act(PowerAction.NETWORK_BOOT)
    assert commands == ["raw 0x00 0x08 0x03 0x08", "chassis bootdev pxe options=efiboot"]


@needs_ipmi
async def test_a_fence_agent(
    control: Control, ipmi: Bmc, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Debian 12 has all agents in one package, which depends on the libraries of several clouds.
    if freedesktop_os_release()["VERSION_CODENAME"] == "bookworm":
        library = agent = files_of("fence-agents")
    else:
        library = files_of("fence-agents-common")
        agent = files_of("fence-agents-ipmilan")
    program = tmp_path / "fence_ipmilan"
    program.write_text(
        f'#!/bin/sh\nPYTHONPATH="{library}/usr/share/fence" exec "{agent}/usr/sbin/{program.name}"\n'
    )
    program.chmod(0o755)
    monkeypatch.setattr(programs, "SEARCHED", f"{tmp_path}:{programs.SEARCHED}")
    options = ["lanplus=1", "privlvl=operator", "cipher=3", "power_wait=0", f"ipport={ipmi.settings['port']}"]
    same = {name: ipmi.settings[name] for name in ("address", "username", "password")}
    machine = control({"driver": "fence", "agent": program.name, "options": options, **same})
    assert await machine.state() is PowerState.OFF
    await machine.act(PowerAction.ON)
    assert await machine.state() is PowerState.ON
    assert ipmi.orders == ["power 1"]
    await machine.act(PowerAction.RESET)
    assert ipmi.orders == ["power 1", "power 0", "power 1"]
    ipmi.chassis.refused = {"power 1"}
    impatient = [*options, "power_timeout=5"]  # It also limits each call of ipmitool.
    machine = control({"driver": "fence", "agent": program.name, "options": impatient, **same})
    with pytest.raises(PowerFailed, match="on failed"):
        await machine.act(PowerAction.RESET)
    with pytest.raises(PowerFailed, match="cannot choose"):
        await machine.act(PowerAction.NETWORK_BOOT)


@pytest.mark.parametrize("key_exchange", [None, "ECDHE-RSA", "RSA"])
async def test_intel_amt(control: Control, tmp_path: Path, key_exchange: str | None) -> None:
    """The boot order is chosen as in Intel's own consoles."""
    with Amt(key_exchange and LegacyTls(tmp_path, key_exchange)) as amt:
        url = amt.url
        machine = control({"driver": "amt", "url": url, "password": amt.password})
        assert await machine.state() is PowerState.OFF
        await machine.act(PowerAction.NETWORK_BOOT, PowerAction.ON)
        assert await machine.state() is PowerState.ON
        await machine.act(PowerAction.RESET, PowerAction.OFF)
        assert await machine.state() is PowerState.OFF
        assert amt.orders == [
            "ChangeBootOrder: ",
            "SetBootConfigRole: 1",
            "ChangeBootOrder: Intel(r) AMT: Force PXE Boot",
            "RequestPowerStateChange: 2",
            "RequestPowerStateChange: 10",
            "RequestPowerStateChange: 8",
        ]
        with pytest.raises(PowerFailed, match="refuses the login as admin"):
            await control({"driver": "amt", "url": url, "password": "wrong"}).state()


@pytest.mark.parametrize("fingerprint", [None, "00" * 32])
async def test_only_power_drivers_accept_legacy_tls(tmp_path, fingerprint):
    with Amt(LegacyTls(tmp_path, "ECDHE-RSA")) as amt:
        async with open_client(fingerprint=fingerprint) as client:
            with pytest.raises(HTTPError) as failure:
                await client.get(amt.url)
    assert describe_failure(failure.value) == "TLS failed: unsafe legacy renegotiation disabled"


async def test_a_plug_with_digest_authentication(control):
    with Shelly() as plug:
        await assert_obeys(control(plug.settings), plug.orders)
        with pytest.raises(PowerFailed, match="401"):
            await control(plug.settings | {"password": "wrong"}).state()
        plug.algorithm = "SHA-512-256"
        with pytest.raises(PowerFailed, match="unsupported kind of Digest"):
            await control(plug.settings).state()


async def test_a_reset_and_its_confirmation_each_draw_one_nonce_and_send_no_password(control):
    with Shelly() as plug:
        await control(plug.settings).act(PowerAction.RESET)
        assert plug.orders == ["power 0", "power 1"]
        assert plug.logins == ["none", *["Digest"] * 4, "none", *["Digest"] * 2]


@pytest.mark.parametrize("busy", [["on=false"], ["on=true"], ["on=true"] * 9, ["id=0", "on=true"]])
async def test_a_reset_switches_a_busy_plug_on_again(control, busy):
    with Shelly() as plug:
        plug.busy = list(busy)
        await control(plug.settings).act(PowerAction.RESET)
        assert (plug.busy, plug.orders) == ([], ["power 0", "power 1"])


async def test_a_reset_that_cannot_switch_on_says_what_to_do(control):
    with Shelly() as plug:
        plug.busy = ["on=true"] * 100
        with pytest.raises(PowerFailed, match=r"429.*may have left the machine off: switch it on"):
            await control(plug.settings).act(PowerAction.RESET)
        plug.busy.clear()
        await control(plug.settings).act(PowerAction.ON)
        assert plug.on


@pytest.mark.parametrize("more", [{}, {"state": None, "is_on": None, "is_off": None}])
async def test_a_refused_off_is_not_followed_by_on(control, more):
    with Shelly() as plug:
        plug.on = True
        plug.busy = ["on=false"] * 100
        with pytest.raises(PowerFailed, match=r"429 Too Many Requests$"):
            await control(plug.settings | more).act(PowerAction.RESET)
        assert plug.orders == []


@pytest.mark.parametrize("lost", ["on=false", "on=true"])
@pytest.mark.parametrize("has_state", [True, False])
async def test_after_a_lost_reply_each_order_of_a_reset_was_sent_once(control, lost, has_state):
    with Shelly() as plug:
        plug.lost = lost
        more = {} if has_state else {"state": None, "is_on": None, "is_off": None}
        with nullcontext() if has_state else pytest.raises(PowerFailed, match="does not answer"):
            await control(plug.settings | more).act(PowerAction.RESET)
        assert plug.orders == ["power 0", "power 1"]


async def test_a_command_whose_off_fails_says_that_the_machine_may_be_off(control):
    commands = {"driver": "command", "on": ["/bin/true"], "off": ["/bin/false"]}
    with pytest.raises(PowerFailed, match="may have left the machine off"):
        await control(commands).act(PowerAction.RESET)


async def test_a_fence_agent_whose_off_fails_without_a_state_switches_on(control, tmp_path, monkeypatch):
    agent = tmp_path / "fence_strip"
    agent.write_text(f'#!/bin/sh\nread -r line; echo "$line" >>{tmp_path}/log; [ "$line" = action=on ]\n')
    agent.chmod(0o755)
    monkeypatch.setattr(programs, "SEARCHED", f"{tmp_path}:{programs.SEARCHED}")
    with pytest.raises(PowerFailed, match="off failed"):
        await control({"driver": "fence", "agent": agent.name, "address": "127.0.0.1"}).act(PowerAction.RESET)
    assert "action=on" in (tmp_path / "log").read_text().partition("action=off")[2]
    assert (tmp_path / "log").read_text().count("action=status") <= 2


async def test_a_plug_that_stays_busy_gets_no_password(control):
    with Shelly() as plug:
        plug.busy = ["id=0"] * 4
        with pytest.raises(PowerFailed, match="429"):
            await control(plug.settings).act(PowerAction.ON)
        assert "Basic" not in plug.logins


async def test_a_cancelled_reset_switches_the_plug_on_again(control, monkeypatch):
    async def cancel(*_):
        scope.cancel()
        await trio.lowlevel.checkpoint()

    monkeypatch.setattr(steps, "wait_for_state", cancel)
    with Shelly() as plug:
        with trio.CancelScope() as scope:
            await control(plug.settings).act(PowerAction.RESET)
        assert scope.cancelled_caught
        assert plug.orders == ["power 0", "power 1"]


async def test_a_program_that_never_stops_printing_is_ended(control):
    with pytest.raises(PowerFailed, match="printed more than the limit of 1 MiB"):
        await control({"driver": "command", "on": ["/usr/bin/yes"]}).act(PowerAction.ON)


async def test_an_unknown_state_does_not_confirm_off(control):
    with Shelly() as plug, pytest.raises(PowerFailed, match="its state is unknown"):
        await control(plug.settings | {"is_off": "another text"}).act(PowerAction.OFF)


async def test_a_reset_without_confirmation_does_not_leave_the_machine_off(control):
    with Shelly() as plug:
        with pytest.raises(PowerFailed, match="its state is on"):
            await control(plug.settings | {"is_on": "output"}).act(PowerAction.RESET)
        assert plug.orders == ["power 0", "power 1"]


@pytest.mark.parametrize(
    ("more", "action", "evidence"),
    [
        ({}, PowerAction.ON, "cannot confirm it"),
        ({"state": ["/bin/echo", "on"]}, PowerAction.ON, "reports that the power is on"),
        ({"state": ["/bin/echo", "on"]}, PowerAction.NETWORK_BOOT, "cannot confirm it"),
    ],
)
async def test_the_message_says_what_is_confirmed(control, more, action, evidence):
    machine = control({"driver": "command", "on": ["/bin/true"], "network_boot": ["/bin/true"], **more})
    assert (await machine.power.act(machine.host.id, action, "a test")).endswith(evidence)


def test_a_host_name_becomes_an_entity_id():
    driver = HttpCalls(on="http://{hostname}/switch.{hostname_underscores}")
    assert expand(driver, "pve-1", "").on == "http://pve-1/switch.pve_1"


async def test_http_calls(control: Control, redfish: Bmc) -> None:
    """The emulator is an HTTP API like others."""
    url = f"{redfish.settings['url']}/redfish/v1/Systems/27946b59-9e44-4fa7-8e91-f3527a1ef094"
    same = {name: redfish.settings[name] for name in ("username", "password")}
    machine = control(
        {
            "driver": "http",
            "on": f"{url}/Actions/ComputerSystem.Reset",
            "method": "POST",
            "body": '{"ResetType": "On"}',
            "state": url,
            "is_on": '"PowerState": "On"',
            **same,
        }
    )
    assert await machine.state() is PowerState.OFF
    await machine.act(PowerAction.ON)
    assert await machine.state() is PowerState.ON
    with pytest.raises(PowerFailed, match="has no setting for `off`"):
        await machine.act(PowerAction.OFF)


async def test_commands(control: Control) -> None:
    """Without a command for reset, the machine is switched off and on."""
    async with open_chassis() as chassis:
        await use_commands(control, chassis)


async def use_commands(control: Control, chassis: Chassis) -> None:
    tell = [sys.executable, "-I", str(chassis_control.__file__), str(chassis.socket)]
    state = f"{' '.join(tell)} get power | sed 's/power:1/on/; s/power:0/off/'"
    machine = control(
        {
            "driver": "command",
            "on": [*tell, "set", "power", "1"],
            "off": [*tell, "set", "power", "0"],
            "state": ["/bin/sh", "-c", state],
        }
    )
    await assert_obeys(machine, chassis.orders)
    assert chassis.orders == ["power 1", "power 0", "power 1", "power 0"]
    with pytest.raises(PowerFailed, match="/nonexistent is not installed"):
        await control({"driver": "command", "on": ["/nonexistent"]}).act(PowerAction.ON)
