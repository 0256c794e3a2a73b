"""`provd host`: what it sends to the API."""

from typing import Any

import pytest

from provd.cli.client import Client
from provd.cli.hosts.hosts import add


class RecordingClient(Client):
    def post(self, path: str, body: object = None, **query: object) -> Any:
        self.sent = body
        return {"hostname": "nuc1"}


@pytest.mark.parametrize("product", ["pve", "pbs", "pmg", "pdm"])
def test_adds_a_host_with_a_product(product: str) -> None:
    """Products have the names of the documentation."""
    client = RecordingClient()
    add.main(["52:54:00:12:34:56", "--type", "nuc", "--product", product], obj=client, standalone_mode=False)
    assert client.sent == {
        "mac": "52:54:00:12:34:56",
        "server_type": "nuc",
        "options": {"product": product},
    }
