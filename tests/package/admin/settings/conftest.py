from contextlib import asynccontextmanager
from ipaddress import IPv4Interface

import pytest

from provd.admin.settings import layers
from provd.baremetal.pxe import interfaces
from provd.wiring import open_parts

LAN = interfaces.LocalInterface(
    name="eth7", index=2, up=True, mac="02:00:00:00:00:01", addresses=[IPv4Interface("192.0.2.5/24")]
)


@pytest.fixture
def started(monkeypatch, tmp_path):
    """Opens all parts on a machine with one LAN. The default files are in `tmp_path`."""
    monkeypatch.setattr(interfaces, "interfaces", lambda: [LAN])
    monkeypatch.setattr(layers, "DEFAULT_CONFIG", tmp_path / "provisioning.yaml")

    @asynccontextmanager
    async def start(state="state"):
        environ = {"STATE_DIRECTORY": str(tmp_path / state)}
        async with open_parts(layers.load_settings(None, environ), environ) as parts:
            yield parts

    return start
