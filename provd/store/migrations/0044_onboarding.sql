CREATE TABLE inspections (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL                 -- JSON: machine, disks and lease
) STRICT;

CREATE TABLE hosted_members (                       -- members that have had a host
    name              TEXT PRIMARY KEY              -- in lower case
) STRICT;

-- Hosts that were removed before stay removed.
INSERT INTO hosted_members (name) SELECT DISTINCT lower(name) FROM cluster_members;
