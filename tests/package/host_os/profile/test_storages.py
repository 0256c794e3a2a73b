"""The storages of a profile on what exists, with a stand-in for the cluster's definitions."""

import json
from unittest.mock import AsyncMock

import pytest
from attrs import evolve

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.host_os.profile.storages import set_up_storage, storage_drift
from support.fake_root import FakeRoot

TANK = ProfileStorage(id="tank", pool="tank", content=("images", "rootdir"))
NAS = ProfileStorage(id="nas", server="nas.lan", export="/my files/$(id)", content=("backup",))
THIN = ProfileStorage(id="vms", vgname="pve", thinpool="data", content=("images",))
TANK_ROW = {"storage": "tank", "type": "zfspool", "pool": "tank", "content": "rootdir,images"}
NAS_ROW = {
    "storage": "nas",
    "type": "nfs",
    "server": "nas.lan",
    "export": NAS.export,
    "content": "backup,iso",
}


@pytest.fixture
def host(tmp_path):
    host = FakeRoot(tmp_path)
    host.program("hostname", "echo pve3.lab.example\n")
    host.program("pvesh", 'cat "$PROVD_ROOT/storages.json"\n')
    host.program("pvesm", '[ "$1" != status ] || echo "$3 nfs active 9 1 8 11%"\n')
    host.program("zfs", '[ "$2" = tank ]\n')
    host.program("vgs")
    host.program("lvs", '[ "$1" = pve/data ]\n')
    host.put("proc/mounts", "rpool/ROOT/pve-1 / zfs rw 0 0\nrpool/var-lib-vz /var/lib/vz zfs rw 0 0\n")
    define(host)
    return host


def define(host, *rows):
    host.put("storages.json", json.dumps(rows))


def changes(host):
    return [call for call in host.calls() if call.startswith(("pvesm add", "pvesm set"))]


async def drift(host, storage):
    found = await storage_drift(host.run, storage, AsyncMock())
    assert changes(host) == []
    return [(item.setting, item.old, item.new, bool(item.obstacle)) for item in found]


@pytest.mark.parametrize(
    ("storage", "options"),
    [
        (TANK, "zfspool tank --pool tank --content images,rootdir"),
        (THIN, "lvmthin vms --vgname pve --thinpool data --content images"),
        (NAS, "nfs nas --server nas.lan --export /my files/$(id) --content backup"),
        (ProfileStorage(id="own", path="/run", content=("iso",)), "dir own --path /run --content iso"),
        (
            evolve(NAS, export="/a", options="vers=4.1"),
            "nfs nas --server nas.lan --export /a --options vers=4.1 --content backup",
        ),
    ],
    ids=["ZFS", "thin", "NFS", "directory", "options"],
)
async def test_a_missing_definition_is_added_for_this_node(host, storage, options):
    [(setting, old, _, stays)] = await drift(host, storage)
    assert (setting, old, stays) == (f"storage {storage.id}", "", False)

    await set_up_storage(host.run, storage, AsyncMock())

    assert changes(host) == [f"pvesm add {options} --nodes pve3"]


async def test_an_existing_definition_only_gets_the_node(host):
    define(host, NAS_ROW | {"nodes": "pve1,pve2", "server": "192.0.2.9", "content": "iso", "digest": "abc"})
    assert await drift(host, NAS) == [
        ("nodes of storage nas", "pve1,pve2", "pve1,pve2,pve3", False),
        ("storage nas", f"nfs 192.0.2.9:{NAS.export}", f"nfs nas.lan:{NAS.export}", True),
        ("content of storage nas", "iso", "backup", True),
    ]

    await set_up_storage(host.run, NAS, AsyncMock())

    assert changes(host) == ["pvesm set nas --nodes pve1,pve2,pve3 --digest abc"]


@pytest.mark.parametrize("nodes", [{}, {"nodes": "pve1,PVE3"}], ids=["all nodes", "listed"])
async def test_a_storage_that_the_node_has_is_left_alone(host, nodes):
    define(host, TANK_ROW | nodes, NAS_ROW | nodes)
    for storage in (TANK, NAS):
        assert await set_up_storage(host.run, storage, AsyncMock()) == ""
        assert await drift(host, storage) == []


async def test_a_node_that_is_added_at_the_same_time_stays(host):
    define(host, TANK_ROW | {"nodes": "pve1", "digest": "old"})
    host.put("newer.json", json.dumps([TANK_ROW | {"nodes": "pve1,pve2", "digest": "new"}]))
    host.program(
        "pvesm",
        'cd "$PROVD_ROOT"; [ "$6" != new ] || exit 0; mv newer.json storages.json\n'
        'echo "update storage failed: detected modified configuration - file changed" >&2; exit 255\n',
    )

    await set_up_storage(host.run, TANK, AsyncMock())

    assert changes(host)[-1] == "pvesm set tank --nodes pve1,pve2,pve3 --digest new"


@pytest.mark.parametrize(
    ("storage", "row", "words"),
    [
        (evolve(TANK, pool="gone"), NAS_ROW, "gone does not exist"),
        (evolve(THIN, thinpool="vms"), NAS_ROW, "pve/vms does not exist"),
        (ProfileStorage(id="own", path="/gone", content=("iso",)), NAS_ROW, "/gone does not exist"),
        (
            TANK,
            TANK_ROW | {"pool": "other", "nodes": "pve1"},
            "other, which the cluster's storage tank needs",
        ),
        (NAS, TANK_ROW | {"storage": "nas", "nodes": "pve1"}, "storage nas is zfspool tank"),
        (NAS, NAS_ROW | {"storage": "synology"}, "as synology. Use that"),
        (evolve(TANK, id="vms"), TANK_ROW, "zfspool tank as tank. Use that"),
        (evolve(TANK, disks=("WX1",)), TANK_ROW | {"pool": "other"}, "storage tank is zfspool other"),
        (evolve(NAS, export="/"), TANK_ROW, "refuses the export /"),
    ],
    ids=[
        "pool",
        "thin pool",
        "directory",
        "the cluster's pool",
        "type",
        "same export",
        "same pool",
        "new pool",
        "root export",
    ],
)
async def test_a_storage_that_cannot_work_changes_nothing(host, storage, row, words):
    define(host, row)
    [found] = await storage_drift(host.run, storage, AsyncMock())
    assert words in found.obstacle
    with pytest.raises(ProfileFailed, match=words):
        await set_up_storage(host.run, storage, AsyncMock())
    assert changes(host) == []


async def test_a_node_is_not_added_to_a_second_storage_on_its_pool(host):
    define(host, TANK_ROW | {"nodes": "pve1"}, TANK_ROW | {"storage": "tank3", "nodes": "pve3"})
    with pytest.raises(ProfileFailed, match="as tank3"):
        await set_up_storage(host.run, TANK, AsyncMock())
    assert await set_up_storage(host.run, evolve(TANK, id="tank3"), AsyncMock()) == ""
    assert changes(host) == []


async def test_a_volume_group_without_its_thin_pool_does_not_count_as_had(host):
    pools = AsyncMock()
    with pytest.raises(ProfileFailed, match=r"lvcreate .* --name vms vms`"):
        await set_up_storage(host.run, evolve(THIN, vgname="vms", thinpool="vms", disks=("WX1",)), pools)
    pools.remember.assert_not_called()


async def test_an_export_that_the_node_cannot_mount_is_a_failure(host):
    define(host, NAS_ROW)
    host.program(
        "pvesm", 'echo "mount error: access denied by server" >&2; echo "Name Type\nnas nfs inactive"\n'
    )
    [found] = await storage_drift(host.run, NAS, AsyncMock())
    assert str(found).startswith(
        "storage nas is still inactive, not active: the node cannot mount it: mount error: access denied"
    )


DUMPS = ProfileStorage(id="dumps", path="/mnt/my-data/pve", content=("backup",))
MOUNTED = "/dev/sdb1 /mnt/my-data ext4 rw 0 0\n"


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("etc/fstab", "# /dev/sdc /mnt/my-data/pve ext4\n  UUID=1\t/mnt/my-data/\text4 nofail 0 2\n"),
        ("etc/systemd/system/data.mount", "[Mount]\nWhere=/mnt/my-data\n"),
        ("datasets", "tank/data\t/mnt/my-data\ton\ntank/off\t/mnt/my-data/pve\toff\n"),
    ],
    ids=["fstab", "unit", "dataset"],
)
async def test_a_directory_on_another_file_system_needs_its_mount(host, file, text):
    host.program("zfs", 'cat "$PROVD_ROOT/datasets"\n')
    host.put("mnt/my-data/pve/file", "")
    host.put(file, text)
    with pytest.raises(ProfileFailed, match="/mnt/my-data is not mounted"):
        await set_up_storage(host.run, DUMPS, AsyncMock())
    assert await drift(host, DUMPS) == [("storage dumps", "", "dir /mnt/my-data/pve", True)]

    host.put("proc/mounts", host.read("proc/mounts") + MOUNTED)
    await set_up_storage(host.run, DUMPS, AsyncMock())

    assert changes(host)[0].endswith("--is_mountpoint /mnt/my-data")


async def test_a_link_leads_to_its_file_system_and_the_root_pool_is_the_system(host):
    host.put("proc/mounts", host.read("proc/mounts") + MOUNTED)
    for directory in ("mnt/my-data/pve", "var/lib/vz/own"):
        host.put(f"{directory}/file", "")
    (host.root / "backups").symlink_to("mnt/my-data/pve")
    for path in ("/backups", "/var/lib/vz/own"):
        await set_up_storage(host.run, evolve(DUMPS, path=path), AsyncMock())
    assert [call.partition("pve3")[2] for call in changes(host)] == [" --is_mountpoint /mnt/my-data", ""]


async def test_a_node_is_not_added_to_a_definition_that_could_fill_its_system_disk(host):
    host.put("proc/mounts", MOUNTED)
    host.put("mnt/my-data/pve/file", "")
    row = {"storage": "dumps", "type": "dir", "path": DUMPS.path, "content": "backup", "nodes": "pve1"}
    define(host, row | {"is_mountpoint": "no"})
    with pytest.raises(ProfileFailed, match="pvesm set dumps --is_mountpoint /mnt/my-data`"):
        await set_up_storage(host.run, DUMPS, AsyncMock())
    define(host, row | {"is_mountpoint": "/mnt/my-data"})
    assert await set_up_storage(host.run, DUMPS, AsyncMock()) == "added pve3 to its nodes"


async def test_options_and_sparse_of_an_existing_definition_stay(host):
    define(host, NAS_ROW | {"options": "soft,vers=4.1"}, TANK_ROW)
    assert await drift(host, evolve(NAS, options="vers=4.1")) == []
    assert await drift(host, evolve(NAS, options="vers=3")) == [
        ("options of storage nas", "soft,vers=4.1", "vers=3", True)
    ]
    assert await drift(host, evolve(TANK, sparse=True)) == [
        ("sparse volumes of storage tank", "no", "yes", True)
    ]
