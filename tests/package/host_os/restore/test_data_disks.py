"""Data disks of the old system: with a real file system, and with what zpool(8) answers."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import unpack
from provd.host_os.restore.data_disks import import_data_disks
from provd.host_os.restore.mounts import mounts
from provd.system.ssh.ssh_client import Completed
from support.archives import archive_of
from support.fake_root import FakeRoot
from support.namespaces import needs_namespaces

# Each file in run/pools is a pool. It has its name, and `imported`, `exported`, `damaged` or its last host.
ZPOOL = r"""
cd "$PROVD_ROOT/run/pools"
verb=$1
shift
[ "$verb" != import ] || echo "$*" >../searched
while [ "$1" = -d ]; do shift 2; done
for id; do :; done
case "$verb $*" in
    "import ") for id in $(grep -L imported *); do
        read -r name state <"$id"
        printf '  pool: %s\n    id: %s\n' "$name" "$id"
        [ "$state" = exported ] || echo 'status: The pool was last accessed by another system.'
    done;;
    list*) sed -n 's/ imported//p' *;;
    export*) sed -i "s/^$1 imported/$1 exported/" *;;
    "import -N -f "*) sed -i 's/ .*/ imported/' "$id";;
    "import -N "*) read -r name state <"$id"; case $state in
        exported) sed -i 's/ .*/ imported/' "$id";;
        damaged) echo "cannot import 'x': I/O error" >&2; exit 1;;
        *) printf "cannot import 'x': pool was previously in use from another system.\n" >&2
           printf "Last accessed by %s (hostid=1a2b) at Tue Dec 22\n" "$state" >&2; exit 1;;
    esac;;
esac
"""
ZFS = r"""
cd "$PROVD_ROOT/run"
case "$*" in
    *canmount,mountpoint\ old) printf 'on\t/\n';;
    *keylocation\ safe) [ -e loaded ] || printf 'safe/a\tunavailable\tfile:///key\n';;
    *mountpoint\ copy) printf 'copy/%s\t%s\tno\t-\t%s\n' a noauto / b on / c on /copy;;
    load-key*) [ -e key ] && : >loaded || { echo "Failed to open key material file" >&2; exit 1; };;
    mount*) echo "$2" >>mounted;;
esac
"""


def mounts_in(fstab):
    return list(mounts(SystemFiles(unpack(archive_of({"etc/fstab": fstab})))))


@pytest.fixture
def host(tmp_path: Path) -> FakeRoot:
    host = FakeRoot(tmp_path)
    host.program("hostname", "echo pve3\n")
    host.program("systemctl")
    host.program("zpool", ZPOOL)
    host.program("zfs", ZFS)
    host.program("mountpoint", '[ "$2" = "$PROVD_ROOT/" ]\n')
    host.put("etc/fstab", "# none\n")
    host.put("sys/class/block/sdb1/size", "2048\n")
    (tmp_path / "run/pools").mkdir()
    return host


def put_pools(host: FakeRoot, *pools: str) -> None:
    for number, pool in enumerate(pools, start=1):
        host.put(f"run/pools/{number}", f"{pool}\n")


def imported(host: FakeRoot) -> list[int]:
    return sorted(
        int(path.name) for path in (host.root / "run/pools").iterdir() if "imported" in path.read_text()
    )


async def test_imports_only_the_pools_that_the_old_system_had(host: FakeRoot) -> None:
    """The others are named. Of two pools with one name, it takes the one that this host has used."""
    put_pools(
        host, "tank exported", "tank pve3", "cold exported", "nas exported", "mine pve3", "shared pve30"
    )
    had = {"tank", "cold", "shared", "gone"}
    assert (await import_data_disks(host.run, (), had)).split("; ") == [
        "gone is not imported: its disks were not found",
        "tank is not imported: several pools have that name",
        "tank",
        "cold",
        "nas is not imported: the old system did not have it",
        "mine is not imported: the old system did not have it",
        "shared is not imported: another host has used it last",
    ]
    await import_data_disks(host.run, (), had)
    assert imported(host) == [2, 3]


async def test_without_a_snapshot_imports_the_data_pools_that_this_host_had_in_use(host: FakeRoot) -> None:
    put_pools(host, "tank pve3", "shared pve30", "nas exported", "old pve3")
    result = await import_data_disks(host.run, ())
    assert imported(host) == [1]
    assert "nas is not imported: it was exported; old is not imported: it has the root file system" in result


async def test_never_searches_the_volumes_of_guests(host: FakeRoot) -> None:
    volumes = {"dm-0": "pve-vm--100--disk--0", "dm-1": "unlocked"}
    for name in ("zd0", "zd16p1", "rbd0", *volumes):
        host.put(f"sys/class/block/{name}/size", "2048\n")
    for name, volume in volumes.items():
        host.put(f"sys/class/block/{name}/dm/name", f"{volume}\n")
    (links := host.root / "dev/disk/by-id").mkdir(parents=True)
    (links / "ata-A-part1").symlink_to("../../sdb1")
    (links / "dm-name-guest").symlink_to("../../dm-0")
    await import_data_disks(host.run, ())
    assert host.read("run/searched") == "-d /dev/disk/by-id/ata-A-part1 -d /dev/dm-1 -d /dev/sdb1\n"


async def test_a_copy_of_a_root_file_system_is_imported_but_not_mounted(host: FakeRoot) -> None:
    put_pools(host, "copy pve3")
    result = await import_data_disks(host.run, (), {"copy"})
    assert result == "copy; copy/b is not mounted, because it would hide /"
    assert imported(host) == [1]
    assert host.read("run/mounted") == "copy/c\n"


async def test_fails_until_the_key_of_a_dataset_is_loaded(host: FakeRoot) -> None:
    put_pools(host, "safe pve3")
    for _ in range(2):
        with pytest.raises(ProfileFailed, match="safe/a stays locked: Failed to open key"):
            await import_data_disks(host.run, (), {"safe"})
    host.put("run/key", "")
    assert await import_data_disks(host.run, (), {"safe"}) == "unlocked safe/a"


async def test_a_damaged_disk_does_not_prevent_other_mounts(host: FakeRoot) -> None:
    """All failures are reported."""
    put_pools(host, "tank damaged")
    host.program("findfs")
    said = "bad superblock\n       dmesg(1) may have more information after failed mount system call."
    host.program("mount", f'case "$*" in *damaged*) echo "{said}" >&2; exit 32;; esac\n')
    entries = "UUID=1 /mnt/damaged ext4 noatime 0 2\nUUID=2 /mnt/data ext4 noatime 0 2\n"
    with pytest.raises(ProfileFailed, match=r"I/O error.*bad superblock"):
        await import_data_disks(host.run, mounts_in(entries))
    assert "/mnt/data" in host.read("etc/fstab")


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[str]:
    """The UUID of a file system on a loop device."""
    image = tmp_path / "image"
    image.write_bytes(bytes(1 << 20))
    subprocess.run(["mkfs.ext4", "-q", image], check=True, capture_output=True)
    device = subprocess.run(
        ["losetup", "--find", "--show", image], check=True, capture_output=True, text=True
    ).stdout.strip()
    try:
        yield subprocess.run(
            ["blkid", "-s", "UUID", "-o", "value", device], check=True, capture_output=True, text=True
        ).stdout.strip()
    finally:
        subprocess.run(["losetup", "--detach", device], check=True)


@needs_namespaces
async def test_mounts_what_the_old_system_mounted(host: FakeRoot, disk: str) -> None:
    """The second time, nothing changes."""

    async def in_namespace(command: str, stdin: bytes = b"") -> Completed:
        return await host.run(f"unshare --mount {command}", stdin)

    target = host.root / "data"
    target.mkdir()
    old = mounts_in(f"UUID={disk} {target} ext4 noatime 0 2\n")
    assert await import_data_disks(in_namespace, old) == str(target)
    assert host.read("etc/fstab") == f"# none\nUUID={disk} {target} ext4 noatime,nofail 0 2\n"
    assert await import_data_disks(in_namespace, old) == ""


def test_the_system_has_its_own_entries() -> None:
    text = """\
# <file system> <mount point> <type> <options> <dump> <pass>
/dev/pve/root / ext4 errors=remount-ro 0 1
UUID=A1B2-C3D4 /boot/efi vfat defaults 0 1
/dev/pve/swap none swap sw 0 0
proc /proc proc defaults 0 0
nas:/media /mnt/media nfs defaults 0 0
LABEL=media /srv/media xfs defaults 0 2
"""
    assert [mount.target for mount in mounts_in(text)] == ["/mnt/media", "/srv/media"]


@pytest.mark.parametrize("columns", ["canmount,mountpoint", "keylocation", "mounted"])
async def test_a_failed_list_of_datasets_is_no_empty_pool(host, columns):
    """A pool that may have a root file system does not stay imported."""
    put_pools(host, "tank pve3")
    host.program("zfs", f'case "$*" in *{columns}*) exit 1;; esac')
    with pytest.raises(ProfileFailed, match="datasets of tank"):
        await import_data_disks(host.run, ())
    assert imported(host) == ([] if columns == "canmount,mountpoint" else [1])


async def test_a_failed_search_is_no_missing_disk(host):
    host.program("zpool", "echo 'The ZFS modules are not loaded.' >&2; exit 1")
    assert await import_data_disks(host.run, ()) == ""
    with pytest.raises(ProfileFailed, match="not loaded"):
        await import_data_disks(host.run, (), {"tank"})
    host.program("zpool", "echo 'no pools available to import' >&2; exit 1")
    assert "were not found" in await import_data_disks(host.run, (), {"tank"})
