"""The start of a device in a ZFS pool, in the format of OpenZFS (vdev_label.c, nvpair.c)."""

import struct
from collections.abc import Mapping

UBERBLOCK = struct.pack("<Q", 0x00BAB10C).ljust(1 << 10, b"\0")


def zfs_label(vdev: Mapping[str, object], *, txg: int = 40) -> bytes:
    """`vdev` describes its mirror or RAIDZ, which is the only one of the pool rpool."""
    values = {"version": 5000, "name": "rpool", "state": 0, "txg": txg, "pool_guid": 7, "top_guid": 8}
    label = b"\1\1\0\0" + _list(values | {"guid": 9, "vdev_children": 1, "vdev_tree": vdev})
    return (bytes(16 << 10) + label).ljust(128 << 10, b"\0") + UBERBLOCK * 128


def vdev(kind: str, disks: int, **more: int) -> Mapping[str, object]:
    return {"type": kind, **more, "create_txg": 4, "children": [{"type": "disk", "create_txg": 4}] * disks}


def _text(text: str) -> bytes:
    return struct.pack(">I", len(text)) + text.encode() + bytes(-len(text) % 4)


def _list(values: Mapping[str, object]) -> bytes:
    pairs = (_text(name) + _value(value) for name, value in values.items())
    sized = b"".join(struct.pack(">II", len(pair) + 8, len(pair) + 8) + pair for pair in pairs)
    return struct.pack(">II", 0, 1) + sized + bytes(8)


def _value(value: object) -> bytes:
    if isinstance(value, int):
        return struct.pack(">IIQ", 8, 1, value)
    if isinstance(value, str):
        return struct.pack(">II", 9, 1) + _text(value)
    if isinstance(value, Mapping):
        return struct.pack(">II", 19, 1) + _list(value)
    assert isinstance(value, list)
    return struct.pack(">II", 20, len(value)) + b"".join(map(_list, value))
