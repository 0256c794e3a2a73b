"""Deletes a secret while another connection, such as that of `sqlite3`, reads the database."""

import sqlite3
from contextlib import closing

SECRET = "a deleted secret"
INSERT = """INSERT INTO sightings (mac, address, via, first_seen, last_seen, times)
            VALUES (?, '', '', 't', 't', 1)"""


async def deleted_under_reader(store):
    """Store and delete the secret. Return the other connection for `with`, in its read transaction."""
    await store.write(lambda db: db.execute(INSERT, (SECRET,)))
    reader = sqlite3.connect(store.path, isolation_level=None)
    reader.execute("BEGIN")
    reader.execute("SELECT * FROM sightings").fetchall()
    store._writer.execute("PRAGMA busy_timeout = 10")
    await store.write(lambda db: db.execute("DELETE FROM sightings"), deletes_secrets=True)
    return closing(reader)


def files_with_secret(database):
    """Return the names of the database's files that contain the secret."""
    paths = database.parent.glob(f"{database.name}*")
    return [path.name for path in paths if SECRET.encode() in path.read_bytes()]
