"""Sends a copy to a few nodes, and only its head to the others.

The head has the SSH key with which a recovery from that node reaches the holders.
"""

from collections.abc import Collection, Mapping
from functools import partial
from pathlib import Path

from attrs import frozen

from provd.admin.self_backup import nodes
from provd.admin.self_backup.file_format import HEAD, copy_of
from provd.admin.self_backup.history import History
from provd.system.ssh import Session

HOLDERS = 3


@frozen(kw_only=True)
class Survey:
    files: Mapping[str, Collection[str]]
    """Of each node that has answered."""
    problems: Mapping[str, str]
    """Of the other nodes that are online."""
    elsewhere: Collection[str]
    """The nodes on which provd is known not to run."""

    def is_served(self, history: History) -> bool:
        """Whether enough nodes have the last copy, and the others its head."""
        own = [history.own(names, node) for node, names in self.files.items()]
        last = max((copy_of(one) for names in own for one in names), default="")
        others = [names for names in own if last not in names]
        is_enough = len(own) - len(others) == min(HOLDERS, len(own))
        return is_enough and all(names == [last + HEAD] for names in others)

    def ranked(self, history: History, present: Collection[str]) -> list[str]:
        """The best holders come first. The `present` ones stay, unless provd runs there."""

        def rank(node: str) -> tuple[bool, bool, bool, str]:
            has_none = all(one.endswith(HEAD) for one in history.own(self.files[node], node))
            return node not in self.elsewhere, node not in present, has_none, node

        return sorted(self.files, key=rank)


async def spread(
    open_node: nodes.OpenNode, copy: Path, survey: Survey, history: History, present: Collection[str]
) -> tuple[list[str], dict[str, str]]:
    """The holders, and the errors by node. The next node takes the place of one that fails.

    A former holder loses its copies only after all holders have verified this one.
    """

    async def put(name: str, node: str, session: Session) -> None:
        if name not in survey.files[node]:
            await (nodes.put_copy if name == copy.name else nodes.put_head)(session, copy)
        await nodes.remove_copies(session, history.replaced(name, node, survey.files[node]))

    async def send(name: str, to: list[str], seconds: float) -> list[str]:
        done, failed = await nodes.on_named(open_node, {one: partial(put, name, one) for one in to}, seconds)
        problems.update(failed)
        for node in done:
            problems.pop(node, None)
        return list(done)

    waiting, holders, problems = survey.ranked(history, present), list[str](), dict(survey.problems)
    while waiting and (count := HOLDERS - len(holders)):
        holders += await send(copy.name, waiting[:count], nodes.TRANSFER_SECONDS)
        del waiting[:count]
    if len(holders) == HOLDERS:
        await send(copy.name + HEAD, [one for one in survey.files if one not in holders], nodes.BRIEF_SECONDS)
    return holders, problems
