"""The keys of a case. An unknown key is an error, so that no expectation goes unchecked."""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path

import yaml
from attrs import Factory, field, frozen

from deploy.lab.cluster.node.network import ROUTED_SUBNET

SUBNETS = {"192.0.2.": "127.77.1.", "198.51.100.": "127.77.2.", "203.0.113.": ROUTED_SUBNET}
"""A case uses the subnets for documentation. Its nodes are 192.0.2.11 and up, and its router is 192.0.2.1."""


@frozen(kw_only=True)
class Patterns:
    says: Sequence[str] = ()
    never: Sequence[str] = ()
    once: Sequence[str] = ()
    """At most once."""

    def mismatches(self, output: str) -> Iterator[str]:
        text = " ".join(output.split())
        yield from (f"does not say /{pattern}/" for pattern in self.says if not re.search(pattern, text))
        yield from (f"says /{pattern}/" for pattern in self.never if re.search(pattern, text))
        yield from (f"repeats /{pattern}/" for pattern in self.once if re.findall(pattern, text)[1:])


@frozen(kw_only=True)
class Forecast(Patterns):
    green: bool = False


@frozen(kw_only=True)
class Step(Patterns):
    provd: str
    """The arguments of a command that runs before the death."""
    status: Sequence[int] = ()
    boot: bool = False
    """The new machine is switched on meanwhile."""


@frozen(kw_only=True)
class Right:
    forecast: Forecast = field(factory=dict, converter=lambda keys: Forecast(**keys))
    recovery: Patterns = field(factory=dict, converter=lambda keys: Patterns(**keys))
    rescued: Sequence[int] = ()
    runs: Sequence[int] = ()
    at_home: Sequence[int] = ()


@frozen(kw_only=True)
class Node:
    guests: dict[str, str] = Factory(dict)
    """Files like `lxc/100.conf`, in which `<mac>` is replaced. A guest runs if it has `onboot`."""
    files: dict[str, str] = Factory(dict)
    """`<address>` is replaced, and `<number>` by its last part."""
    disks: dict[str, dict] = Factory(dict)
    """By slot: `ext4` with a UUID, or `zfs` or `lvm` with a name. Also `model`, `serial` and `usb`."""
    memory: int = 32
    """In GiB."""
    packages: Sequence[str] = ()
    links: Sequence[str] = ()


@frozen(kw_only=True)
class Case:
    nodes: dict[str, Node] = field(converter=lambda nodes: {name: Node(**nodes[name]) for name in nodes})
    storage_cfg: str = ""
    """`local` and `local-lvm` are added."""
    jobs_cfg: str = ""
    """A daily job ran 10 hours ago, and a weekly one 4 days ago."""
    sizes: dict[str, int] = Factory(dict)
    """Of storages, in GiB."""
    served_from: dict[str, tuple[int, str]] = Factory(dict)
    """The guest and the volume that hold a storage."""
    foreign_backups: Sequence[dict] = ()
    """Each has a `storage`, the file of another cluster's `guest`, and the ages in `hours`."""
    addresses: dict[int, str] = Factory(dict)
    """Of virtual machines."""
    qdevice: str = ""
    replicas: dict[int, str] = Factory(dict)
    """The node to which each guest was replicated at the time of the daily backup."""
    ha: Sequence[int] = ()
    ha_nodes: Sequence[str] = ()
    new_machine: dict = Factory(dict)
    """It boots from 02:00:00:00:01:1e. Each of its `cards` without `mac` gets another one at each boot."""
    steps: Sequence[Step] = field(default=(), converter=lambda steps: [Step(**keys) for keys in steps])
    dies: str = ""
    """The node that loses its system disk."""
    takes_all_offers: bool = False
    """The owner also asks for the restore of guests that the forecast has called lost."""
    right: Right = field(factory=dict, converter=lambda keys: Right(**keys))


def read_case(file: Path) -> Case:
    text = file.read_text()
    for subnet, loopback in SUBNETS.items():
        text = text.replace(subnet, loopback)
    return Case(**{key.replace(".", "_"): value for key, value in yaml.safe_load(text).items()})
