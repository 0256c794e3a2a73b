CREATE TABLE duties (
    duty              TEXT NOT NULL,
    subject           TEXT NOT NULL,                -- empty if the duty has only one
    owed_since        TEXT NOT NULL,
    tried_at          TEXT,
    succeeded_at      TEXT,
    late_since        TEXT,                         -- when provd noticed that the last success is too old
    failures          INTEGER NOT NULL,             -- in a row
    error             TEXT NOT NULL,
    PRIMARY KEY (duty, subject)
) STRICT;

INSERT INTO duties
SELECT 'snapshots', hostname, coalesce(succeeded_at, tried_at), tried_at, succeeded_at, NULL, failures,
       snapshot_attempts.error
  FROM snapshot_attempts JOIN hosts ON hosts.id = host_id;
