"""Formats values for people."""

from collections.abc import Collection, Sized
from datetime import datetime

UNITS = ((1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB"))


def capitalized(sentence: str, names: Collection[str] = ()) -> str:
    """Return the sentence with a capital first letter, unless it begins with a name like pve3 or provd.

    A name without a digit is only recognized if it is among `names`.
    """
    word = sentence.partition(" ")[0].removesuffix("'s").rstrip(":,.")
    is_name = word.startswith("provd") or word in names or any(letter.isdigit() for letter in word)
    return sentence if is_name else sentence[:1].upper() + sentence[1:]


def size(count: int) -> str:
    """Format a number of bytes, like `275 KiB` or `1.7 GiB`."""
    unit, name = next(((unit, name) for unit, name in UNITS if count >= unit), (1, "bytes"))
    return f"{count / unit:.3g} {name}" if count < 1000 * unit else f"{count // unit} {name}"


def release(numbers: tuple[int, ...]) -> str:
    """Format a release, like `9.2` for (9, 2)."""
    return ".".join(map(str, numbers))


def guest_label(kind: str, vmid: int, name: str) -> str:
    """Return a guest as Proxmox VE names it, like `CT 101 (files)`. `kind` is `lxc`, `qemu` or empty."""
    noun = {"lxc": "CT", "qemu": "VM"}.get(kind, "guest")
    return f"{noun} {vmid} ({name})" if name else f"{noun} {vmid}"


def age(moment: datetime, at: datetime) -> str:
    """Format the time from `moment` to `at` as a duration, rounded to minutes and at least one."""
    return duration(max(1, round((at - moment).total_seconds() / 60)) * 60)


def duration(seconds: float) -> str:
    """Format seconds for people, like `40 s`, `3 min 5 s`, `9 h` or `4 days`."""
    if seconds >= 2 * 3600:
        hours = round(seconds / 3600)
        return f"{hours} h" if hours < 48 else f"{round(hours / 24)} days"
    minutes, rest = divmod(round(seconds), 60)
    if not minutes:
        return f"{rest} s"
    return f"{minutes} min {rest} s" if rest else f"{minutes} min"


def ending(outcome: str | None, detail: str) -> str:
    """Combine an outcome with its detail, like `done`, `failed: no answer` or `cancelled by anna`."""
    return detail if detail.startswith(f"{outcome} by ") else ": ".join(filter(None, [outcome, detail]))


def listed(names: Collection[str], most: int = 6) -> str:
    """Join up to `most` names with commas and count the rest, like `a, b and 3 more`."""
    shown = list(names)[:most]
    rest = len(names) - len(shown)
    return ", ".join(shown) + (f" and {rest} more" if rest else "")


def counted(items: Sized | int, noun: str) -> str:
    """Return the count with the noun in singular or plural, like `1 guest` or `2 guests`."""
    number = items if isinstance(items, int) else len(items)
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"
