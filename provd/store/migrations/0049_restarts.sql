ALTER TABLE renewals ADD COLUMN shut_down_guests INTEGER NOT NULL DEFAULT 0;

ALTER TABLE updates ADD COLUMN shut_down_guests INTEGER NOT NULL DEFAULT 0;
ALTER TABLE updates ADD COLUMN before_apt TEXT;                             -- JSON: what worked
ALTER TABLE updates ADD COLUMN next_kernel TEXT NOT NULL DEFAULT '';
ALTER TABLE updates ADD COLUMN old_kernel TEXT NOT NULL DEFAULT '';         -- if the restart tries a new one
ALTER TABLE updates ADD COLUMN reset_helps INTEGER NOT NULL DEFAULT 0;      -- a reset starts the old one

CREATE TABLE owed_guests (                          -- shut down, or taken from HA, for a restart
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    step              TEXT NOT NULL,                -- which undoes that
    name              TEXT NOT NULL,                -- 100, or vm:100
    PRIMARY KEY (host_id, step, name)
) STRICT, WITHOUT ROWID;
