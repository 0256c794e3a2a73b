CREATE TABLE inventory_entries (
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    service           TEXT NOT NULL,
    origin            TEXT NOT NULL,
    entry_id          TEXT NOT NULL,                -- JSON: a number, a text or null
    host_values       TEXT NOT NULL,                -- JSON
    since             TEXT,
    may_repeat        INTEGER NOT NULL,
    may_be_older      INTEGER NOT NULL
) STRICT;
