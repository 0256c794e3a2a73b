"""IPMI 2.0 through ipmitool."""

from contextlib import suppress

from attrs import frozen

from provd.baremetal.power import programs
from provd.domain.baremetal.power import Ipmi, PowerFailed, PowerState
from provd.domain.text.secrets import Secret

STATES = {"Chassis Power is on": PowerState.ON, "Chassis Power is off": PowerState.OFF}

KEEP_BOOT_DEVICE = ("raw", "0x00", "0x08", "0x03", "0x08")
"""Set System Boot Options, parameter 3: do not forget the boot device after 60 s."""


@frozen(kw_only=True)
class IpmiDriver:
    settings: Ipmi
    password: Secret

    async def state(self) -> PowerState:
        printed = await self._run("chassis", "power", "status", expect="Chassis Power is")
        return STATES.get(printed, PowerState.UNKNOWN)

    async def on(self) -> None:
        await self._switch("on")

    async def off(self) -> None:
        await self._switch("off")

    async def reset(self) -> None:
        await self._switch("reset")

    async def boot_from_network_once(self) -> None:
        """Select PXE boot for the machine's next start, in UEFI mode unless the settings say BIOS."""
        with suppress(PowerFailed):  # Not every BMC has this parameter.
            await self._run(*KEEP_BOOT_DEVICE)
        options = [] if self.settings.bios else ["options=efiboot"]
        await self._run("chassis", "bootdev", "pxe", *options, expect="Set Boot Device to pxe")

    async def _switch(self, action: str) -> None:
        """Run `ipmitool chassis power` with the action `on`, `off` or `reset`."""
        await self._run("chassis", "power", action, expect="Chassis Power Control:")

    async def _run(self, *command: str, expect: str = "") -> str:
        """Run an ipmitool command against the BMC, and return its output. Raises `PowerFailed`.

        ipmitool ends with status 0 after some refusals, so its output must contain `expect`.
        """
        bmc = self.settings
        login = ["-I", "lanplus", "-H", bmc.address, "-p", str(bmc.port), "-U", bmc.username, "-E"]
        if bmc.cipher_suite is not None:
            login += ["-C", str(bmc.cipher_suite)]
        # The role Operator is enough for all of this.
        done = await programs.run(
            ["ipmitool", *login, "-L", "OPERATOR", *command],
            environ={"IPMITOOL_PASSWORD": self.password.reveal()},
        )
        if done.returncode or expect.encode() not in done.stdout:
            raise programs.failure(f"{bmc.name}: ipmitool {' '.join(command)}", done, self.password)
        return done.stdout.decode(errors="replace").strip()
