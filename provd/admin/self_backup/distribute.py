"""Sends a backup of provd to a few nodes, the holders, and only its header to the others.

The header has the SSH key with which a recovery from that node reaches the holders.
"""

from collections.abc import Collection, Mapping
from functools import partial
from pathlib import Path

from attrs import frozen

from provd.admin.self_backup import nodes
from provd.admin.self_backup.file_format import HEAD, copy_of
from provd.admin.self_backup.history import BackupHistory
from provd.system.ssh.ssh_client import Session

HOLDERS = 3
"""The number of nodes that get the whole backup."""


@frozen(kw_only=True)
class BackupSurvey:
    """Which backup files of provd the nodes have."""

    files: Mapping[str, Collection[str]]
    """The file names on each node that has responded."""
    problems: Mapping[str, str]
    """The error of each other node that is online."""
    elsewhere: Collection[str]
    """The nodes on which provd is known not to run."""

    def is_served(self, history: BackupHistory) -> bool:
        """Whether enough nodes have the latest backup, and the others only its header."""
        own = [history.own(names, node) for node, names in self.files.items()]
        last = max((copy_of(name) for names in own for name in names), default="")
        others = [names for names in own if last not in names]
        is_enough = len(own) - len(others) == min(HOLDERS, len(own))
        return is_enough and all(names == [last + HEAD] for names in others)

    def ranked(self, history: BackupHistory, present: Collection[str]) -> list[str]:
        """Return the nodes that have responded, those best suited to hold a backup first.

        The `present` holders stay, unless provd runs there.
        """

        def rank(node: str) -> tuple[bool, bool, bool, str]:
            """Return the sort key: first nodes on which provd does not run, then present holders, then nodes
            with a whole backup.
            """
            has_none = all(name.endswith(HEAD) for name in history.own(self.files[node], node))
            return node not in self.elsewhere, node not in present, has_none, node

        return sorted(self.files, key=rank)


async def spread(
    open_node: nodes.OpenNode,
    copy: Path,
    survey: BackupSurvey,
    history: BackupHistory,
    present: Collection[str],
) -> tuple[list[str], dict[str, str]]:
    """Upload the backup to the best `HOLDERS` nodes and its header to the others. Return the holders, and the
    errors by node.

    The next node takes the place of one that fails. A former holder loses its backups only after all holders
    have verified this one.
    """

    async def put(name: str, node: str, session: Session) -> None:
        """Upload the backup or its header to a node that lacks it, and delete the files that it replaces."""
        if name not in survey.files[node]:
            await (nodes.put_copy if name == copy.name else nodes.put_head)(session, copy)
        await nodes.remove_copies(session, history.replaced(name, node, survey.files[node]))

    async def send(name: str, to: list[str], seconds: float) -> list[str]:
        """Upload the file to the nodes `to`, record their errors, and return those on which it succeeded."""
        done, failed = await nodes.on_named(
            open_node, {node: partial(put, name, node) for node in to}, seconds
        )
        problems.update(failed)
        for node in done:
            problems.pop(node, None)
        return list(done)

    waiting = survey.ranked(history, present)
    holders = list[str]()
    problems = dict(survey.problems)
    while waiting and (count := HOLDERS - len(holders)):
        holders += await send(copy.name, waiting[:count], nodes.TRANSFER_SECONDS)
        del waiting[:count]
    if len(holders) == HOLDERS:
        await send(
            copy.name + HEAD, [node for node in survey.files if node not in holders], nodes.BRIEF_SECONDS
        )
    return holders, problems
