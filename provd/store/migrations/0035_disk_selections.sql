CREATE TABLE disk_selections (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL                 -- JSON: the disks that the rebuild may erase
) STRICT;
