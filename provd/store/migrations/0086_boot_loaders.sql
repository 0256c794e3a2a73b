CREATE TABLE boot_loaders (                         -- which boot loaders work on a host's machine
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    mac               TEXT NOT NULL,                -- the record does not apply to another machine
    record            TEXT NOT NULL                 -- JSON
) STRICT;
