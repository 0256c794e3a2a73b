"""Measures how the plan of `provd apply` grows with the number of hosts: `python tests/benchmarks/apply.py`.

The ratio compares the CPU time per host of a large and a small file. 1.0 is linear.
"""

import json
import sys
import time
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import trio

ROOT = Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "tests")]
from provd.domain.baremetal.identity import parse_label  # noqa: E402
from provd.domain.hosts import HostOptions, Mac  # noqa: E402
from provd.provisioning.hosts.declared import DeclaredHosts  # noqa: E402
from provd.provisioning.hosts.register import HostDefinition  # noqa: E402
from provd.store.host_options import options_from_json  # noqa: E402
from provd.wiring import open_parts  # noqa: E402
from support.example_config import example_config  # noqa: E402

FEW = 100
MANY = 1000
RUNS = 3
TYPES = """\
server_types:
  dhcp: {display_name: DHCP, boot_disk: /dev/sda, hostname_prefix: pve}
  pool:
    display_name: Pool
    boot_disk: /dev/sda
    hostname_prefix: pve
    addresses: {first: 10.0.0.10/16, last: 10.0.9.0, gateway: 10.0.0.1, dns: 10.0.0.1}
"""
FILES = {"all values": ("dhcp", True), "without names": ("dhcp", False), "address range": ("pool", False)}


def static(number):
    address = {
        "cidr": f"10.1.{number // 200}.{number % 200 + 2}/16",
        "gateway": "10.1.0.1",
        "dns": "10.1.0.1",
    }
    return options_from_json(json.dumps({"address": address}))


async def seconds(declared, count, server_type, named):
    definitions = [
        HostDefinition(
            mac=Mac.parse(f"5254{n:08x}"),
            server_type=server_type,
            hostname=f"node{n}" if named else None,
            serial=parse_label(f"G6AN{n:04}") if named else None,
            options=static(n) if named else HostOptions(),
        )
        for n in range(count)
    ]
    times = []
    for _ in range(RUNS):
        start = time.process_time()
        plan = await declared.plan(definitions, "a benchmark")
        times.append(time.process_time() - start)
        assert [change.problem for change in plan.changes] == [""] * count
    return median(times)


async def main(directory):
    async with open_parts(example_config(directory, server_types=TYPES), {}) as parts:
        declared = DeclaredHosts(parts.provisioning.registry, parts.server_types, parts.app_state)
        for name, file in FILES.items():
            few = await seconds(declared, FEW, *file)
            many = await seconds(declared, MANY, *file)
            ratio = (many / MANY) / (few / FEW)
            print(f"{name:14} {FEW} hosts: {few:.3f} s, {MANY} hosts: {many:.3f} s, ratio {ratio:.1f}")


if __name__ == "__main__":
    with TemporaryDirectory() as directory:
        trio.run(main, Path(directory))
