CREATE TABLE own_access (                           -- what provd knows about its access, beside created_cluster
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    user              TEXT,                         -- in the cluster. NULL: derived from the sealing key
    sealed_token      BLOB                          -- the successor of a token from a file
) STRICT;
INSERT INTO own_access (id) VALUES (1);
