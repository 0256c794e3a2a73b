"""Measures how long a real node takes to say whether 5 and 50 guests can move. It changes nothing.

    python tests/benchmarks/guests.py ssh root@NODE

The arguments are a command that runs a program as root on a node with at least 50 virtual machines.
"""

import re
import subprocess
import sys
import time

from provd.domain.cluster.cluster import Guest
from provd.proxmox.read.placement.migrations import Answers, migrations_command, parse_migrations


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
        output = run(f"{migrations_command(node, some)}\ntimes")
        movable = sum(
            not migration.obstacle for migration in parse_migrations(Answers(output, node), some).each
        )
        took = time.monotonic() - began
        used = sum(60 * int(m) + float(s) for m, s in re.findall(r"(\d+)m([\d.]+)s", output.splitlines()[-1]))
        print(
            f"{len(some)} guests, {movable} can migrate: {took:.1f} s, {used:.2f} s of the node's processor"
        )


if __name__ == "__main__":
    main()
