"""The system partition and the LVM volumes, in the sizes that pve-installer 9.2 gives them.

`MACHINE/volumes` has a line for each volume, with its bytes and those of its metadata, and one for `free`.
"""

from collections.abc import Mapping, Sequence
from pathlib import Path

from deploy.lab.machine.answer_file.answer_rules import InstallOrder
from deploy.lab.machine.root_directory import write_file

FILE = "volumes"
MIB = 1 << 20
GIB = 1 << 30
EXTENT = 4 * MIB

LVS = f"""\
volumes="$PROVD_ROOT/../{FILE}"
[ ! -e "$volumes" ] || case "$*" in
    *lv_name,lv_size,lv_metadata_size*) exec sed '/^free /d; s/^/  /' "$volumes";;
    *"lv_size,vg_size,vg_free pve/root") exec awk '
        {{ all += $2 + 2 * $3; size[$1] = $2 }}
        END {{ if (!all) exit 5; printf "  %.0f %.0f %.0f\\n", size["root"], all, size["free"] }}
    ' "$volumes";;
esac
"""
LVEXTEND = f"""\
volumes="$PROVD_ROOT/../{FILE}"
[ "$1" != --resizefs ] || shift
free="$(sed -n 's/^free //p' "$volumes")" more="${{2#+}}"
case "$more" in *m) more=$((${{more%m}} * {MIB}));; *) more=$((free / 100 * ${{more%\\%FREE}}));; esac
[ "$more" -le "$free" ] || {{ echo "  Insufficient free space" >&2; exit 5; }}
grep -q "^${{3#pve/}} " "$volumes" || {{ echo "  Logical volume not found" >&2; exit 5; }}
while read -r name size metadata; do
    case "$name" in free) size=$((size - more));; "${{3#pve/}}") size=$((size + more));; esac
    echo "$name" "$size" $metadata
done <"$volumes" >"$volumes.new" && mv "$volumes.new" "$volumes"
"""


def system_partition(order: InstallOrder) -> tuple[int, int]:
    """Return the start and the size in bytes of the third partition."""
    disk = min(disk.size for disk in order.disks)
    start = (1025 if disk > 100 * GIB else 513) * MIB
    return start, min(disk, int(order.sizes.get("hdsize", disk) * GIB)) - start


def show_partition(root: Path, devices: Sequence[str], start: int, size: int) -> None:
    """Write the third partition of these disks into sysfs."""
    for device in devices:
        name = f"{device.removeprefix('/dev/')}{'p' if device[-1].isdigit() else ''}3"
        for key, number in {"partition": 3, "start": start // 512, "size": size // 512}.items():
            write_file(root / "sys/class/block" / name / key, f"{number}\n")


def create_volumes(directory: Path, order: InstallOrder, memory: int) -> None:
    """Write the volumes of a new system. With ZFS or btrfs, there are none."""
    rows = {} if order.raid else volumes_in(system_partition(order)[1], order.sizes, memory)
    write_volumes(directory, rows)


def write_volumes(directory: Path, rows: Mapping[str, tuple[int, ...]]) -> None:
    lines = (" ".join([name, *map(str, sizes)]) for name, sizes in rows.items())
    (directory / FILE).write_text("".join(f"{line}\n" for line in lines))


def read_volumes(directory: Path) -> dict[str, float]:
    """Return the GiB of each volume, and of `free`."""
    rows = map(str.split, (directory / FILE).read_text().splitlines())
    return {name: int(size) / GIB for name, size, *_ in rows}


def volumes_in(space: int, sizes: Mapping[str, float], memory: int) -> dict[str, tuple[int, ...]]:
    """Return the rows for a partition of `space` bytes. `sizes` are those of the answer file."""
    given = {name: int(size * GIB) for name, size in sizes.items()}
    whole = space // GIB
    least_swap = 4 * GIB if whole >= 64 else 2 * GIB if whole >= 32 else GIB // 2
    swap = given.get("swapsize", min(max(memory, least_swap), whole * GIB // 8, 8 * GIB))
    rest = space - swap
    share = rest - EXTENT if rest < 12 * GIB else rest // 2 if rest < 48 * GIB else rest // 4 + 12 * GIB
    root = min(share, given.get("maxroot", 96 * GIB)) // EXTENT * EXTENT
    rest -= root
    usual = EXTENT if whole <= 32 else min(whole, 128) * GIB // 8
    reserve = given["minfree"] if given.get("minfree", rest) < rest else usual
    pool = min((rest - reserve) // EXTENT * EXTENT, given.get("maxvz", rest))
    rows: dict[str, tuple[int, ...]] = {"root": (root,), **({"swap": (swap,)} if swap else {})}
    if pool > 4 * GIB:
        metadata = min(max(pool // 100, GIB), 16 * GIB) // EXTENT * EXTENT
        rows["data"] = (pool - 2 * metadata - EXTENT, metadata)
        rest -= pool - EXTENT
    return rows | {"free": (rest,)}
