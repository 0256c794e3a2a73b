"""How long the last check of a new node waits for its storages, and which it names."""

import json
from types import SimpleNamespace

import pytest
import trio
from attrs import define

from package.operations.step_lab import context_on
from provd.domain.cluster.cluster import Storage
from provd.provisioning.rebuild.steps import readiness
from provd.system.ssh.ssh_client import Completed


@define
class Node:
    """Answers for API paths. Its storage becomes active after `seconds`, and it cannot describe its disks."""

    seconds: float
    storage: dict
    elsewhere: str
    waited: float = 0

    async def sleep(self, seconds):
        self.waited += seconds

    async def run(self, command, stdin=b""):
        answers = {
            "/cluster/options": {},
            "/nodes/pve1/storage": [{"active": int(self.waited >= self.seconds), **self.storage}],
            "/cluster/resources": [
                {"type": "storage", "storage": "nas", "node": "pve2", "status": self.elsewhere}
            ],
        }
        return Completed(
            0,
            next((f"{path} {json.dumps(data)}" for path, data in answers.items() if path in command), ""),
            "",
        )


@pytest.mark.parametrize(
    ("seconds", "row", "elsewhere", "waits", "is_named"),
    [
        (0, {}, "available", 0, False),
        (9, {}, "available", 10, False),
        (999, {}, "available", 60, True),
        (999, {"type": "zfspool", "shared": 0}, "available", 0, True),
        (999, {}, "unknown", 0, False),
        (999, {"enabled": 0}, "available", 0, False),
    ],
)
async def test_it_waits_only_for_a_mount_that_works_elsewhere(
    parts, monkeypatch, seconds, row, elsewhere, waits, is_named
):
    node = Node(seconds, {"storage": "nas", "type": "nfs", "shared": 1, "enabled": 1} | row, elsewhere)
    context = await context_on(parts, node)
    context.services.access.joins = lambda _: True
    context.services.admin.api_reader.return_value = None
    context.services.admin.storages.return_value = [Storage(id="nas", kind="nfs")]
    context.services.admin.cluster.return_value.nodes = [SimpleNamespace(name=f"pve{n}") for n in (1, 2)]
    monkeypatch.setattr(readiness, "trio", SimpleNamespace(**vars(trio) | {"sleep": node.sleep}))
    said = await readiness.CHECK_READINESS.do(context)
    assert node.waited == waits
    assert ("nas works on pve2, but is inactive on pve1" in said) is is_named
    assert ("`pvesm set nas --nodes pve2`" in said) is is_named
    assert "could not check the system disk" in said
