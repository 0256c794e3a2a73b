CREATE TABLE ways_back (                            -- old systems that a rebuild has not erased yet
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    record            TEXT NOT NULL
) STRICT;

CREATE TABLE rehearsals (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL
) STRICT;
