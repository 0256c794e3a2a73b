"""A Redfish service with the quirks of real BMCs, which OpenStack's emulator does not have."""

import json
from collections.abc import Collection

from attrs import define

from support.bmc.http_device import Device, Handler

SYSTEMS = "/redfish/v1/Systems"
SYSTEM = f"{SYSTEMS}/1"
GPU_BOARD = f"{SYSTEMS}/HGX_Baseboard_0"
INFO = f"{SYSTEM}/ResetActionInfo"
PENDING = f"{SYSTEM}/SD"
MODE = "BootSourceOverrideMode"
TARGET = "BootSourceOverrideTarget"


@define(slots=False, eq=False, kw_only=True)
class QuirkyBmc(Device):
    state: str = "Off"
    kinds: Collection[str] = ("On", "ForceOff", "ForceRestart")
    action_info: bool = False
    """OpenBMC lists the kinds of reset in a separate document."""
    adds_slash: int | None = None
    """The status of the redirect: 308 on iLO 4, 301 on Lenovo's IMM."""
    moved_to: str | None = None
    in_firmware: bool = False
    """HPE locks the boot device during the power-on self-test."""
    fixed_mode: bool = False
    """HPE refuses a boot mode."""
    settings_object: bool = False
    """AMI takes changes there, and shows them in the system only after the next start."""
    ignores: Collection[str] = ()
    """PiKVM ignores PATCH, and POST too if it is not wired to the machine."""
    etag: str | None = None
    """It is sent as given, with a suffix if the client accepts compression. Only `"1"` matches."""
    gpu_board: bool = False
    forbids: dict | None = None
    """The reason of a 403 for each request."""

    def __attrs_post_init__(self):
        Device.__init__(self, Requests)
        self.settings = {"driver": "redfish", "url": self.url, "username": "provd"}
        self.boot = {"BootSourceOverrideEnabled": "Disabled", TARGET: None, MODE: "Legacy"}
        self.pending = {}
        self.requests = 0

    def read(self, path):
        reset = {"target": f"{SYSTEM}/Actions/ComputerSystem.Reset"}
        if self.action_info:
            reset["@Redfish.ActionInfo"] = INFO
        else:
            reset["ResetType@Redfish.AllowableValues"] = self.kinds
        system = {"Id": "1", "PowerState": self.state, "Boot": self.boot}
        if self.settings_object:
            system["@Redfish.Settings"] = {"SettingsObject": {"@odata.id": PENDING}}
        members = [GPU_BOARD, SYSTEM] if self.gpu_board else [SYSTEM]
        documents = {
            SYSTEMS: {"Members": [{"@odata.id": node} for node in members]},
            SYSTEM: system | {"Actions": {"#ComputerSystem.Reset": reset}},
            GPU_BOARD: {"Id": "HGX_Baseboard_0"},
            INFO: {"Parameters": [{"Name": "ResetType", "AllowableValues": self.kinds}]},
            PENDING: {"Boot": self.pending},
        }
        return json.dumps({"@odata.id": path, **documents[path]})

    def switch(self, kind):
        if kind not in self.kinds:
            return 400, error({"MessageId": "Base.1.0.ActionParameterNotSupported"})
        self.orders.append(kind)
        self.state = "Off" if kind == "ForceOff" else "On"
        return 204, ""

    def change(self, path, boot):
        if self.in_firmware and self.state == "On":
            return 400, error({"MessageId": "iLO.2.14.UnableToModifyDuringSystemPOST"})
        if (self.fixed_mode and MODE in boot) or (self.settings_object and path != PENDING):
            return 400, error({"MessageId": "Base.1.0.PropertyNotWritable"})
        (self.pending if path == PENDING else self.boot).update(boot)
        self.orders.append(f"{boot[TARGET]} {boot.get(MODE, '')}".strip())
        return 204, ""


def error(reason):
    return json.dumps({"error": {"message": "See the extended info.", "@Message.ExtendedInfo": [reason]}})


class Requests(Handler):
    def do_GET(self):  # noqa: N802
        self.server.requests += 1
        self.respond(*self.reply(self.rfile.read(int(self.headers.get("Content-Length", 0)))))

    do_POST = do_PATCH = do_GET  # noqa: N815

    def reply(self, body):
        bmc = self.server
        path = self.path.rstrip("/")
        if "Authorization" not in self.headers:
            return 401, ""
        if bmc.forbids:
            return 403, error(bmc.forbids)
        if bmc.moved_to:
            return 307, "", {"Location": bmc.moved_to}
        if bmc.adds_slash and path == self.path:
            return bmc.adds_slash, "", {"Location": f"{bmc.url}{path}/"}
        if self.command == "GET":
            version = "1-gzip" if "gzip" in self.headers["Accept-Encoding"] else "1"
            return 200, bmc.read(path), bmc.etag and {"ETag": bmc.etag.replace("1", version)}
        if self.command in bmc.ignores:
            return 204, ""
        if self.command == "POST":
            return bmc.switch(json.loads(body)["ResetType"])
        if bmc.etag and self.headers["If-Match"] != '"1"':
            return 412, ""
        return bmc.change(path, json.loads(body)["Boot"])
