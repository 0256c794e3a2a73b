"""Fetches the newest good backup of provd for a recovery."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path

import trio
from attrs import frozen

from provd.admin.self_backup import directory, nodes
from provd.admin.self_backup.contents import require_free_space
from provd.admin.self_backup.file_format import HEAD, BadCopy, OtherKey, copy_of, verify
from provd.admin.self_backup.history import BackupHistory
from provd.admin.self_backup.key import FIELD, CopyKey
from provd.domain.errors import Conflict, Invalid, StoreError
from provd.domain.recovery.paused_replication import WITHOUT_PROVD

OTHER_KEY = "the backups were made with another recovery key. Use the last key of the former provd"

START_NODES = f"Otherwise start the nodes that are off. {WITHOUT_PROVD}".rstrip(".")


@frozen(kw_only=True)
class Fetched:
    """A backup that was downloaded and verified, and where it is from."""

    file: Path
    name: str
    place: str
    skipped: list[str]
    """Notes for the owner on the places and backups that were skipped."""
    passed: list[tuple[str, str]]
    """The name and place of backups that are damaged, or from an outdated state. They may be replaced."""


@frozen
class BackupSources:
    """The nodes and the directory from which a backup can be fetched."""

    open_node: nodes.OpenNode
    nodes: Sequence[str]
    share: str = ""
    """The backup directory, or an empty text if there is none."""

    async def fetch_newest(
        self, key: CopyKey, target: Path, newer_than: BackupHistory | None = None
    ) -> Fetched:
        """Download the newest backup that verifies with `key` to `target`.

        With `newer_than`, only backups of a later state count. Raises `Refused` and `StoreError`.
        """
        listed, problems = await self._list()
        skipped = [f"{place} could not be searched: {problem}" for place, problem in problems.items()]
        files = [
            (name, place, length)
            for place, sizes in listed.items()
            for name, length in sizes.items()
            if newer_than is None or newer_than.is_newer(name, place)
        ]
        copies = sorted((file for file in files if not file[0].endswith(HEAD)), reverse=True)
        passed = list(newer_than.known if newer_than else ())
        with_other_key = []
        for name, place, length in copies:
            require_free_space(target.parent, 2 * length)
            problem = await self._fetch(name, place, length, target)
            try:
                if problem is None:
                    await trio.to_thread.run_sync(verify, target, key)
                    if (last := copy_of(max(files)[0])) > copies[0][0]:
                        skipped.append(f"Skipped {last}: no node that has it could be reached")
                    return Fetched(file=target, name=name, place=place, skipped=skipped, passed=passed)
            except BadCopy as exc:
                problem = str(exc)
                with_other_key.append(isinstance(exc, OtherKey))
                if not isinstance(exc, OtherKey):
                    passed.append((name, place))
            skipped.append(f"Skipped {name} on {place}: {problem}")
        if with_other_key and all(with_other_key):
            raise Invalid(OTHER_KEY, FIELD)
        advice = [START_NODES] if problems.keys() - {self.share} else []
        raise Conflict(
            f"no node has a usable backup{' that is newer than this state' if newer_than else ''}",
            evidence=skipped,
            advice=["If you have a file, use that", *advice],
        )

    async def _list(self) -> tuple[dict[str, dict[str, int]], dict[str, str]]:
        """Return backup file sizes by place and name, and the error of each place that cannot be listed."""
        listed, problems = await nodes.on_each(self.open_node, self.nodes, nodes.list_copies)
        if self.share:
            try:
                listed[self.share] = await directory.list_copies(Path(self.share), directory.FIRST_SECONDS)
            except StoreError as exc:
                problems[self.share] = str(exc)
        return listed, problems

    async def _fetch(self, name: str, place: str, length: int, target: Path) -> str | None:
        """Download a backup from a node or the directory to `target`.

        Return the error, or None on success.
        """
        if place != self.share:
            fetch = partial(nodes.fetch_copy, name=name, length=length, target=target)
            return (await nodes.on_each(self.open_node, [place], fetch, nodes.TRANSFER_SECONDS))[1].get(place)
        try:
            await directory.fetch_copy(Path(place), name, target)
        except StoreError as exc:
            return str(exc)
        return None
