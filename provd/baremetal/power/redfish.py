"""Redfish, the HTTP API of BMCs (DMTF DSP0266, schema ComputerSystem)."""

from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import asynccontextmanager, suppress
from typing import Any

import trio
from attrs import define, evolve, field, frozen

from provd.baremetal.power import confirmation
from provd.baremetal.power.pinned_client import open_pinned
from provd.baremetal.power.redfish_schema import (
    ActionInfo,
    BootSettings,
    Collection,
    ErrorBody,
    RedfishSystem,
    ResetAction,
)
from provd.baremetal.power.steps import power_cycle
from provd.domain.baremetal.power import BootDeviceLocked, PowerFailed, PowerState, Redfish
from provd.domain.errors import BadDocument
from provd.domain.text.input_parser import InputErrors, new_parser, parse
from provd.domain.text.secrets import Secret, without
from provd.domain.text.untrusted_json import one_line, parse_json
from provd.store.database import Store
from provd.system.http.http_client import URL, AsyncClient, Response

PARSER = new_parser(strict=False)
STATES = {"On": PowerState.ON, "Off": PowerState.OFF}

RESET = ("ForceRestart", "PowerCycle")
"""The reset types in the order of preference: not every BMC has all of them."""
PRECONDITION = (412, 428)
REDIRECTS = (301, 302, 307, 308)
MAX_REDIRECTS = 5
READ_BACK_TIMES = 4
"""How often a change is read back. Some BMCs apply it after they have answered."""


@frozen(kw_only=True)
class RedfishDriver:
    settings: Redfish
    password: Secret
    store: Store

    async def state(self) -> PowerState:
        async with self._connect() as bmc:
            return STATES.get((await bmc.system()).power_state or "", PowerState.UNKNOWN)

    async def on(self) -> None:
        async with self._connect() as bmc:
            await bmc.switch(await bmc.reset_action(), "On", "ForceOn")

    async def off(self) -> None:
        async with self._connect() as bmc:
            await bmc.switch(await bmc.reset_action(), "ForceOff")

    async def reset(self) -> None:
        """Reset the machine with the BMC's forced restart or power cycle, or else switch it off and on.

        A graceful restart is the last choice, because a machine that hangs ignores it.
        """
        async with self._connect() as bmc:
            action = await bmc.reset_action()
            if "ForceOff" not in action.allowed or any(kind in action.allowed for kind in RESET):
                await bmc.switch(action, *RESET, "GracefulRestart")
                return
        await power_cycle(self, self.settings)

    async def boot_from_network_once(self) -> None:
        """Select PXE boot for the next start, trying each form of the request until the BMC shows it as set.

        Raises `BootDeviceLocked` at once, and otherwise the first `PowerFailed` if no form works.
        """
        async with self._connect() as bmc:
            system = await bmc.system()
            failures = []
            for path, boot in boot_overrides(system, bios=self.settings.bios):
                try:
                    bmc.check(await bmc.patch(path, {"Boot": boot}))
                    await bmc.confirm_network_boot(system)
                except BootDeviceLocked:
                    raise
                except PowerFailed as exc:
                    failures.append(exc)
                else:
                    return
            raise failures[0]

    @asynccontextmanager
    async def _connect(self) -> AsyncIterator[Bmc]:
        """Yield a client for the BMC's Redfish API, with its pinned certificate."""
        async with open_pinned(self.store, self.settings.url) as client:
            client.headers["Accept-Encoding"] = "identity"  # Compression changes the ETag of some BMCs.
            yield Bmc(self.settings, self.password, client)


def boot_overrides(system: RedfishSystem, *, bios: bool = False) -> Iterator[tuple[str, Mapping[str, str]]]:
    """Yield (path, boot settings) for each way to request a one-time PXE boot, the most common first.

    Supermicro falls back to BIOS mode unless the request has a mode. HPE rejects such a request. The mode
    that a BMC reports is not the machine's: Gigabyte and Intel say "Legacy" while no override is set.
    """
    once = {"BootSourceOverrideEnabled": "Once", "BootSourceOverrideTarget": "Pxe"}
    for path in system.boot_paths:
        if system.boot.mode:
            yield path, once | {"BootSourceOverrideMode": "Legacy" if bios else "UEFI"}
        yield path, once


@define
class Bmc:
    """One connection to the Redfish API of a BMC."""

    settings: Redfish
    password: Secret = field(repr=False)
    client: AsyncClient

    async def system(self) -> RedfishSystem:
        """Return the BMC's only system with a reset action, or the one that the settings name.

        Raises `PowerFailed` unless exactly one matches.
        """
        systems = [
            await self._get(link.path, RedfishSystem)
            for link in (await self._get("/redfish/v1/Systems", Collection)).members
        ]
        systems = [
            system for system in systems if system.actions.reset
        ]  # GPU boards are listed as systems without it.
        if not systems:
            raise PowerFailed(f"{self.settings.url} has no system that it can switch on or off")
        wanted = self.settings.system
        if wanted is not None:
            systems = [system for system in systems if wanted in (system.id, system.name, system.uuid)]
        if len(systems) != 1:
            raise PowerFailed(
                f"{self.settings.url} has {len(systems)} systems{f' called {wanted}' if wanted else ''}: set"
                " `system` to the id, name or UUID of one"
            )
        return systems[0]

    async def reset_action(self) -> ResetAction:
        """Return the system's reset action, with the reset types that it allows if the BMC lists them.

        OpenBMC and AMI list them in a separate document, which provd can do without.
        """
        action = (await self.system()).actions.reset
        assert action is not None
        if not action.allowed and action.info:
            with suppress(PowerFailed):
                for parameter in (await self._get(action.info, ActionInfo)).parameters:
                    if parameter.name == "ResetType":
                        return evolve(action, allowed=parameter.allowed)
        return action

    async def switch(self, action: ResetAction, *kinds: str) -> None:
        """Request the first reset type in `kinds` that the BMC lists, or else the first in `kinds`."""
        kind = next((kind for kind in kinds if kind in action.allowed), kinds[0])
        self.check(await self.request("POST", action.target, json={"ResetType": kind}))

    async def confirm_network_boot(self, system: RedfishSystem) -> None:
        """Read the boot override back until it shows PXE boot. Raises `PowerFailed` after a few attempts.

        PiKVM accepts every change and ignores it.
        """
        for attempt in range(READ_BACK_TIMES):
            await trio.sleep(confirmation.POLL_SECONDS if attempt else 0)
            for path in system.boot_paths:
                with suppress(PowerFailed):  # A settings object may exist only while changes are pending.
                    if (await self._get(path, BootSettings)).boot.is_network:
                        return
        raise PowerFailed(
            f"{self.settings.url} accepted the PXE boot, but does not show it as set. Put the network"
            " first in the machine's boot order"
        )

    async def patch(self, path: str, body: Mapping[str, Any]) -> Response:
        """Send a PATCH request, and repeat it with `If-Match` if the BMC demands a precondition.

        Some BMCs require `If-Match`, others reject it. Some refuse the weak ETag that they have sent.
        """
        response = await self.request("PATCH", path, json=body)
        if response.status_code in PRECONDITION:
            etag = (await self.request("GET", path)).headers.get("ETag", "*")
            response = await self.request("PATCH", path, json=body, headers={"If-Match": etag})
            if response.status_code in PRECONDITION and etag.startswith("W/"):
                strong = etag.removeprefix("W/")
                response = await self.request("PATCH", path, json=body, headers={"If-Match": strong})
        return response

    async def request(self, method: str, path: str, **more: Any) -> Response:
        """Send an authenticated request to the BMC, and return the response whatever its status.

        Follows redirects on the same server with the same method and body: iLO 4 adds a slash to each path.
        """
        url = URL(self.settings.url)
        auth = (self.settings.username, self.password.reveal())
        for _ in range(MAX_REDIRECTS + 1):
            url = self._resolve(url, path)
            response = await self.client.request(method, url, auth=auth, **more)
            if response.status_code not in REDIRECTS or "Location" not in response.headers:
                return response
            path = response.headers["Location"]
        raise PowerFailed(f"{self.settings.url} redirects too often, last to {one_line(path)}")

    def _resolve(self, base: URL, path: str) -> URL:
        """Resolve `path` against `base`. Raises `PowerFailed` if the result has another scheme, host or port.

        The password must not go to another host or port, or lose its encryption.
        """
        with suppress(ValueError):
            url = base.join(path)
            if (url.scheme, url.netloc) == (base.scheme, base.netloc):
                return url
        raise PowerFailed(
            f"{self.settings.url} refers to another server: {one_line(path)}. If that is the BMC, set `url`"
            " to its address"
        )

    def check(self, response: Response) -> None:
        """Raise `PowerFailed` with the BMC's reason unless the response is a success."""
        if not response.is_success:
            raise self.refused(response)

    def refused(self, response: Response) -> PowerFailed:
        """Return the error for a failed response, with the BMC's reason and without the password.

        It is `BootDeviceLocked` if the BMC refuses changes during the machine's power-on self-test.
        """
        if response.status_code == 401:
            return PowerFailed(f"{self.settings.url} refuses the login as {self.settings.username}")
        if "UnableToModifyDuringSystemPOST" in response.text:
            return BootDeviceLocked(
                f"{self.settings.url} refuses changes while the machine is in its firmware"
                " (UnableToModifyDuringSystemPOST). Switch it off first"
            )
        try:
            reason = parse(ErrorBody, parse_json(response.content), PARSER).error.text
        except BadDocument, InputErrors:
            reason = response.text
        reason = one_line(without(self.password, reason), 300) or response.reason_phrase
        return PowerFailed(f"{self.settings.url} answered {response.status_code}: {reason}")

    async def _get[T](self, path: str, kind: type[T]) -> T:
        """Fetch a Redfish document and parse it into `kind`. Raises `PowerFailed`."""
        response = await self.request("GET", path)
        self.check(response)
        try:
            return parse(kind, parse_json(response.content), PARSER)
        except (BadDocument, InputErrors) as exc:
            raise PowerFailed(f"{self.settings.url}{path} sent an unexpected response: {exc}") from exc
