"""How the storage of a profile is defined, and shared with a second node."""

import pytest
from attrs import evolve

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.host_os.profile import storages
from provd.proxmox.api.responses import parse_rows
from provd.proxmox.read.cluster.survey_parse import StorageRow
from provd.proxmox.read.storage_definitions import read_storages

STORAGE = ProfileStorage(id="contract", path="/run", content=("snippets",))


class NoPools:
    storages = ()

    async def remember(self, _storage):
        pass


async def test_each_node_adds_itself_to_one_definition(pve, scratch):
    (one, two, _) = pve.nodes
    scratch.afterwards(one.output, f"pvesm remove {STORAGE.id}")
    for node in (one, two):
        assert await storages.storage_drift(node.run, STORAGE, NoPools())
        assert await storages.set_up_storage(node.run, STORAGE, NoPools())
        assert await storages.storage_drift(node.run, STORAGE, NoPools()) == []
    defined = (await read_storages(one.run))[STORAGE.id]
    assert [defined.is_on(node.name) for node in pve.nodes] == [True, True, False]


async def test_a_definition_that_has_changed_since_it_was_read_is_not_overwritten(pve, scratch):
    (one, two, three) = pve.nodes
    scratch.afterwards(one.output, f"pvesm remove {STORAGE.id}")
    await storages.set_up_storage(one.run, STORAGE, NoPools())
    outdated = await storages._read(three.run)
    await storages.set_up_storage(two.run, STORAGE, NoPools())
    for defined in (outdated, evolve(outdated, storages={})):
        with pytest.raises(ProfileFailed, match="|".join(storages._CHANGED_MEANWHILE)):
            await storages._define(three.run, STORAGE, defined)
    assert (await read_storages(one.run))[STORAGE.id].is_on(two.name)


async def test_a_directory_on_another_file_system_is_only_used_while_that_is_mounted(pve, scratch):
    one = pve.nodes[0]
    scratch.afterwards(one.output, f"pvesm remove {STORAGE.id}")
    await storages.set_up_storage(one.run, STORAGE, NoPools())
    await one.output(f"pvesm set {STORAGE.id} --is_mountpoint /mnt/gone")
    assert (await read_storages(one.run))[STORAGE.id].parsed().has_mount_point
    [inactive] = await storages.storage_drift(one.run, STORAGE, NoPools())
    assert "is not mounted: '/mnt/gone'" in inactive.obstacle


async def test_a_server_without_showmount_needs_its_version(pve, scratch):
    one = pve.nodes[0]
    nas = ProfileStorage(id="contract", server=pve.nodes[2].address, export="/export", content=("iso",))
    with pytest.raises(ProfileFailed, match=r"is not online\. A server with only NFS 4"):
        await storages.set_up_storage(one.run, nas, NoPools())
    assert STORAGE.id not in await read_storages(one.run)


@pytest.mark.parametrize(
    ("definition", "expected"),
    [
        ("zfspool contract --pool contract --sparse 1", {"sparse": True}),
        ("nfs contract --server 192.0.2.5 --export /a --options vers=4.1,soft", {"options": "vers=4.1,soft"}),
        (
            "nvmeof contract --subsysnqn nqn.2027-01.lan.nas:a --portals 192.0.2.5:4420,192.0.2.6",
            {"server": "192.0.2.5", "shared": True},
        ),
    ],
    ids=["sparse", "options", "portals"],
)
async def test_provd_reads_these_keys_of_a_definition(pve, scratch, definition, expected):
    one, two, _ = pve.nodes
    scratch.afterwards(one.output, "pvesm remove contract")
    await one.output(f"pvesm add {definition} --nodes {two.name} --disable 1")
    in_survey = next(
        row for row in parse_rows(StorageRow, await pve.api.get("/storage"), "") if row.storage == "contract"
    )
    for row in ((await read_storages(one.run))["contract"], in_survey):
        assert {key: getattr(row.parsed(), key) for key in expected} == expected
