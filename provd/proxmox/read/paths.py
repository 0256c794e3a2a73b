"""Decides how paths of Proxmox VE's API are read: through the API, or with one program on a node.

A request takes milliseconds, and each start of Proxmox's Perl almost two seconds. But the API silently omits
what a token may not see. It never lists backups or volumes for provd's token, and its quorum can lag.
"""

import json
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from functools import partial
from typing import Any, Self

import trio
from attrs import Factory, frozen

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.api.client import HA_STATUS, ApiClient
from provd.proxmox.api.responses import NodeRefused, parse_rows, rows, unexpected, with_underscores
from provd.proxmox.read.cache import SharedAnswers
from provd.proxmox.read.guests import Run, output_of
from provd.proxmox.ssh.shell import shell

RESOURCES = "/cluster/resources"
STORAGES = "/storage"
REPLICATION = "/cluster/replication"
BACKUP_JOBS = "/cluster/backup"
OPTIONS = "/cluster/options"
HA_GROUPS = "/cluster/ha/groups"
HA_RULES = ("/cluster/ha/rules", HA_GROUPS)
"""A release may have only one of them."""
MAPPINGS = {kind: f"/cluster/mapping/{kind}" for kind in ("pci", "usb", "dir")}

BY_API = frozenset(
    {RESOURCES, STORAGES, REPLICATION, BACKUP_JOBS, OPTIONS, HA_STATUS, *HA_RULES, *MAPPINGS.values()}
)
"""The paths for which the contract proves that an auditor gets the same current answer as root on a node."""
AUDITOR = ("Datastore.Audit", "Mapping.Audit", "Pool.Audit", "Sys.Audit", "VM.Audit")
API_SECONDS = 5.0
"""After this time a node is asked instead."""

NO_SUCH_PATH = "No 'get' handler defined"
"""The words of pvesh."""

# pvesh loads the API for each path, and this loads it once. A path can end in `?name=value`.
# A handler forwards nothing, so a path of another node would get the data of this one.
GET_ALL = r"""
use JSON; use PVE::API2; use PVE::RPCEnvironment;
PVE::RPCEnvironment->setup_default_cli_env();
$| = 1;
my %options = map { $_ => 1 } qw(ascii allow_nonref allow_blessed convert_blessed);
for my $path (@ARGV) {
    my ($route, %parameters) = split /[?=]/, $path, 3;
    my ($class, $method) = PVE::API2->find_handler("GET", $route, \%parameters);
    my $answer = eval { to_json(scalar $class->handle($method, \%parameters), \%options) } // "$@";
    $answer = "No 'get' handler defined for '$path'" if !$class || !$method;
    print "$path ", $answer =~ tr/\n/ /r, "\n";
}
"""

# The Perl modules are no stable interface, so pvesh takes over if they fail.
_ON_NODE = r"""
export LC_ALL=C
get_all="$1"
shift
perl -e "$get_all" "$@" || for path; do
    printf '%s %s\n' "$path" "$(pvesh get "$path" --output-format json 2>&1 | tr '\n' ' ')"
done
"""


@frozen
class Answers:
    """The reply for each of some API paths: JSON, or an error. `asked` names the source in messages."""

    texts: Mapping[str, str]
    asked: str

    @classmethod
    def parse(cls, output: str, asked: str) -> Self:
        """Parse output in which each line is a path and its reply."""
        return cls(dict(line.partition(" ")[::2] for line in output.split("\n")), asked)

    def text(self, path: str) -> str:
        """Return the reply for a path, or an empty string if there is none."""
        return self.texts.get(path, "").strip(" ")

    def is_unsupported(self, path: str) -> bool:
        """Whether the node replied that its release does not have this API path."""
        return NO_SUCH_PATH in self.text(path)

    def data(self, path: str) -> Any:
        """Return the reply for `path`, with underscores in its keys. Raises `ClusterFailed`."""
        try:
            return json.loads(self.text(path), object_hook=with_underscores)
        except (ValueError, RecursionError) as exc:
            raise unexpected(self.asked, f"no JSON for {path}: {one_line(self.text(path))}") from exc

    async def get(self, path: str) -> Any:
        """Return `data`, for a parser that can also use `ApiClient.get`."""
        await trio.lowlevel.checkpoint()
        return self.data(path)

    def table[T](self, shape: type[T], path: str) -> list[T]:
        """Parse the JSON reply for `path` as a list of `shape`. Raises `ClusterFailed`."""
        return parse_rows(shape, self.data(path), self.asked + path)


@frozen(eq=False)
class ApiReader:
    """Reads the paths in `BY_API` for one observation, each only once."""

    api: ApiClient
    _shared: SharedAnswers = Factory(SharedAnswers)

    async def read(self, paths: Collection[str]) -> Answers | None:
        """Return the replies, or None if the API fails or may give incomplete ones."""
        with trio.move_on_after(API_SECONDS), suppress(ClusterFailed):
            if BY_API.issuperset(paths) and await self._shared.get("privileges", self._sees_everything):
                texts = {path: await self._shared.get(path, partial(self._text, path)) for path in paths}
                return Answers(texts, self.api.node_name)
        return None

    async def _text(self, path: str) -> str:
        try:
            return json.dumps(await self.api.get(path))
        except NodeRefused as exc:
            if exc.status == 501:
                return NO_SUCH_PATH
            if (path, exc.status) == (HA_GROUPS, 500):  # They were migrated to rules.
                return str(exc)
            raise

    async def _sees_everything(self) -> bool:
        """Whether the login is root, or an auditor on each path that has an ACL.

        The permissions omit a path on which the login has none, so the ACLs have to name it.
        """
        if self.api.is_root:
            return True
        [granted] = rows([await self.api.get(path := "/access/permissions")], self.api.name + path)
        entries = rows(await self.api.get(path := "/access/acl"), self.api.name + path)
        places = {"/", *granted, *(str(entry.get("path")) for entry in entries)}
        # 0 means without propagation.
        return all(
            isinstance(privileges := granted.get(place), dict) and privileges.get(name) in (1, "1")
            for place in places
            for name in AUDITOR
        )


async def read_paths(
    run: Run, paths: Collection[str], api: ApiReader | None = None, asked: str = "the cluster"
) -> Answers:
    """Read these paths through `api` if that can answer all of them, and else with one program by `run`.

    A path of a node has to be one of the node behind `run`. Raises `ClusterFailed` and `SshFailed`.
    """
    answers = await api.read(paths) if api is not None else None
    return answers or Answers.parse(await output_of(run, paths_command(paths)), asked)


def paths_command(paths: Iterable[str]) -> str:
    """Return the command that prints the output for `Answers.parse`."""
    return shell(_ON_NODE, GET_ALL, *paths)
