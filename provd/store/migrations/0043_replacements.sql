ALTER TABLE snapshots ADD COLUMN changes TEXT;      -- JSON, since the one before. NULL: an operation took it

CREATE TABLE snapshot_attempts (
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    tried_at          TEXT NOT NULL,
    succeeded_at      TEXT,
    failures          INTEGER NOT NULL,             -- in a row
    error             TEXT NOT NULL
) STRICT;

CREATE TABLE replacements (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    replacement       TEXT NOT NULL                 -- JSON
) STRICT;
