"""Runs votes.sh and view.sh on a member, and parses what they print. Errors are `ClusterFailed`."""

import re
from collections.abc import Sequence
from importlib.resources import files

from attrs import frozen

from provd.cluster.storage.layout import Mount, NodeLayout
from provd.domain.errors import ClusterFailed
from provd.host_os.apt.replies import named_facts
from provd.proxmox.read.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell
from provd.system.ssh import Completed

_VOTES = FUNCTIONS + files(__package__).joinpath("votes.sh").read_text()
_VIEW = FUNCTIONS + files(__package__).joinpath("view.sh").read_text()


@frozen(kw_only=True)
class Votes:
    spare: int
    """How many of the present votes the quorum does not need."""
    qdevice: bool = False
    """One is configured. The API only shows it if its service runs on the node that answers."""
    qdevice_voters: frozenset[int] = frozenset()
    """The IDs of the nodes that get its vote."""
    qdevice_route: tuple[str, ...] = ()
    """The name and the addresses of its server."""
    qdevice_routers: tuple[str, ...] = ()
    """The first ones on the way there."""


@frozen(kw_only=True)
class NodeView(NodeLayout):
    """What a running node reports."""

    runs_ceph: bool = False
    existing: frozenset[str] = frozenset()
    """Those of its `paths` that exist."""


def votes_command() -> str:
    return shell(_VOTES)


def parse_votes(done: Completed) -> Votes:
    found = named_facts(done)
    present, needed = "".join(found["present"]), "".join(found["needed"])
    if not (present.isdecimal() and needed.isdecimal()):
        raise ClusterFailed("corosync did not report its votes")
    return Votes(
        spare=int(present) - int(needed),
        qdevice=bool(found["qdevice"]),
        qdevice_voters=frozenset(int(one) for one in found["voter"] if one.isdecimal()),
        qdevice_route=tuple(dict.fromkeys(filter(None, found["route"]))),
        qdevice_routers=tuple(dict.fromkeys(found["router"])),
    )


def view_command(asked: Sequence[str]) -> str:
    return shell(_VIEW, *asked)


def parse_view(done: Completed, asked: Sequence[str]) -> NodeView:
    found = named_facts(done)
    by_number = {str(number): one for number, one in enumerate(asked)}

    def answers(fact: str) -> list[tuple[str, str]]:
        lines = (line.partition(" ") for line in found[fact])
        return [(by_number[number], value) for number, _, value in lines if number in by_number]

    hosts: dict[str, frozenset[str]] = {}
    for host, line in answers("host"):
        name = host.removeprefix("host:")
        hosts[name] = hosts.get(name, frozenset()) | set(line.split()[:1])
    return NodeView(
        runs_ceph=bool(found["ceph"]),
        addresses=frozenset(re.findall(r" inet6? ([0-9a-f.:]+)", "\n".join(found["address"]))),
        neighbours=dict(re.findall(r"(?m)^(\S+) .*lladdr (\S+)", "\n".join(found["neighbour"]))),
        hosts=hosts,
        paths=dict(answers("path")),
        existing=frozenset(one for one, _ in answers("exists")),
        mounts=dict(_mount(line) for line in found["mount"] if line),
    )


def _mount(line: str) -> tuple[str, Mount]:
    target, source, kind, options = map(_unescape, [*line.split(" "), "", "", ""][:4])
    address = re.search(r"(?:^|,)addr=([^,%]+)", options)
    return target, Mount(source, kind, address[1] if address else "")


def _unescape(text: str) -> str:
    """findmnt writes spaces and all bytes outside ASCII as codes."""
    raw = re.sub(rb"\\x([0-9a-f]{2})", lambda code: bytes([int(code[1], 16)]), text.encode(errors="replace"))
    return raw.decode(errors="replace")
