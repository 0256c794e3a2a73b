"""Builds the Debian package, and installs it or the checkout with `deploy/proxmox-container`."""

import os
from pathlib import Path
from tempfile import TemporaryDirectory

from components.service import mirrors
from components.service.container import Container
from components.service.mirrors import CHECKOUT, run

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


def build_package(directory: Path, checkout: Path = CHECKOUT, **environ: str) -> Path:
    """From the local mirrors, with the live system of Debian 13."""
    with TemporaryDirectory() as scratch:
        variables = mirrors.variables() | {
            "PATH": f"{CHECKOUT}/.venv-uv/bin:{os.environ['PATH']}",
            "APT_CONFIG": mirrors.apt_config(scratch, mirrors.apt_source("trixie")),
            # xz is slow, and lintian refuses a package without compression.
            "DPKG_DEB_COMPRESSOR_TYPE": "gzip",
            "DPKG_DEB_COMPRESSOR_LEVEL": "1",
        }
        return Path(run(f"{checkout}/deploy/debian/build", str(directory), **variables | environ).strip())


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
        **machine.variables,
    )
