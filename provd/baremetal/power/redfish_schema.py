"""The parts of Redfish's documents that provd reads (DMTF DSP0268)."""

from typing import Annotated

from attrs import Factory, frozen
from cattrs import override


@frozen(kw_only=True)
class RedfishMessage:
    """One message of an error response. HPE sends only its ID, and iLO 4 spells that key differently."""

    message: Annotated[str, override(rename="Message")] = ""
    id: Annotated[str, override(rename="MessageId")] = ""
    ilo4_id: Annotated[str, override(rename="MessageID")] = ""


@frozen(kw_only=True)
class Error:
    """The error in a response (DSP0266, "Error responses"). BMCs put the real reason in either field."""

    message: str = ""
    info: Annotated[tuple[RedfishMessage, ...], override(rename="@Message.ExtendedInfo")] = ()

    @property
    def text(self) -> str:
        """The reason for the error: the extended messages or their IDs, or else the general message."""
        return (
            " ".join(reason.message or reason.id or reason.ilo4_id for reason in self.info).strip()
            or self.message
        )


@frozen(kw_only=True)
class ErrorBody:
    error: Error


@frozen(kw_only=True)
class RedfishLink:
    path: Annotated[str, override(rename="@odata.id")]


@frozen(kw_only=True)
class Collection:
    members: Annotated[tuple[RedfishLink, ...], override(rename="Members")]


@frozen(kw_only=True)
class ResetAction:
    target: str
    allowed: Annotated[tuple[str, ...], override(rename="ResetType@Redfish.AllowableValues")] = ()
    info: Annotated[str | None, override(rename="@Redfish.ActionInfo")] = None


@frozen(kw_only=True)
class Parameter:
    name: Annotated[str, override(rename="Name")]
    allowed: Annotated[tuple[str, ...], override(rename="AllowableValues")] = ()


@frozen(kw_only=True)
class ActionInfo:
    parameters: Annotated[tuple[Parameter, ...], override(rename="Parameters")] = ()


@frozen(kw_only=True)
class Actions:
    reset: Annotated[ResetAction | None, override(rename="#ComputerSystem.Reset")] = None


@frozen(kw_only=True)
class RedfishBoot:
    mode: Annotated[str | None, override(rename="BootSourceOverrideMode")] = None
    target: Annotated[str | None, override(rename="BootSourceOverrideTarget")] = None
    enabled: Annotated[str | None, override(rename="BootSourceOverrideEnabled")] = None

    @property
    def is_network(self) -> bool:
        """Whether a boot override for PXE is enabled, once or continuously.

        Some BMCs report every override as continuous.
        """
        return self.target == "Pxe" and self.enabled != "Disabled"


@frozen(kw_only=True)
class BootSettings:
    """A system or its settings object."""

    boot: Annotated[RedfishBoot, override(rename="Boot")] = Factory(RedfishBoot)


@frozen(kw_only=True)
class RedfishSettings:
    place: Annotated[RedfishLink | None, override(rename="SettingsObject")] = None


@frozen(kw_only=True)
class RedfishSystem(BootSettings):
    """The machine that a BMC controls."""

    path: Annotated[str, override(rename="@odata.id")]
    id: Annotated[str, override(rename="Id")] = ""
    name: Annotated[str, override(rename="Name")] = ""
    uuid: Annotated[str | None, override(rename="UUID")] = None
    power_state: Annotated[str | None, override(rename="PowerState")] = None
    settings: Annotated[RedfishSettings, override(rename="@Redfish.Settings")] = Factory(RedfishSettings)
    actions: Annotated[Actions, override(rename="Actions")] = Factory(Actions)

    @property
    def boot_paths(self) -> list[str]:
        """The paths at which to set a boot override: the system, then its settings object if it has one.

        Dell's iDRAC 10 and some BMCs by AMI accept changes only in the settings object.
        """
        return [self.path, self.settings.place.path] if self.settings.place else [self.path]
