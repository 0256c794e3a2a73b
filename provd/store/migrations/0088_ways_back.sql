CREATE TABLE ways_back (                            -- old systems that a rebuild has not erased yet
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    record            TEXT NOT NULL
) STRICT;

CREATE TABLE rehearsals (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL
) STRICT;

CREATE INDEX answered_operations ON operations (host_id, answered_at) WHERE answered_at IS NOT NULL;
CREATE INDEX planned_steps ON steps (name) WHERE planned;
