"""Decides whether an operation may destroy something without an override.

Scripts, the API and timers read no warning, so a warning never announces the loss of the owner's data.
"""

from collections.abc import Iterable, Sequence
from enum import Enum, auto

from attrs import frozen

from provd.domain.checks import Check, Result


class Nature(Enum):
    """What kind of thing an operation destroys."""

    OWN = auto()
    """The owner's data, such as files, volumes, backups, snapshots and added packages."""
    UNREAD = auto()
    """A system or disk that provd could not read. It may hold anything."""
    RENEWABLE = auto()
    """What can be downloaded or set up again, such as ISO images, templates, caches and logs."""


@frozen
class Loss:
    """Something that an operation destroys."""

    message: str
    """Sentences that name it."""
    nature: Nature = Nature.OWN
    advice: str = ""
    """How to keep it."""
    evidence: str = ""
    has_copy: bool = False


def needs_override(nature: Nature, *, has_copy: bool = False) -> bool:
    """Whether only the owner may decide to destroy such a thing."""
    return nature is not Nature.RENEWABLE and not has_copy


def check_losses(name: str, losses: Sequence[Loss]) -> Check | None:
    """Return the check `name` for what an operation destroys, or None if that is nothing.

    It blocks if one of the losses needs an override, and then names only those. Otherwise it is a warning.
    """
    if not losses:
        return None
    serious = [loss for loss in losses if needs_override(loss.nature, has_copy=loss.has_copy)]
    if not serious:
        result = Result.WARNING
    else:
        result = Result.BLOCKED if any(loss.nature is Nature.OWN for loss in serious) else Result.UNKNOWN
    named = serious or losses
    return Check(
        name,
        result,
        _joined(loss.message for loss in named),
        _joined((loss.evidence for loss in named), "; "),
        _joined(loss.advice for loss in named),
    )


def _joined(texts: Iterable[str], separator: str = " ") -> str:
    return separator.join(dict.fromkeys(filter(None, texts)))
