"""For each path that provd reads through the API, its token gets what root gets on a node, and at once."""

import json

import pytest

from components.contract.own_token import PROVD, with_token
from components.contract.scratch import SIZE
from provd.proxmox.api.client import HA_STATUS
from provd.proxmox.read import paths
from provd.proxmox.read.paths import BY_API, ApiReader, read_paths
from provd.proxmox.read.placement.preconditions import preconditions_path

CHANGING = {"cpu", "mem", "memhost", "disk", "uptime", "status", "timestamp", "next_run", "digest"}
"""Keys whose values change between two readings."""


def content(answers, path):
    """Return a reply without its order and its changing values, or the kind of its error."""
    if not answers.text(path).startswith(("[", "{")):
        return answers.is_unsupported(path)
    data = answers.data(path)
    rows = data if isinstance(data, list) else [data]
    return sorted(json.dumps({key: words(row[key]) for key in sorted(set(row) - CHANGING)}) for row in rows)


def words(value):
    """Perl has lists like `images,iso` in any order, and numbers in either type."""
    return sorted(str(value).split(","))


@pytest.mark.usefixtures("each_release")
async def test_the_token_gets_the_complete_and_current_answer(pve, scratch):
    one, two, _ = pve.nodes
    api = await with_token(pve, scratch)
    await scratch.machine(f"--scsi0 {pve.shared}:{SIZE}")
    scratch.afterwards(two.run, "pvesm remove contract")
    await two.output("pvesm add dir contract --path /var/lib/vz/contract --content iso --disable 1")
    by_token = await ApiReader(api).read(BY_API)
    by_root = await read_paths(one.run, BY_API)
    assert "contract" in [row["storage"] for row in by_token.data(paths.STORAGES)]
    assert scratch.vmid in [row.get("vmid") for row in by_token.data(paths.RESOURCES)]
    assert by_token.data(HA_STATUS)
    for path in BY_API - {paths.RESOURCES}:
        assert content(by_token, path) == content(by_root, path), path
    assert {row["id"] for row in by_token.data(paths.RESOURCES)} == {
        row["id"] for row in by_root.data(paths.RESOURCES)
    }


async def test_a_token_that_may_not_see_one_storage_is_not_asked(pve, scratch):
    node = pve.nodes[0]
    api = await with_token(pve, scratch)
    await node.output(f"pveum acl modify /storage/{pve.shared} --users {PROVD} --roles NoAccess")
    assert await ApiReader(api).read([paths.STORAGES]) is None
    answers = await read_paths(node.run, [paths.STORAGES], ApiReader(api))
    assert pve.shared in [row["storage"] for row in answers.data(paths.STORAGES)]


async def test_other_paths_are_read_on_the_node_with_an_error_for_each(pve, scratch):
    node = pve.nodes[0]
    api = ApiReader(await with_token(pve, scratch))
    await scratch.machine()
    known = preconditions_path(await scratch.guest())
    gone = known.replace(str(scratch.vmid), str(scratch.vmid + 1))
    answers = await read_paths(node.run, [gone, "/cluster/config/nothing", known, paths.STORAGES], api)
    assert "does not exist" in answers.text(gone)
    assert answers.is_unsupported("/cluster/config/nothing")
    assert not answers.data(known)["running"]
    assert answers.data(paths.STORAGES)
