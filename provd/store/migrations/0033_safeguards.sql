CREATE TABLE safeguards (                           -- what must hold before a member leaves
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    ceph              INTEGER NOT NULL,
    saved_settings    INTEGER NOT NULL,
    no_guests         INTEGER NOT NULL
) STRICT;
