CREATE TABLE paused_replication (                   -- jobs that provd has disabled or removed, and puts back
    vmid              INTEGER PRIMARY KEY,
    record            TEXT NOT NULL                 -- JSON
) STRICT;
