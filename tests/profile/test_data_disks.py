"""Data disks of the old system: with a real file system, and with what zpool(8) answers."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from archives import archive_of
from fake_root import FakeRoot
from namespaces import needs_namespaces
from provd.domain.errors import ProfileFailed
from provd.profile.data_disks import import_data_disks
from provd.profile.restore.mounts import mounts
from provd.profile.restore.settings import Settings
from provd.system.ssh import Completed

ZPOOL = r"""
cd "$PROVD_ROOT/run/pools"
case "$*" in
    import) grep -Lx imported * | sed 's/^/   pool: x\n     id: /';;
    "list -H -o guid,name") grep -lx imported * | sed 's/.*/&\tpool&/';;
    "export pool"*) echo exported >"${2#pool}";;
    "import -N -f "*) echo imported >"$4";;
    "import -N "*) case "$(cat "$3")" in
        exported) echo imported >"$3";;
        damaged) echo "cannot import 'x': I/O error" >&2; exit 1;;
        *) printf "cannot import 'x': pool was previously in use from another system.\n" >&2
           printf "Last accessed by %s (hostid=1a2b) at Tue Dec 22\n" "$(cat "$3")" >&2; exit 1;;
    esac;;
esac
"""


def mounts_in(fstab):
    return list(mounts(Settings.parse(archive_of({"etc/fstab": fstab}))))


@pytest.fixture
def host(tmp_path: Path) -> FakeRoot:
    host = FakeRoot(tmp_path)
    host.program("hostname", "echo pve3\n")
    host.program("systemctl")
    host.program("zpool", ZPOOL)
    host.program("zfs", 'case "$*" in *pool4) echo /;; list*) echo "/tank";; esac\n')
    host.put("etc/fstab", "# none\n")
    (tmp_path / "run/pools").mkdir()
    return host


async def test_imports_the_pools_of_this_host(host: FakeRoot) -> None:
    """Not those that another host uses, and not another system's root."""
    for number, last in enumerate(["pve3", "pve30", "exported", "pve3"], start=1):
        host.put(f"run/pools/{number}", f"{last}\n")
    assert await import_data_disks(host.run, ()) == "pool1 pool3"
    assert [host.read(f"run/pools/{number}").strip() for number in (1, 2, 3, 4)] == [
        "imported",
        "pve30",
        "imported",
        "exported",
    ]
    assert await import_data_disks(host.run, ()) == ""
    host.put("run/pools/5", "damaged\n")
    with pytest.raises(ProfileFailed, match="I/O error"):
        await import_data_disks(host.run, ())


async def test_a_damaged_disk_does_not_prevent_other_mounts(host: FakeRoot) -> None:
    """All failures are reported."""
    host.put("run/pools/1", "damaged\n")
    host.program("findfs")
    host.program("mount", 'case "$*" in *damaged*) echo "bad superblock" >&2; exit 32;; esac\n')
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
    assert [one.target for one in mounts_in(text)] == ["/mnt/media", "/srv/media"]
