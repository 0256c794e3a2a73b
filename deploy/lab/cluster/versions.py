"""The packages of Proxmox VE on simulated machines, and the repository that all of them share."""

import re
from collections.abc import Mapping
from pathlib import Path

from deploy.lab.cluster.locked_file import replace_file

STATUS = "var/lib/dpkg/status"
REPOSITORY = "var/lib/apt/repository"
"""A link to the cluster's file. Each line has a package and its version."""

IMAGE = {
    "proxmox-ve": "9.1.0",
    "pve-manager": "9.1.4",
    "pve-container": "6.0.18",
    "pve-qemu-kvm": "10.1.2-3",
    "qemu-server": "9.1.1",
}
"""What each installation begins with."""


def install_image(root: Path, cluster_dir: Path) -> None:
    for name in (STATUS, REPOSITORY):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
    set_installed(root, IMAGE)
    (root / REPOSITORY).unlink(missing_ok=True)
    (root / REPOSITORY).symlink_to(cluster_dir / "repository")


def set_installed(root: Path, versions: Mapping[str, str]) -> None:
    paragraphs = (
        f"Package: {name}\nStatus: install ok installed\nVersion: {version}\n\n"
        for name, version in versions.items()
    )
    replace_file(root / STATUS, "".join(paragraphs).encode())


def installed(root: str | Path | None) -> Mapping[str, str]:
    """A node without a simulated machine has the image's packages."""
    if root is None or not Path(root, STATUS).exists():
        return IMAGE
    return dict(re.findall(r"(?ms)^Package: (\S+)$.*?^Version: (\S+)$", Path(root, STATUS).read_text()))


def publish(cluster_dir: Path, versions: Mapping[str, str]) -> None:
    """Machines see these after their next `apt-get update`."""
    lines = "".join(f"{name} {version}\n" for name, version in versions.items())
    replace_file(cluster_dir / "repository", lines.encode())
