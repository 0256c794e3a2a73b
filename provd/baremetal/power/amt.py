"""Intel AMT through WS-Management (DSP0226): SOAP with Digest authentication.

AMT has the power service of DMTF's CIM schema (DSP1027), and chooses a boot device for the next start only
(DSP1012). The order of calls for a PXE boot is that of Intel's own consoles.
"""

from uuid import uuid4
from xml.etree import ElementTree
from xml.etree.ElementTree import Element, SubElement

from attrs import frozen

from provd.baremetal.power.pinned_client import open_pinned, request_with_digest
from provd.domain.baremetal.power import Amt, PowerFailed, PowerState
from provd.domain.text.secrets import Secret
from provd.store.database import Store
from provd.system.http.http_client import DigestAuth

SOAP = "{http://www.w3.org/2003/05/soap-envelope}"
ADDRESSING = "{http://schemas.xmlsoap.org/ws/2004/08/addressing}"
WSMAN = "{http://schemas.dmtf.org/wbem/wsman/1/wsman.xsd}"
CIM = "http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/"
GET = "http://schemas.xmlsoap.org/ws/2004/09/transfer/Get"
ANONYMOUS = "http://schemas.xmlsoap.org/ws/2004/08/addressing/role/anonymous"

POWER_SERVICE = "CIM_PowerManagementService"
BOOT_SERVICE = "CIM_BootService"
BOOT_CONFIG = "CIM_BootConfigSetting"
SELECTORS = {
    POWER_SERVICE: {"Name": "Intel(r) AMT Power Management Service"},
    BOOT_SERVICE: {"Name": "Intel(r) AMT Boot Service"},
    BOOT_CONFIG: {"InstanceID": "Intel(r) AMT: Boot Configuration 0"},
    "CIM_BootSourceSetting": {"InstanceID": "Intel(r) AMT: Force PXE Boot"},
    "CIM_ComputerSystem": {"CreationClassName": "CIM_ComputerSystem", "Name": "ManagedSystem"},
}
"""The selectors of the instances.

AMT has one instance of each class that matters here, or one with this name.
"""

ON = "2"
OFF = "8"
RESET = "10"
STATES = {ON: PowerState.ON, "6": PowerState.OFF, "7": PowerState.OFF, OFF: PowerState.OFF}
"""The power states by CIM number. 7 is hibernation. A sleeping machine is neither on nor off."""
IS_NEXT = "1"


@frozen(kw_only=True)
class AmtDriver:
    settings: Amt
    password: Secret
    store: Store

    async def state(self) -> PowerState:
        document = await self._post(GET, "CIM_AssociatedPowerManagementService", None)
        return STATES.get(_text(document, "PowerState"), PowerState.UNKNOWN)

    async def on(self) -> None:
        await self._change_power(ON)

    async def off(self) -> None:
        await self._change_power(OFF)

    async def reset(self) -> None:
        await self._change_power(RESET)

    async def boot_from_network_once(self) -> None:
        """Select PXE boot for the machine's next start only, without starting it."""
        await self._invoke(BOOT_CONFIG, "ChangeBootOrder", {})  # forget what others chose
        await self._invoke(
            BOOT_SERVICE, "SetBootConfigRole", {"BootConfigSetting": BOOT_CONFIG, "Role": IS_NEXT}
        )
        await self._invoke(BOOT_CONFIG, "ChangeBootOrder", {"Source": "CIM_BootSourceSetting"})

    async def _change_power(self, state: str) -> None:
        """Ask AMT to change to the power state with this CIM number: on, off or reset."""
        given = {"PowerState": state, "ManagedElement": "CIM_ComputerSystem"}
        await self._invoke(POWER_SERVICE, "RequestPowerStateChange", given)

    async def _invoke(self, kind: str, method: str, arguments: dict[str, str]) -> None:
        """Call a method of the CIM class `kind`. Raises `PowerFailed` unless it returns 0.

        Arguments that are classes become references to their instance.
        """
        space = f"{{{CIM}{kind}}}"
        given = Element(f"{space}{method}_INPUT")
        for name, value in arguments.items():
            argument = SubElement(given, f"{space}{name}")
            if value in SELECTORS:
                SubElement(argument, f"{ADDRESSING}Address").text = ANONYMOUS
                _select(SubElement(argument, f"{ADDRESSING}ReferenceParameters"), value)
            else:
                argument.text = value
        code = _text(await self._post(f"{CIM}{kind}/{method}", kind, given), "ReturnValue")
        if code != "0":
            raise PowerFailed(f"{self.settings.name} refused {method} with code {code or 'unknown'}")

    async def _post(self, action: str, kind: str, body: Element | None) -> Element:
        """Send a WS-Management request for the CIM class `kind`, and return the parsed XML response.

        Raises `PowerFailed` for a refused login, an error status, or a response that is not XML.
        """
        amt = self.settings
        url = f"{self.settings.url}/wsman"
        async with open_pinned(self.store, url) as client:
            response = await request_with_digest(
                client,
                "POST",
                url,
                DigestAuth(amt.username, self.password.reveal()),
                content=_envelope(url, action, kind, body),
                headers={"Content-Type": "application/soap+xml;charset=UTF-8"},
            )
        if response.status_code == 401:
            raise PowerFailed(f"{amt.name} refuses the login as {amt.username}")
        try:
            document = ElementTree.fromstring(response.content)  # noqa: S314  # expat limits entities
        except ElementTree.ParseError as exc:
            raise PowerFailed(f"{amt.name} answered {response.status_code} without XML") from exc
        if not response.is_success:
            raise PowerFailed(f"{amt.name} answered {response.status_code}: {_text(document, 'Text')}")
        return document


def _envelope(url: str, action: str, kind: str, body: Element | None) -> bytes:
    """Build the SOAP envelope of a WS-Management request for the CIM class `kind`."""
    envelope = Element(f"{SOAP}Envelope")
    header = SubElement(envelope, f"{SOAP}Header")
    SubElement(header, f"{ADDRESSING}Action").text = action
    SubElement(header, f"{ADDRESSING}To").text = url
    SubElement(header, f"{ADDRESSING}MessageID").text = f"uuid:{uuid4()}"
    SubElement(SubElement(header, f"{ADDRESSING}ReplyTo"), f"{ADDRESSING}Address").text = ANONYMOUS
    _select(header, kind)
    content = SubElement(envelope, f"{SOAP}Body")
    if body is not None:
        content.append(body)
    document: bytes = ElementTree.tostring(envelope, encoding="utf-8", xml_declaration=True)
    return document


def _select(parent: Element, kind: str) -> None:
    """Add XML elements to `parent` that address the CIM class `kind`, and its instance if one is known."""
    SubElement(parent, f"{WSMAN}ResourceURI").text = CIM + kind
    if kind in SELECTORS:
        selectors = SubElement(parent, f"{WSMAN}SelectorSet")
        for name, value in SELECTORS[kind].items():
            SubElement(selectors, f"{WSMAN}Selector", {"Name": name}).text = value


def _text(document: Element, name: str) -> str:
    """Return the text of the first XML element called `name`, in any namespace. Empty if there is none."""
    return document.findtext(f".//{{*}}{name}", "")
