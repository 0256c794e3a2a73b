"""What old installations on other disks do to a new one, as seen with the installer 9.2.7.

`data_disks` describes the files. A disk of a pool with several disks has the file `needs` too: how many
of them are enough to import it.
"""

from pathlib import Path

from attrs import frozen


@frozen
class OldSystems:
    directory: Path
    """Has a directory for each disk with data."""

    def _named(self, name: str) -> list[Path]:
        return [file.parent for file in self.directory.glob("*/name") if file.read_text() == name]

    def labels(self, slot: str) -> list[str]:
        """As provd/baremetal/live_system/guest/zfs-label.sh prints them."""
        if (disk := self.directory / slot) not in self._named("rpool"):
            return []
        needs = _needs(disk)
        parity = f"{1:016x}" if needs > 1 else ""
        return [f"{7:016x},{8:016x},{1:016x},{needs + 1:08x},{parity},{9:016x},"]

    def rename(self, filesystem: str) -> None:
        """The installer does that after it has erased its disks, if it can open the pool or volume group."""
        name = {"zfs": "rpool", "ext4": "pve", "xfs": "pve"}.get(filesystem, "")
        disks = self._named(name)
        for disk in disks:
            if len(disks) >= _needs(disk):
                (disk / "name").write_text(f"{name}-OLD-7")

    @property
    def has_root_pool(self) -> bool:
        return bool(self._named("rpool"))

    def is_bootable(self, slot: str) -> bool:
        name = self.directory / slot / "name"
        return name.exists() and name.read_text().removesuffix("-OLD-7") in ("rpool", "pve")


def _needs(disk: Path) -> int:
    return int((disk / "needs").read_text()) if (disk / "needs").exists() else 1
