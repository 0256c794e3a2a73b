CREATE TABLE removed_hosts (
    id                INTEGER PRIMARY KEY,          -- the one that it had in hosts
    hostname          TEXT NOT NULL,
    mac               TEXT NOT NULL,
    registered_at     TEXT NOT NULL,
    expires_at        TEXT NOT NULL,                -- of its configuration backups
    is_dated          INTEGER NOT NULL DEFAULT 0    -- expires_at comes from a clock that was not in doubt
) STRICT;

-- A configuration backup now belongs to a host, or to a removed host.
ALTER TABLE snapshots RENAME TO old_snapshots;
CREATE TABLE snapshots (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    host_id           INTEGER REFERENCES hosts (id) ON DELETE CASCADE,
    operation_id      INTEGER REFERENCES operations (id) ON DELETE SET NULL,
    taken_at          TEXT NOT NULL,
    pinned            INTEGER NOT NULL DEFAULT 0,
    facts             TEXT NOT NULL,                -- JSON
    missing           TEXT,                         -- JSON: what the new system does not have
    seal_context      TEXT,
    sealed_archive    BLOB,                         -- tar.gz
    changes           TEXT,                         -- JSON, since the one before. NULL: an operation took it
    tree_id           INTEGER REFERENCES trees (id),    -- instead of sealed_archive
    lost              TEXT NOT NULL DEFAULT '[]',   -- JSON: essential files that are gone
    held              INTEGER NOT NULL DEFAULT 0,   -- the next one has lost such files
    removed_host_id   INTEGER REFERENCES removed_hosts (id),
    CHECK ((host_id IS NULL) != (removed_host_id IS NULL))
) STRICT;
INSERT INTO sqlite_sequence SELECT 'snapshots', seq FROM sqlite_sequence WHERE name = 'old_snapshots';
INSERT INTO snapshots
SELECT id, host_id, operation_id, taken_at, pinned, facts, missing, seal_context, sealed_archive, changes,
       tree_id, lost, held, NULL
  FROM old_snapshots;
DROP TABLE old_snapshots;
CREATE UNIQUE INDEX one_pinned_snapshot_per_host ON snapshots (host_id) WHERE pinned;
