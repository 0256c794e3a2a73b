CREATE TABLE alarms (                               -- the concerns that were notified or accepted
    id                TEXT PRIMARY KEY,
    alarm             TEXT NOT NULL                 -- JSON
) STRICT;

-- The ID of the concern that a row is about.
ALTER TABLE activity ADD COLUMN concern TEXT NOT NULL DEFAULT '';

-- 1: the target is owed each problem that still exists.
ALTER TABLE notifications ADD COLUMN is_behind INTEGER NOT NULL DEFAULT 0;
