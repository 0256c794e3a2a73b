"""Hosts that get another Proxmox product than Proxmox VE."""

import json
import tomllib
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from attrs import evolve

from package.baremetal.images.iso_maker import make_iso
from provd.domain.errors import Conflict, MachineRefused
from provd.domain.hosts import HostOptions, Mac
from provd.domain.operations import Kind
from provd.domain.provisioning.products import Product
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.wiring import open_parts
from support.example_config import example_config

MAC = Mac("02:00:00:00:00:01")
SERVER_TYPES = """
server_types:
  nuc: {display_name: NUC, boot_disk: /dev/nvme0n1, hostname_prefix: nuc, profile: {packages: [vim]}}
  backup: {display_name: Backup, boot_disk: /dev/nvme0n1, hostname_prefix: pbs, product: pbs}
"""


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    config = evolve(config, proxmox=evolve(config.proxmox, installer_url=""))
    async with open_parts(config, {}) as parts:
        yield parts


def request(product: str, release: str) -> bytes:
    """What the installer of `product` sends to get its answer file."""
    return json.dumps(
        {
            "product": {"product": product, "fullname": "", "enable_btrfs": False},
            "iso": {"release": release, "isorelease": "1"},
            "dmi": {"system": {"serial": "G6"}, "baseboard": {}, "chassis": {}},
            "network_interfaces": [{"link": "enp1s0", "mac": str(MAC)}],
        }
    ).encode()


@pytest.mark.parametrize(
    ("server_type", "options"),
    [("nuc", HostOptions(product=Product.PBS)), ("backup", HostOptions())],
    ids=["host", "server type"],
)
async def test_installs_a_backup_server(
    parts: Parts, tmp_path: Path, server_type: str, options: HostOptions
) -> None:
    """From the default image of this product. It does not join the cluster and has no profile."""
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=MAC, server_type=server_type, options=options), "a test"
    )
    library = parts.baremetal.image_jobs.library
    await library.import_iso(make_iso(tmp_path / "pve.iso"), by="a test")
    with pytest.raises(Conflict, match="import an ISO of Proxmox Backup Server"):
        await parts.operations.start(host.id, Kind.REBUILD, "a test")
    image = await library.import_iso(
        make_iso(tmp_path / "pbs.iso", product="pbs", release="4.2"), by="a test"
    )
    assert image.is_default
    default = library.default()
    assert default is not None
    assert default.product == "pve"

    await parts.operations.start(host.id, Kind.REBUILD, "a test")
    await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)
    with pytest.raises(MachineRefused, match="'pve' instead of pbs"):
        await parts.provisioning.callbacks.installer_requests.answer(request("pve", "9.2"), "192.0.2.9")
    answer = tomllib.loads(
        (
            await parts.provisioning.callbacks.installer_requests.answer(request("pbs", "4.2"), "192.0.2.9")
        ).decode()
    )
    assert "auth-token" not in answer["post-installation-webhook"]
    assert answer["disk-setup"]["disk-list"] == ["/dev/nvme0n1"]

    assert not parts.proxmox.access.joins(host)
