"""Measures how long a real node takes to say whether 5 and 50 guests can move. It changes nothing.

    python tests/benchmarks/guests.py ssh root@NODE

The arguments are a command that runs a program as root on a node with at least 50 virtual machines.
"""

import re
import subprocess
import sys
import time

from provd.domain.cluster.cluster import Guest
from provd.proxmox.read.paths import Answers, paths_command
from provd.proxmox.read.placement.migrations import CLUSTER_PATHS
from provd.proxmox.read.placement.preconditions import preconditions_path


def run(script):
    return subprocess.run(
        [*sys.argv[1:], "sh"], input=script, stdout=subprocess.PIPE, text=True, check=True
    ).stdout


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    node = run("hostname -s").strip()
    vmids = re.findall(r"(\d+)\.conf", run("ls /etc/pve/qemu-server/"))
    guests = [Guest(vmid=int(vmid), kind="qemu", node=node, name="", status="stopped") for vmid in vmids]
    for some in (guests[:5], guests[:50]):
        began = time.monotonic()
        output = run(f"{paths_command([*CLUSTER_PATHS, *map(preconditions_path, some)])}\ntimes")
        answers = Answers.parse(output, node)
        answered = sum(answers.text(preconditions_path(guest)).startswith("{") for guest in some)
        took = time.monotonic() - began
        used = sum(60 * int(m) + float(s) for m, s in re.findall(r"(\d+)m([\d.]+)s", output.splitlines()[-1]))
        print(f"{len(some)} guests, {answered} answered: {took:.1f} s, {used:.2f} s of the node's processor")


if __name__ == "__main__":
    main()
