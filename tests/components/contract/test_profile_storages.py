"""How the storage of a profile is defined, and shared with a second node."""

import pytest

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.host_os.profile import storages
from provd.proxmox.read.storage_definitions import read_storages

STORAGE = ProfileStorage(id="contract", path="/run", content=("snippets",))


class NoPools:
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
    outdated = (await read_storages(one.run))[STORAGE.id]
    await storages.set_up_storage(two.run, STORAGE, NoPools())
    for entry in (outdated, None):
        with pytest.raises(ProfileFailed, match="|".join(storages._CHANGED_MEANWHILE)):
            await storages._define(three.run, STORAGE, three.name, entry)
    assert (await read_storages(one.run))[STORAGE.id].is_on(two.name)
