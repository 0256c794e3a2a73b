"""Merges libraries that were installed for several Python versions, because most of their files are the same.

    merge_libraries.py HOME python3.11 python3.13 ...

HOME becomes a virtual environment (PEP 405) of Debian's Python, whatever its version is. Extension modules
have the Python version in their names, so HOME/libraries can hold those of all versions. A library whose
files differ otherwise goes to HOME/lib/python3.X/site-packages.
"""

import shutil
import sys
from collections.abc import Sequence
from filecmp import cmp
from itertools import pairwise
from pathlib import Path


def merge(home: Path, versions: Sequence[Path]) -> None:
    for name in sorted({entry.name for version in versions for entry in version.iterdir()}):
        copies = {version.name: version / name for version in versions if (version / name).exists()}
        same = len(copies) == len(versions) and all(agree(*pair) for pair in pairwise(copies.values()))
        for version, copy in copies.items():
            target = (home / "libraries" if same else site_packages(home, version)) / name
            target.parent.mkdir(parents=True, exist_ok=True)
            if copy.is_dir():
                shutil.copytree(copy, target, dirs_exist_ok=True)
            else:
                shutil.copy(copy, target)
    for version in versions:
        site = site_packages(home, version.name)
        site.mkdir(parents=True, exist_ok=True)
        (site / "provd.pth").write_text("../../../libraries\n../../..\n")
    (home / "pyvenv.cfg").write_text("home = /usr/bin\ninclude-system-site-packages = false\n")
    (home / "bin").mkdir()
    (home / "bin/python3").symlink_to("../../../bin/python3")


def site_packages(home: Path, version: str) -> Path:
    return home / "lib" / version / "site-packages"


def agree(one: Path, other: Path) -> bool:
    """Whether all files that both have are equal."""
    if not one.is_dir():
        return cmp(one, other, shallow=False)
    shared = (file.relative_to(one) for file in one.rglob("*") if file.is_file())
    return all(cmp(one / file, other / file, shallow=False) for file in shared if (other / file).exists())


if __name__ == "__main__":
    merge(Path(sys.argv[1]), [Path(argument) for argument in sys.argv[2:]])
