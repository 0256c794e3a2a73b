ALTER TABLE renewals ADD COLUMN closes_at TEXT;     -- of the window of a scheduled update; NULL: it is none

CREATE TABLE update_schedule (                      -- no row: off
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    weekday           TEXT NOT NULL,
    week              TEXT NOT NULL,
    window            TEXT NOT NULL,                -- local time, 22:00-06:00
    restart_guests    INTEGER NOT NULL,
    shut_down_guests  INTEGER NOT NULL,
    restart_hosts     INTEGER NOT NULL,
    skipped           TEXT NOT NULL                 -- the window that was open when it was saved
) STRICT;

CREATE TABLE scheduled_runs (                       -- one for each window in which provd has acted
    id                INTEGER PRIMARY KEY,
    opening           TEXT NOT NULL UNIQUE,         -- local time, 2026-10-25 02:00
    at                TEXT NOT NULL,
    result            TEXT NOT NULL,
    message           TEXT NOT NULL
) STRICT;

CREATE TABLE accepted_failures (                    -- updates and restarts that no longer suspend the schedule
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE
) STRICT;

CREATE TABLE announced_packages (                   -- pending updates that provd has notified about
    id                INTEGER PRIMARY KEY,
    package           TEXT NOT NULL UNIQUE,         -- name=version
    at                TEXT NOT NULL
) STRICT;
