"""Runs `deploy/proxmox-container` with stand-ins for the programs of Proxmox VE."""

import os
import subprocess
from pathlib import Path

CHECKOUT = Path(__file__).parents[2]


def run(directory, *command, programs=(), **environ):
    """`programs`: shell scripts by name, which come first in the PATH."""
    (directory / "bin").mkdir(exist_ok=True)
    for name, script in dict(programs).items():
        (directory / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (directory / "bin" / name).chmod(0o755)
    environ = {**os.environ, **environ, "PATH": f"{directory}/bin:{os.environ['PATH']}"}
    return subprocess.run(
        command, cwd=directory, env=environ, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )


def create_container(directory, node, package, *options, **other_programs):
    """Run deploy/proxmox-container on a fake node of the architecture `node`.

    By default, apt fails in the new container.
    """
    (directory / "provd.deb").touch()
    templates = ("12.12-1_amd64", "13.1-2_amd64", "13.6-1_amd64", "13.6-1_arm64")
    index = "\n".join(f"system debian-{name[:2]}-standard_{name}.tar.zst" for name in templates)
    programs = {
        "dpkg": f"echo {node}",
        "dpkg-deb": f"echo {package}",
        "pvesh": """echo '[{"storage": "local", "shared": 0, "avail": 1, "active": 1}]'""",
        "pveam": f"echo '{index}'",
        "ip": """case $* in
            *"route get 10.8.0.1") echo 10.8.0.1 dev wg0 src 10.8.0.2 ;;
            *"dev wg0") echo '5: wg0: <POINTOPOINT,NOARP,UP> link/none' ;;
            *"dev vmbr9") exit 1 ;;
        esac""",
        "pct": """case $* in
            create*) echo "$3" >template; shift 3; printf '%s\\n' "$@" >options ;;
            *"address show"*) echo 2: eth0 inet 192.0.2.1/24 ;;
            *apt-get*) exit 100 ;;
        esac""",
    }
    script = CHECKOUT / "deploy/proxmox-container"
    command = (script, "--id", "100", "provd.deb", *options)
    return run(directory, *command, programs=programs | other_programs, PROVD_ROOT=str(directory))


REPLICATE = ("--storage", "tank", "--replicate", "pve2")


def pvecm(*votes, quorum, absent=0):
    """Its status has the format of Proxmox VE 9.2."""
    nodes = "".join(f"0x{node:08x} {vote:10} 192.0.2.{node}\n" for node, vote in enumerate(votes, 1))
    return f"""echo 'Quorum provider:  corosync_votequorum
Node ID:          0x00000001
Expected votes:   {sum(votes) + absent}
Total votes:      {sum(votes)}
Quorum:           {quorum}
    Nodeid      Votes Name
{nodes}'"""


def create_in_cluster(directory, status, *options, change="true", **other_programs):
    """Returns the result, and the commands that changed HA. Without options, the storage is shared."""
    (directory / "changes").touch()
    programs = {
        "hostname": "echo pve1",
        "pvesh": f"""echo '[{{"storage": "tank", "shared": {int(not options)}, "avail": 1, "active": 1}}]'""",
        "pct": 'case $* in *"address show"*) echo 2: eth0 inet 192.0.2.1/24 ;; esac',
        "pvecm": status,
        "pvesr": "touch replicated",
        "ha-manager": f'echo "ha-manager $*" >>changes; {change}',
    }
    done = create_container(directory, "amd64", "amd64", *options, **programs | other_programs)
    return done, (directory / "changes").read_text().splitlines()
