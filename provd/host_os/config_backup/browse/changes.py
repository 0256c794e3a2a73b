"""Compares two saved versions of a file."""

import time
from collections.abc import Iterator, Sequence
from difflib import Match, SequenceMatcher
from itertools import pairwise

import trio
from attrs import frozen

from provd.domain.cluster.config_backup import FileOwner
from provd.domain.errors import NotFound
from provd.domain.text import wording
from provd.domain.text.file_names import escaped
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.browse.browsing import (
    explain_read_errors,
    find,
    from_label,
    kind_of,
    label_of,
    name_of,
    sources,
)
from provd.host_os.config_backup.browse.reading import Saved, SavedFiles
from provd.host_os.config_backup.storage.tar import Entry

LARGEST_TEXT = 1 << 20
MOST_LINES = 20_000
DIFF_SECONDS = 2.0


@frozen
class Version:
    """A file as one archive or configuration backup has it."""

    saved: Saved
    entry: Entry | None
    """The file, or None if that source does not have it."""


@frozen
class Changes:
    """The differences between two saved versions of a file, as descriptions and as a unified diff."""

    new: Saved
    old: Saved | None
    """The source of the older version, or None if there is no other version to compare with."""
    differences: Sequence[str] = ()
    diff: str = ""


async def changes(
    files: SavedFiles, host: FileOwner, path: str, source: str | None, against: str | None
) -> Changes:
    """Compare a host's file in the archive or configuration backup `source` with that in `against`.

    Without `against`, it is compared with the version before `source`. Without both, the result is the file's
    last change. Raises `NotFound`.
    """

    async def version(saved: Saved) -> Version:
        """Return the file as this source has it, without an entry if it is not there."""
        try:
            with explain_read_errors(saved):
                return Version(saved, await files.entry(saved, path))
        except NotFound:
            return Version(saved, None)

    async def chosen(name: str | None) -> Saved:
        """Return the source with exactly this name, even without the file, or else the first that has it."""
        among = sources(files, host, name)
        return among[0] if from_label(name) == name_of(among[0]) else (await find(files, among, path)).saved

    new = await chosen(source)
    if against:
        versions = [await version(saved) for saved in (new, await chosen(against))]
    else:
        among = sources(files, host, source if from_label(source) == kind_of(new) else None)
        among.sort(key=lambda saved: saved.taken_at, reverse=True)
        if from_label(source) == name_of(new):
            versions = _comparable([await version(saved) for saved in among[among.index(new) :]], new)[:2]
        else:
            versions = _comparable([await version(saved) for saved in among], new)
    if all(candidate.entry is None or candidate.entry.is_directory for candidate in versions):
        raise NotFound(f"/{escaped(path)} is not a file in {label_of(new)}")
    if not (pairs := list(pairwise(versions))):
        return Changes(new, None)
    newer, older = next((pair for pair in pairs if pair[0].entry != pair[1].entry), pairs[0])
    return await trio.to_thread.run_sync(compare, path, older, newer)


def _comparable(versions: Sequence[Version], chosen: Saved) -> list[Version]:
    """Return the versions that have the file, that of `chosen`, and those where its absence has a meaning.

    That an archive lacks a file tells nothing. Configuration backups do not cover all folders either, so
    those without the file count only if another one has it.
    """
    is_covered = any(version.entry and kind_of(version.saved) == "snapshot" for version in versions)
    return [
        version
        for version in versions
        if version.entry or version.saved == chosen or (is_covered and kind_of(version.saved) == "snapshot")
    ]


def compare(path: str, old: Version, new: Version) -> Changes:
    """Return how the attributes and content of two versions of a file differ, with a unified diff for text.

    Blocks: call in a worker thread.
    """
    before = old.entry or Entry()
    after = new.entry or Entry()
    if old.entry and new.entry:
        was = _attributes(before)
        now = _attributes(after)
        differences = [f"{name}: {was[name]} → {now[name]}" for name in was if was[name] != now[name]]
    elif "archive" in (kind_of(old.saved), kind_of(new.saved)):
        lacking = [f"{label_of(side.saved)} does not have this file" for side in (old, new) if not side.entry]
        return Changes(new.saved, old.saved, lacking)
    else:
        differences = ["added" if new.entry else "removed"] if old.entry or new.entry else []
    diff = ""
    if before.digest != after.digest:
        differences.append(f"content: {wording.size(before.size)} → {wording.size(after.size)}")
        try:
            hunks = list(_hunks(_lines(old), _lines(new)))
        except _NoDiff as exc:
            differences.append(f"the lines are not compared: {exc}")
        else:
            names = [f"{label_of(side.saved)}/{escaped(path)}" for side in (old, new)]
            diff = "".join(f"{line}\n" for line in (f"--- {names[0]}", f"+++ {names[1]}", *hunks))
    return Changes(new.saved, old.saved, differences, diff)


def owner_of(entry: Entry) -> str:
    """Return the owner of a file as `user:group`, with the numeric ID where it has no name."""
    return one_line(f"{entry.user or entry.uid}:{entry.group or entry.gid}")


def _attributes(entry: Entry) -> dict[str, str]:
    """Return the type, mode, owner, link target, ACL and capabilities of an entry, as texts by label."""
    file_type = "link" if entry.link else "file"
    return {
        "type": "folder" if entry.is_directory else file_type,
        "mode": f"{entry.mode:04o}",
        "owner": owner_of(entry),
        "owner ID": f"{entry.uid}:{entry.gid}",
        "link": escaped(entry.link) or "none",
        "ACL": one_line(entry.acl.replace("\n", ","), 2000) or "none",
        "capabilities": entry.capabilities or "none",
    }


class _NoDiff(Exception):
    """The lines of two files cannot be compared. The message says why."""


def _lines(version: Version) -> list[bytes]:
    """Return the lines of a file with their line ends, or none if the file is absent.

    Raises `_NoDiff` if it is binary, too large, or has too many lines.
    """
    if version.entry is None:
        return []
    if version.entry.size > LARGEST_TEXT:
        raise _NoDiff(f"the file is larger than {wording.size(LARGEST_TEXT)}")
    with explain_read_errors(version.saved):
        content = version.entry.content
    if b"\0" in content:
        raise _NoDiff("the file is binary")
    *lines, rest = content.split(b"\n")
    if len(lines) > MOST_LINES:
        raise _NoDiff(f"the file has more than {MOST_LINES} lines")
    return [line + b"\n" for line in lines] + ([rest] if rest else [])


class _Matcher(SequenceMatcher[bytes]):
    """A `SequenceMatcher` that raises `_NoDiff` after `DIFF_SECONDS` of CPU time.

    `difflib.unified_diff` has no such limit, and its time can grow with the cube of the lines.
    """

    def __init__(self, old: Sequence[bytes], new: Sequence[bytes]) -> None:
        super().__init__(None, old, new)
        self._deadline = time.thread_time() + DIFF_SECONDS

    def find_longest_match(
        self, alo: int = 0, ahi: int | None = None, blo: int = 0, bhi: int | None = None
    ) -> Match:
        if time.thread_time() >= self._deadline:
            raise _NoDiff("too many have changed")
        return super().find_longest_match(alo, ahi, blo, bhi)


def _hunks(old: Sequence[bytes], new: Sequence[bytes]) -> Iterator[str]:
    """Yield the lines of a unified diff, without the two file headers."""

    def extent(start: int, end: int) -> str:
        """Format a range of lines as `start,count` for the header of a hunk."""
        return f"{start + (end > start)},{end - start}"

    for group in _Matcher(old, new).get_grouped_opcodes():
        yield f"@@ -{extent(group[0][1], group[-1][2])} +{extent(group[0][3], group[-1][4])} @@"
        for tag, old_start, old_end, new_start, new_end in group:
            yield from _diff_lines(" " if tag == "equal" else "-", old[old_start:old_end])
            if tag != "equal":
                yield from _diff_lines("+", new[new_start:new_end])


def _diff_lines(sign: str, lines: Sequence[bytes]) -> Iterator[str]:
    """Yield each line as a printable line of a diff, with `sign` in front. Marks a missing final newline."""
    for line in lines:
        text = line.removesuffix(b"\n").decode(errors="backslashreplace")
        yield sign + "\t".join(one_line(part, 10 * LARGEST_TEXT) for part in text.split("\t"))
        if not line.endswith(b"\n"):
            yield "\\ No newline at end of file"
