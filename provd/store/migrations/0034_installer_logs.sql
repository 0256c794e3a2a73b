CREATE TABLE installer_logs (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    log               TEXT NOT NULL                 -- the last report of the relay, without secrets
) STRICT;
