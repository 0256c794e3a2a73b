"""Builds the commands for votes.sh and view.sh, and parses what they print. Errors are `ClusterFailed`."""

import re
from collections.abc import Sequence
from importlib.resources import files

from attrs import frozen

from provd.cluster.storage.layout import Mount, NodeLayout
from provd.domain.errors import ClusterFailed
from provd.host_os.apt.replies import named_facts
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

_VOTES = FUNCTIONS + files(__package__).joinpath("votes.sh").read_text()
_VIEW = FUNCTIONS + files(__package__).joinpath("view.sh").read_text()


@frozen(kw_only=True)
class Votes:
    """The votes and the QDevice, as corosync reports them."""

    spare: int
    """How many of the present votes the quorum does not need."""
    qdevice: bool = False
    """Whether a QDevice is configured. The API only shows it if its service runs on the node that answers."""
    qdevice_voters: frozenset[int] = frozenset()
    """The IDs of the nodes that get its vote."""
    qdevice_route: tuple[str, ...] = ()
    """The name and the addresses of its server."""
    qdevice_routers: tuple[str, ...] = ()
    """The first routers on the way to its server."""


@frozen(kw_only=True)
class NodeView(NodeLayout):
    """What a running node reports."""

    runs_ceph: bool = False
    existing: frozenset[str] = frozenset()
    """Those of its `paths` that exist."""


def votes_command() -> str:
    """Return the command that prints corosync's votes and the state of its QDevice."""
    return shell(_VOTES)


def parse_votes(done: Completed) -> Votes:
    facts = named_facts(done)
    present = "".join(facts["present"])
    needed = "".join(facts["needed"])
    if not (present.isdecimal() and needed.isdecimal()):
        raise ClusterFailed("corosync did not report its votes")
    return Votes(
        spare=int(present) - int(needed),
        qdevice=bool(facts["qdevice"]),
        qdevice_voters=frozenset(int(voter) for voter in facts["voter"] if voter.isdecimal()),
        qdevice_route=tuple(dict.fromkeys(filter(None, facts["route"]))),
        qdevice_routers=tuple(dict.fromkeys(facts["router"])),
    )


def view_command(asked: Sequence[str]) -> str:
    """Return the command that prints a node's addresses, mounts and use of Ceph, and resolves paths.

    An entry that begins with `host:` is resolved as a host name.
    """
    return shell(_VIEW, *asked)


def parse_view(done: Completed, asked: Sequence[str]) -> NodeView:
    """Parse the output of `view_command` for the same `asked` paths and host names."""
    facts = named_facts(done)
    by_number = {str(number): query for number, query in enumerate(asked)}

    def answers(fact: str) -> list[tuple[str, str]]:
        lines = (line.partition(" ") for line in facts[fact])
        return [(by_number[number], value) for number, _, value in lines if number in by_number]

    hosts: dict[str, frozenset[str]] = {}
    for host, line in answers("host"):
        name = host.removeprefix("host:")
        hosts[name] = hosts.get(name, frozenset()) | set(line.split()[:1])
    return NodeView(
        runs_ceph=bool(facts["ceph"]),
        addresses=frozenset(re.findall(r" inet6? ([0-9a-f.:]+)", "\n".join(facts["address"]))),
        neighbours=dict(re.findall(r"(?m)^(\S+) .*lladdr (\S+)", "\n".join(facts["neighbour"]))),
        hosts=hosts,
        paths=dict(answers("path")),
        existing=frozenset(path for path, _ in answers("exists")),
        mounts=dict(_mount(line) for line in facts["mount"] if line),
    )


def _mount(line: str) -> tuple[str, Mount]:
    """Parse a line of findmnt into its mount point, and the source, type and server address of the mount."""
    target, source, kind, options = map(_unescape, [*line.split(" "), "", "", ""][:4])
    address = re.search(r"(?:^|,)addr=([^,%]+)", options)
    return target, Mount(source, kind, address[1] if address else "")


def _unescape(text: str) -> str:
    """Decode the hexadecimal escapes that findmnt writes for spaces and for all bytes outside ASCII."""
    raw = re.sub(rb"\\x([0-9a-f]{2})", lambda code: bytes([int(code[1], 16)]), text.encode(errors="replace"))
    return raw.decode(errors="replace")
