CREATE TABLE node_readings (                        -- what provd last saw of each node of the cluster
    name              TEXT PRIMARY KEY,             -- in lower case, like a host name
    reading           TEXT NOT NULL                 -- JSON
) STRICT;
