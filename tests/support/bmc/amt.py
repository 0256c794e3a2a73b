"""The part of Intel AMT that switches a machine: WS-Management with Digest authentication.

Nobody offers an emulator. Requests and responses have the form of DSP0226, and of those that Intel's library
go-wsman-messages has recorded.
"""

from xml.etree import ElementTree

from support.bmc.http_device import Device, Handler

CIM = "http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/"
REALM = "Digest:A4070000000000000000000000000000"
ARGUMENTS = {
    "RequestPowerStateChange": "PowerState",
    "ChangeBootOrder": "Source",
    "SetBootConfigRole": "Role",
}
FIRST_LINES = """<?xml version="1.0" encoding="UTF-8"?>
<a:Envelope xmlns:a="http://www.w3.org/2003/05/soap-envelope" xmlns:g="{space}"><a:Header/><a:Body>"""


class Amt(Device):
    """One machine with the user `admin`."""

    def __init__(self, tls=None) -> None:
        super().__init__(Requests, tls)
        self.state = "8"

    def obey(self, method: str, arguments: ElementTree.Element) -> None:
        argument = arguments.find(f"./{{*}}{ARGUMENTS[method]}")
        value = [*argument.itertext()][-1] if argument is not None else ""
        self.orders.append(f"{method}: {value}")
        if method == "RequestPowerStateChange":
            self.state = {"10": "2"}.get(value, value)


class Requests(Handler):
    server: Amt

    def do_POST(self) -> None:  # noqa: N802
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if not self.require_digest(REALM):
            return
        envelope = ElementTree.fromstring(body)
        action = envelope.findtext("./{*}Header/{*}Action", "")
        resource = envelope.findtext("./{*}Header/{*}ResourceURI", "")
        content = envelope.find("./{*}Body")
        assert content is not None
        name = resource.removeprefix(CIM)
        if action == "http://schemas.xmlsoap.org/ws/2004/09/transfer/Get":
            assert name == "CIM_AssociatedPowerManagementService"
            inner = f"<g:{name}><g:PowerState>{self.server.state}</g:PowerState></g:{name}>"
        else:
            method = action.removeprefix(f"{resource}/")
            assert content[0].tag == f"{{{resource}}}{method}_INPUT"
            self.server.obey(method, content[0])
            inner = f"<g:{method}_OUTPUT><g:ReturnValue>0</g:ReturnValue></g:{method}_OUTPUT>"
        self.respond(200, f"{FIRST_LINES.format(space=resource)}{inner}</a:Body></a:Envelope>", {})
