"""`provd host edit`: what it sends to the API."""

import pytest

from provd.cli.client import Client
from provd.cli.errors import WrongUse
from provd.cli.hosts.edit import edit

ADDRESS = {"cidr": "192.0.2.21/24", "gateway": "192.0.2.1", "dns": "192.0.2.2"}


class RecordingClient(Client):
    def host(self, name):
        return {"id": 7, "options": {"address": ADDRESS}}

    def post(self, path, body=None, **query):
        self.sent = (path, body)
        return {"hostname": "nuc1", "notes": []}


@pytest.mark.parametrize(
    ("options", "body"),
    [
        ("--name a --type b", {"hostname": "a", "server_type": "b"}),
        ("--address 192.0.2.9/24", {"address": ADDRESS | {"cidr": "192.0.2.9/24"}}),
        ("--address DHCP --disk default", {"dhcp": True, "disks": []}),
        ("--dhcp", {"dhcp": True}),
        ("--disk S1 --disk S2", {"disks": ["S1", "S2"]}),
    ],
)
def test_sends_only_what_changes(options, body):
    client = RecordingClient()
    edit.main(["nuc1", *options.split()], obj=client, standalone_mode=False)
    assert client.sent == ("/api/hosts/7/edit", body)


def test_needs_something_to_change():
    with pytest.raises(WrongUse):
        edit.main(["nuc1"], obj=RecordingClient(), standalone_mode=False)
