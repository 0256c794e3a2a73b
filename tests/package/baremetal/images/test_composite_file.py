"""Slices of a virtual file equal slices of its content."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from provd.baremetal.images.composite_file import CompositeFile, Extent, Part

DISK = {Path("/a"): bytes(range(100)), Path("/b"): bytes(range(100, 250))}


def extents() -> st.SearchStrategy[Extent]:
    return st.sampled_from(sorted(DISK)).flatmap(
        lambda path: st.tuples(st.integers(0, len(DISK[path])), st.integers(0, len(DISK[path]))).map(
            lambda ends: Extent(path, min(ends), max(ends) - min(ends))
        )
    )


def content(parts: tuple[Part, ...]) -> bytes:
    return b"".join(
        DISK[part.path][part.offset : part.offset + part.length] if isinstance(part, Extent) else part
        for part in parts
    )


@given(st.lists(st.binary(max_size=50) | extents(), max_size=6), st.data())
def test_a_slice_has_the_bytes_of_the_whole(parts: list[Part], data: st.DataObject) -> None:
    """For any parts and range. No part is empty."""
    file = CompositeFile(tuple(parts), '"x"')
    whole = content(file.parts)
    assert file.size == len(whole)
    start = data.draw(st.integers(0, file.size))
    end = data.draw(st.integers(start, file.size))
    cut = file.slice(start, end)
    assert content(cut) == whole[start:end]
    assert all(len(part) for part in cut)


@pytest.mark.parametrize(("start", "end"), [(-1, 2), (0, 11), (3, 2), (11, 11)])
def test_rejects_ranges_outside_the_file(start: int, end: int) -> None:
    """An invalid range raises ValueError."""
    with pytest.raises(ValueError, match="not within a file of 10 bytes"):
        CompositeFile((b"0123", Extent(Path("/a"), 0, 6)), '"x"').slice(start, end)
