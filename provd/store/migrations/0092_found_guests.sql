CREATE TABLE found_guests (                         -- the guests of the cluster when a new node's plan was made
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL                 -- JSON
) STRICT;
