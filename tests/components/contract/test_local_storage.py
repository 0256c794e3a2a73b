"""The commands that give a node a storage, and that take one away from it."""

from provd.domain.provisioning.local_storage import LocalStorage, addition, restriction
from provd.proxmox.read.cluster.survey import read_storages


async def test_a_storage_is_added_extended_and_restricted(pve, scratch):
    (first, second, _) = pve.nodes
    name = f"contract{scratch.vmid}"
    path = f"/run/{name}"
    own = LocalStorage(name, "dir", path, ("--path", path, "--content", "images,rootdir"), "true")
    scratch.afterwards(first.run, f"pvesm remove {name}")

    async def entry():
        return next(storage for storage in await read_storages(pve.api) if storage.id == name)

    for node in (first, second):
        await node.output(addition(own, node.name, await read_storages(pve.api)).command)
        assert addition(own, node.name, await read_storages(pve.api)) is None
    await first.output(restriction(await entry(), first.name, ()).command)
    assert (await entry()).nodes == (second.name,)
    await first.output(restriction(await entry(), second.name, ()).command)
    assert (await entry()).disabled
