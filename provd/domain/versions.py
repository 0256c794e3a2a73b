"""Versions of stored values, so that a change that was prepared earlier cannot overwrite a later one.

The API sends a version as `ETag`, and takes it back as `If-Match` (RFC 9110 §13.1.1).
"""

import json
import re
from hashlib import blake2b

from provd.domain.errors import Changed

UNSET = "unset"
"""The version of a value that is not stored."""


def version_of(value: object) -> str:
    """Return a short hash of a plain value. Other objects count with their `repr`."""
    if value is None:
        return UNSET
    return blake2b(json.dumps(value, sort_keys=True, default=repr).encode(), digest_size=12).hexdigest()


def check_version(if_match: str | None, *current: str) -> None:
    """Raise `Changed` if there is a header `If-Match`, and it lists none of the `current` versions.

    Call it in the transaction that writes. A weak tag counts, because a proxy that compresses makes it weak.
    """
    if if_match not in (None, "*") and set(current).isdisjoint(re.findall(r'"([^"]*)"', if_match or "")):
        raise Changed("nothing was saved: this has changed since you read it. Read it again for its ETag")
