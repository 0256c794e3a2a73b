CREATE TABLE own_access (                           -- what provd knows about its access, beside created_cluster
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    user              TEXT,                         -- in the cluster. NULL: derived from the sealing key
    sealed_token      BLOB                          -- the successor of a token from a file
) STRICT;
INSERT INTO own_access (id) VALUES (1);

CREATE TABLE recovery (
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    lineage           TEXT NOT NULL,                -- a new database never removes the copies of another one
    sealed_key        BLOB,                         -- encrypts the copies. NULL: they are off
    keyed_at          TEXT,
    declined          INTEGER NOT NULL DEFAULT 0,
    directory         TEXT NOT NULL DEFAULT '',
    named_at          TEXT,                         -- the time in the name of the last copy
    tried_at          TEXT,
    mark              TEXT NOT NULL DEFAULT '',     -- the last important change before that attempt
    notified          TEXT NOT NULL DEFAULT '',     -- the last message about a copy that is too old
    other_copies      TEXT NOT NULL DEFAULT '[]',   -- the nodes with copies of another provd
    other_access      TEXT NOT NULL DEFAULT '[]',   -- its users, tokens and keys
    sealed_former     BLOB,                         -- credentials to lock out after a recovery
    recovered_at      TEXT,
    notes             TEXT NOT NULL DEFAULT '[]'    -- of that recovery
) STRICT;
INSERT INTO recovery (id, lineage) VALUES (1, hex(randomblob(8)));

CREATE TABLE copy_places (
    name              TEXT PRIMARY KEY,             -- of a node, or a path
    kind              TEXT NOT NULL,
    taken_at          TEXT,                         -- of its newest verified copy
    is_elsewhere      INTEGER NOT NULL,             -- it is not on provd's machine
    problem           TEXT NOT NULL                 -- of the last attempt
) STRICT;
