CREATE TABLE temporary_options (                    -- of a guest's volumes, for a backup or a migration
    vmid              INTEGER NOT NULL,
    key               TEXT NOT NULL,                -- mp0
    name              TEXT NOT NULL,                -- backup
    value             TEXT NOT NULL,
    original          TEXT,                         -- NULL: the owner has not set it
    PRIMARY KEY (vmid, key, name)
) STRICT;
