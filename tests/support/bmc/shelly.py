"""A Shelly plug of generation 2 with a password, which accepts only Digest authentication."""

import json

from support.bmc.http_device import Device, Handler

SET = "/rpc/Switch.Set?id=0&on="


class Shelly(Device):
    algorithm = "SHA-256"
    on = False
    lost = "nothing"
    """The end of the path of an order that it carries out without a reply."""

    def __init__(self):
        super().__init__(Requests)
        self.logins = []
        """The kind of each request's login."""
        self.busy = []
        """The ends of the paths for which it answers 429, each once."""
        self.settings = {
            "driver": "http",
            "on": f"{self.url}{SET}true",
            "off": f"{self.url}{SET}false",
            "state": f"{self.url}/rpc/Switch.GetStatus?id=0",
            "is_on": '"output": true',
            "is_off": '"output": false',
            "username": "admin",
            "password": self.password,
        }


class Requests(Handler):
    def do_GET(self):  # noqa: N802
        plug = self.server
        plug.logins.append(self.headers.get("Authorization", "none").split()[0])
        if plug.busy and self.path.endswith(plug.busy[0]):
            del plug.busy[0]
            self.respond(429)
            return
        if not self.require_digest("shellyplusplugs", plug.algorithm):
            return
        if self.path.startswith(SET):
            was_on = plug.on
            plug.on = self.path.endswith("true")
            plug.orders.append(f"power {plug.on:d}")
            if self.path.endswith(plug.lost):
                self.close_connection = True
                return
            self.respond(200, json.dumps({"was_on": was_on}))
        else:
            self.respond(200, json.dumps({"id": 0, "output": plug.on}))
