"""The model of temporary changes. Each is a *hold*: a row that is written before the change.

A feature defines a `HoldKind`, and takes holds in its steps. The undo of an operation, its cancel dialog, a
repair, the alerts, the removal of a host and a disconnection only loop over the rows.
"""

from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping
from itertools import groupby

from attrs import frozen

from provd.domain.hosts import HostId
from provd.operations.context import Context
from provd.proxmox.context import OperationContext
from provd.store import holds, hosts, unfinished_steps
from provd.store.cluster import nodes
from provd.store.database import Db
from provd.store.holds import Hold

_KINDS: dict[str, HoldKind] = {}


@frozen
class Holds:
    """The holds of one kind that one unfinished step of a host lists."""

    kind: HoldKind
    node: str
    """The host's name in the cluster."""
    rows: tuple[Hold, ...]

    @property
    def host_id(self) -> HostId:
        return self.rows[0].host_id

    @property
    def step(self) -> str:
        return self.rows[0].step

    @property
    def originals(self) -> dict[str, str]:
        """The original value of each subject, with guests in the order of their IDs."""
        rows = sorted(self.rows, key=lambda row: (len(row.subject), row.subject))
        return {row.subject: row.original for row in rows}

    @property
    def subjects(self) -> str:
        return ", ".join(self.originals)


@frozen(kw_only=True, eq=False)
class HoldKind:
    """One kind of temporary change. Defining it registers it."""

    name: str
    """It is stored, so it never changes."""
    describe: Callable[[Db, Holds], str]
    """Returns a sentence that says what is changed."""
    command: Callable[[Db, Holds], str]
    """Returns a sentence without a full stop, with the command that releases the holds without provd."""
    release: Callable[[Context, Holds], Awaitable[object]] | None
    """Undoes the change, and must be safe to repeat. The rows go if it returns.

    It raises `Incomplete` if they stay, without a text if that is no failure. None: a failed operation leaves
    them, and `step` releases them in a repair.
    """
    step: str = ""
    """The step of `REPAIRS` that resolves them. Without one, a repair calls `release`."""
    seconds: float = 30
    """The time limit of `release`."""
    needs_node: bool = False
    """Whether `release` and `command` only work while the cluster has the node with its old system."""
    command_without_node: Callable[[Db, Holds], str] | None = None
    """Replaces `command` once the node has left its cluster."""
    on_cancel: Callable[[Context, Holds], str] | None = None
    """Returns the sentence for the cancel dialog, if `describe` says too little."""
    order: int = 50
    """Kinds with a lower number are released first."""
    instead_of_dismissal: str = ""
    """If set, the owner cannot dismiss the holds, which would do unnoticed harm, and gets this advice."""
    takes_from_ha: bool = False
    """Whether the subjects are services that HA ignores, each with its former state."""

    def __attrs_post_init__(self) -> None:
        assert self.name not in _KINDS, f"two kinds of holds are called {self.name}"
        _KINDS[self.name] = self

    async def take(self, context: OperationContext, originals: Mapping[str, str], step: str = "") -> None:
        """Record that provd is about to change these subjects. Call it before the change."""
        await context.app_state.change(lambda change: self.put(change.db, context.host_id, originals, step))

    def put(
        self, db: Db, host_id: HostId, originals: Mapping[str, str], step: str = "", *, replaces: bool = False
    ) -> None:
        """Do what `take` does, in a transaction. The running step also takes over those of earlier attempts.

        A `step` lists them apart from the others of their kind.
        """
        step = step or self.step or self.name
        if originals:
            holds.put(db, host_id, step, self.name, originals, replaces=replaces)
        if holds.select(db, host_id=host_id, kind=self.name, step=step):
            holds.give_to_running_step(db, host_id, step, self.name)
            _describe_step(db, host_id, step)

    def drop(self, db: Db, host_id: HostId, subjects: Collection[str], step: str = "") -> None:
        """Forget the holds on these subjects. The last one resolves its unfinished step."""
        step = step or self.step or self.name
        rows = holds.select(db, host_id=host_id, kind=self.name, step=step)
        if gone := [row for row in rows if row.subject in subjects]:
            holds.delete(db, gone)
            _describe_step(db, host_id, step)

    def of(self, context: OperationContext, step: str = "") -> dict[str, str]:
        """Return the original value of each subject that is held for the operation's host."""
        found = context.store.read(lambda db: of_host(db, context.host_id))
        wanted = (self, step or self.step or self.name)
        return next((held.originals for held in found if (held.kind, held.step) == wanted), {})


def of_host(db: Db, host_id: HostId) -> list[Holds]:
    """Return the host's holds in the order of their release."""
    if not (rows := holds.select(db, host_id=host_id)):
        return []
    hostname = hosts.get(db, host_id).hostname
    node = next((known.name for known in nodes.everyone(db) if known.name.lower() == hostname), hostname)

    def place(row: Hold) -> tuple[int, str, str]:
        return _KINDS[row.kind].order, row.kind, row.step

    groups = groupby(sorted(rows, key=place), key=place)
    return [Holds(_KINDS[kind], node, tuple(group)) for (_, kind, _), group in groups]


def without_step(db: Db, host_id: HostId) -> list[Holds]:
    """Return the host's holds for which a repair has no step of their own."""
    return [held for held in of_host(db, host_id) if not held.kind.step]


def messages(db: Db, host_id: HostId) -> list[str]:
    """Return the messages of the host's unfinished steps that list holds."""
    steps = {row.step for row in holds.select(db, host_id=host_id)}
    return [entry.message for entry in unfinished_steps.of(db, host_id) if entry.step in steps]


def commands(db: Db, host_id: HostId, *, has_node: bool) -> Iterator[str]:
    """Yield the sentences with the commands that release the host's holds without provd, in their order."""
    for held in of_host(db, host_id):
        kind = held.kind
        without_node = kind.command_without_node or (None if kind.needs_node else kind.command)
        command = kind.command if has_node else without_node
        if command is not None and (sentence := command(db, held)):
            yield sentence


async def release(context: Context, held: Holds) -> None:
    """Release these holds, and forget them. Raises `Incomplete` if they stay, and errors of the cluster."""
    assert held.kind.release is not None, "only a step releases them"
    await held.kind.release(context, held)
    await context.app_state.change(
        lambda change: held.kind.drop(change.db, held.host_id, held.originals, held.step)
    )


def _describe_step(db: Db, host_id: HostId, step: str) -> None:
    """Write what its holds say into an unfinished step, or resolve it if it has none."""
    sentences = [held.kind.describe(db, held) for held in of_host(db, host_id) if held.step == step]
    if sentences:
        unfinished_steps.put(db, host_id, step, " ".join(sentences))
    else:
        unfinished_steps.resolve(db, host_id, step)
