CREATE TABLE member_machines (                      -- to recognize a member under another name
    name              TEXT NOT NULL COLLATE NOCASE,
    cluster           TEXT NOT NULL,
    addresses         TEXT NOT NULL,                -- JSON
    machine           TEXT NOT NULL,                -- JSON
    read_at           TEXT,
    former            INTEGER NOT NULL              -- provd no longer manages its cluster
) STRICT;

CREATE UNIQUE INDEX member_machines_by_name ON member_machines (name) WHERE NOT former;
