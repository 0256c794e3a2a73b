"""The Redfish driver and the quirks of real BMCs."""

import re

import pytest

from provd.domain.baremetal.power import PowerAction, PowerFailed
from support.bmc.quirky_redfish import QuirkyBmc

pytestmark = pytest.mark.usefixtures("no_waiting")


@pytest.mark.parametrize(
    "quirks",
    [
        {"adds_slash": 308},
        {"adds_slash": 301},
        {"etag": '"1"'},
        {"etag": 'W/"1"'},
        {"gpu_board": True},
        {"settings_object": True},
    ],
    ids=str,
)
async def test_all_actions_work(control, quirks):
    with QuirkyBmc(**quirks) as bmc:
        machine = control(bmc.settings)
        await machine.act(PowerAction.NETWORK_BOOT, PowerAction.ON, PowerAction.RESET, PowerAction.OFF)
    assert bmc.orders == ["Pxe UEFI", "On", "ForceRestart", "ForceOff"]


@pytest.mark.parametrize(
    "target",
    [
        "http://127.0.0.1:{other}/",
        "//127.0.0.1:{other}/",
        "http://localhost:{own}/",
        "https://127.0.0.1:{own}/",
    ],
)
async def test_a_redirect_to_another_server_is_shown_but_not_followed(control, target):
    with QuirkyBmc() as bmc, QuirkyBmc() as other:
        bmc.moved_to = target.format(own=bmc.server_port, other=other.server_port)
        with pytest.raises(PowerFailed, match=re.escape(f"another server: {bmc.moved_to}")):
            await control(bmc.settings).state()
    assert bmc.requests == 1
    assert other.requests == 0


@pytest.mark.parametrize(("fixed_mode", "order"), [(False, "Pxe Legacy"), (True, "Pxe")])
async def test_a_machine_without_uefi(control, fixed_mode, order):
    with QuirkyBmc(fixed_mode=fixed_mode) as bmc:
        await control(bmc.settings | {"bios": True}).act(PowerAction.NETWORK_BOOT)
    assert bmc.orders == [order]


@pytest.mark.parametrize("action_info", [False, True])
@pytest.mark.parametrize(
    ("kinds", "orders"),
    [
        (["On", "ForceOff", "PowerCycle"], ["PowerCycle"]),
        (["On", "ForceOff", "GracefulRestart"], ["ForceOff", "On"]),
        (["On", "GracefulRestart"], ["GracefulRestart"]),
    ],
)
async def test_a_reset_uses_what_the_bmc_has(control, action_info, kinds, orders):
    with QuirkyBmc(state="On", kinds=kinds, action_info=action_info) as bmc:
        await control(bmc.settings).act(PowerAction.RESET)
    assert bmc.orders == orders


@pytest.mark.parametrize(
    ("quirks", "action", "reason"),
    [
        ({"ignores": {"PATCH"}}, PowerAction.NETWORK_BOOT, "does not show it as set"),
        ({"ignores": {"POST"}}, PowerAction.ON, "its state is off"),
        ({"ignores": {"POST"}, "state": "On"}, PowerAction.OFF, "its state is on"),
        ({"in_firmware": True, "state": "On"}, PowerAction.NETWORK_BOOT, "Switch it off first"),
        ({"forbids": {"Message": "A licence is needed"}}, PowerAction.ON, "403: A licence is needed"),
        ({"forbids": {"MessageID": "InsufficientPrivilege"}}, PowerAction.ON, "403: InsufficientPrivilege"),
        ({"moved_to": "/loop"}, PowerAction.ON, "redirects too often"),
    ],
)
async def test_a_failure_has_its_reason(control, quirks, action, reason):
    with QuirkyBmc(**quirks) as bmc, pytest.raises(PowerFailed, match=reason):
        await control(bmc.settings).act(action)
    assert bmc.orders == []
