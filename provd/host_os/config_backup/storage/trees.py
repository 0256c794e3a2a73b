"""Stores entries as a tree of chunks, and reads them again. All functions block.

The list of a tree has one line of JSON for each entry, with the IDs of the chunks of its content.
"""

import json
import re
import zlib
from collections.abc import Iterable, Iterator
from functools import partial
from hashlib import sha256

from provd.host_os.config_backup.storage.spool import CHUNK, SpooledContent
from provd.host_os.config_backup.storage.tar import Entry
from provd.store.host_os.content import ChunkReader, Writer

SHORTEST_LIST_CHUNK = 1 << 12
LINES_PER_CHUNK = 64
"""How many lines a chunk of a list has on average, after it has reached the shortest size."""

_STORED = "mode link is_directory user group uid gid acl default_acl capabilities modified"
"""The fields of `Entry` in a line. Those with their default are left out."""
_DEFAULTS = {name: getattr(Entry(), name) for name in _STORED.split()}
_LINE = re.compile(rb"[^\n\0]{1,4096}[\n\0]?|[\n\0]+")


def write(writer: Writer, entries: Iterable[tuple[str, Entry, Iterable[bytes]]]) -> int:
    """Store entries, each given with its path and content, as a new tree, and return the tree's ID."""
    lines = (_store_entry(writer, *item) for item in entries)
    return writer.finish([writer.put(chunk) for chunk in _cut(lines)])


def read(reader: ChunkReader, tree: int, seen: set[bytes] | None = None) -> Iterator[tuple[str, Entry]]:
    """Yield the paths and entries of a tree, in the order of writing. An entry reads its content on demand.

    `seen` collects the chunks of the list, and those in it are left out. Versions share most of their list,
    so a search through all of them costs little more than through one.

    This function and the entries raise `ContentDamaged`, `OtherSealingKey` and `StoreUnavailable`.
    """
    for chunk_id in reader.root(tree):
        if seen is not None and chunk_id in seen:
            continue
        for line in reader.chunk(chunk_id).splitlines():
            path, fields, size, digest, ids = json.loads(line)
            yield path, Entry(SpooledContent(size, digest, partial(_pieces, reader, ids)), **fields)
        if seen is not None:
            seen.add(chunk_id)


def list_pieces(content: Iterable[bytes]) -> Iterator[bytes]:
    """Split a listing into chunks, so that a new or removed line changes only the chunk around it."""
    return _cut(line[0] for piece in _at_line_ends(content) for line in _LINE.finditer(piece))


def _at_line_ends(pieces: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the same bytes, split so that each piece ends after a newline or null byte where it has one."""
    rest = b""
    for piece in pieces:
        end = max(piece.rfind(b"\n"), piece.rfind(b"\0")) + 1 or len(piece)
        yield rest + piece[:end]
        rest = piece[end:]
    yield rest


def _cut(lines: Iterable[bytes]) -> Iterator[bytes]:
    """Group lines into chunks. A line's checksum, not its position, decides whether a chunk ends after it."""
    chunk = bytearray()
    for line in lines:
        chunk += line
        is_end = len(chunk) >= SHORTEST_LIST_CHUNK and zlib.crc32(line) % LINES_PER_CHUNK == 0
        if is_end or len(chunk) >= CHUNK // 2:
            yield bytes(chunk)
            chunk.clear()
    if chunk:
        yield bytes(chunk)


def _store_entry(writer: Writer, path: str, entry: Entry, content: Iterable[bytes]) -> bytes:
    """Store the content of an entry as chunks, and return its line of JSON for the tree's list."""
    size = 0
    digest = sha256()
    ids = []
    for piece in content:
        size += len(piece)
        digest.update(piece)
        ids.append(writer.put(piece).hex())
    fields = {name: value for name, usual in _DEFAULTS.items() if (value := getattr(entry, name)) != usual}
    return json.dumps([path, fields, size, digest.hexdigest(), ids], separators=(",", ":")).encode() + b"\n"


def _pieces(reader: ChunkReader, ids: Iterable[str]) -> Iterator[bytes]:
    """Yield the content of the chunks with these hexadecimal IDs."""
    return (reader.chunk(bytes.fromhex(chunk_id)) for chunk_id in ids)
