ALTER TABLE renewals ADD COLUMN accept_untested TEXT NOT NULL DEFAULT '';

-- The replication jobs that provd has disabled while their target is away.
CREATE TABLE suspended_jobs (
    host_id INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    job TEXT NOT NULL,
    PRIMARY KEY (host_id, job)
) STRICT, WITHOUT ROWID;
