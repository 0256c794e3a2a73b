"""Builds the Debian package, and installs it or the checkout with `deploy/proxmox-container`."""

import os
import sys
from pathlib import Path

from components.service.container import CHECKOUT, ENVIRONMENT, Container, libraries, run

PACKAGE_INSIDE = "/tmp/provd.deb"
PROXMOX = {
    "pvesh": """echo '[{"storage": "local", "shared": 0, "avail": 1, "active": 1}]'""",
    "ip": "true",
    "pveam": "echo system debian-13-standard_13.1-2_amd64.tar.zst",
    "pct": f"""\
inside() {{ nsenter --target "$LEADER" --all --root --wd "$@"; }}
command=$1
[ "$command" = start ] || shift 3
case "$command $*" in
    push*) inside sh -c "cat >$1" <"$PACKAGE" ;;
    *"apt-get update"* | *"getent ahostsv4"*) ;;
    *"apt-get install"*) inside dpkg --install {PACKAGE_INSIDE} ;;
    exec*) inside "$@" ;;
esac
""",
}
"""The programs of Proxmox VE that `deploy/proxmox-container` calls. The container exists already."""


def build_package(directory: Path) -> Path:
    """From the wheels that the tests keep."""
    built = run(
        f"{CHECKOUT}/deploy/debian/build",
        str(directory),
        PATH=f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        PYTHONS="3.11 3.13",
        UV_NO_INDEX="1",
        UV_FIND_LINKS=",".join(str(libraries(release)) for release in ("bookworm", "trixie")),
        DPKG_DEB_COMPRESSOR_TYPE="gzip",  # xz is slow, and lintian refuses a package without compression.
        DPKG_DEB_COMPRESSOR_LEVEL="1",
    )
    return Path(built.strip())


def proxmox_container(machine: Container, directory: Path, *arguments: str) -> str:
    """What the script prints. It keeps a package in PACKAGE_INSIDE."""
    programs = directory / "programs"
    programs.mkdir(exist_ok=True)
    for name, script in PROXMOX.items():
        (programs / name).write_text(f"#!/bin/sh\n{script}")
        (programs / name).chmod(0o755)
    return run(
        f"{CHECKOUT}/deploy/proxmox-container",
        *arguments,
        PATH=f"{programs}:{os.environ['PATH']}",
        LEADER=str(machine.leader),
        PACKAGE=arguments[-1],
        **{name: value for name, value in ENVIRONMENT.items() if name != "PATH"},
    )
