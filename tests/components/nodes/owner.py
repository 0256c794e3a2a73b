"""Draws the changes for a node, makes them, and remembers which of them has written each file."""

import os
import re
import stat
from collections.abc import Iterator, Sequence
from pathlib import Path
from random import Random

from attrs import Factory, define

from components.nodes.change import HELPERS, Change
from components.nodes.node import Node
from components.nodes.settings import SETTINGS
from components.nodes.software import NO_SUBSCRIPTION, SOFTWARE

CHANGES = {change.name: change for change in (*SOFTWARE, *SETTINGS)}


def draw(random: Random, share: float) -> list[Change]:
    return [change for change in CHANGES.values() if random.random() < share]


@define
class Owner:
    changes: list[Change] = Factory(list)
    _writers: dict[str, tuple[int, str]] = Factory(dict)
    """The time of the last write to each path, and the name of the change."""

    def customize(self, node: Node, changes: Sequence[Change], seed: str) -> None:
        """A change makes the same choices for the same seed, whichever others there are."""
        self._record(node, "")
        for change in (NO_SUBSCRIPTION, *changes):
            node.sh(f"{HELPERS}n={Random(f'{seed} {change.name}').randrange(10**6)}\n{change.script}")
            self.changes.append(change)
            self._record(node, change.name)
        node.restart()
        node.sh("apt-get -q --error-on=any update")  # Proxmox VE does this each day.
        assert not self.broken_pairs(node)

    def broken_pairs(self, node: Node) -> list[Change]:
        check = HELPERS + "({}\n) >/dev/null 2>&1 || echo broken"
        return [
            change for change in self.changes if change.pair and node.sh(check.replace("{}", change.pair))
        ]

    def let_time_pass(self, node: Node) -> None:
        node.sh(HELPERS + "\n".join(change.later for change in self.changes))

    def cause(self, subject: str) -> str:
        """The change that has written a path, installed a package, or has the name in its script."""
        subject = subject.rstrip("/").rpartition(" in ")[2]  # A membership is `USER in GROUP`.
        for path in (subject, f"/var/lib/dpkg/info/{subject}.list"):
            if name := self._writers.get(path, (0, ""))[1]:
                return name
        word = re.compile(rf"(?<![\w/-]){re.escape(subject)}(?![\w-])")
        named = (change.name for change in self.changes if word.search(change.script + change.pair))
        return subject if subject in CHANGES else next(named, "unknown")

    def _record(self, node: Node, name: str) -> None:
        for path, time in _written(node.root.with_name("changes")):
            if self._writers.get(path, (0, ""))[0] != time:
                self._writers[path] = (time, name)


def _written(directory: Path | str, prefix: str = "") -> Iterator[tuple[str, int]]:
    with os.scandir(directory) as entries:
        for entry in entries:
            path = f"{prefix}/{entry.name}"
            if path not in ("/var/log", "/var/spool/postfix", "/var/tmp"):  # Their files come and go.
                found = entry.stat(follow_symlinks=False)
                # The marks for deleted files share one inode, and so its time.
                yield path, 1 if stat.S_ISCHR(found.st_mode) else found.st_ctime_ns
                if entry.is_dir(follow_symlinks=False):
                    yield from _written(entry.path, path)
