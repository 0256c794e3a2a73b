CREATE TABLE pending_updates (
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    asked_at          TEXT NOT NULL,
    report            TEXT NOT NULL                 -- JSON: an object, or why the member did not answer
) STRICT;

CREATE TABLE updates (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    may_restart       INTEGER NOT NULL,
    logged_lines      INTEGER NOT NULL DEFAULT 0,
    before_restart    TEXT                          -- JSON
) STRICT;

ALTER TABLE renewals ADD COLUMN restart_hosts INTEGER NOT NULL DEFAULT 1;
