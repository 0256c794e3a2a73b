"""What an operation needs to finish if provd 0.1 started it."""

import tomllib
from datetime import datetime, timedelta
from urllib.parse import parse_qs, urlsplit

from provd.domain.text.secrets import Secret
from provd.store import activity, operations
from provd.store.database import Store, copy_before_update

SCHEMA = 5

UPDATED = (
    "provd was updated from 0.1, which left no record that its database is current. An installer that has no "
    "answer file yet must be started again"
)
RECENT = timedelta(hours=1)
"""If the database was in use so shortly before, operations that cannot erase anything more continue."""

PVECM_ADD_LOG = """\
if [ -e "$d/out" ]; then
    if grep -q 'successfully added node' "$d/out"; then echo joined; else cat "$d/out" "$d/err"; fi >"$d/log"
fi"""
"""Writes the log of a join from the output of the `pvecm add` that 0.1 started in the directory $d."""


def last_activity_before_update(store: Store) -> datetime | None:
    """Return when the running operations of a database from 0.1 last logged something.

    None if the database is not from 0.1, or they have logged something since the update.
    """
    copy = copy_before_update(store.path, SCHEMA)
    if not copy.exists():
        return None
    times = store.read(
        lambda db: [
            line.at
            for operation in operations.active(db)
            for line in activity.latest(db, 1, operation_id=operation.id)
        ]
    )
    return max(times) if times and max(times).timestamp() <= copy.stat().st_mtime else None


def answer_token(answer: bytes) -> Secret | None:
    """Return the token in an answer file of 0.1, which used one random token for both URLs.

    None for newer files.
    """
    document = tomllib.loads(answer.decode())
    script, report = (
        parse_qs(urlsplit(document[section]["url"]).query).get("token")
        for section in ("first-boot", "post-installation-webhook")
    )
    return Secret(script[0]) if script and script == report else None
