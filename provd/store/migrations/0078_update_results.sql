-- A result stays as long as its operation, and so outlives the log. The looks go when it is final.
CREATE TABLE update_results (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    result            TEXT NOT NULL,                -- JSON: see domain/cluster/update_results.py
    looks             TEXT                          -- JSON: see domain/cluster/update_looks.py
) STRICT;
CREATE INDEX open_update_results ON update_results (operation_id) WHERE looks IS NOT NULL;
