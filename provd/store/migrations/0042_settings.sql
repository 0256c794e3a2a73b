CREATE TABLE settings (                             -- changed by administrators; the YAML files win
    key               TEXT PRIMARY KEY,             -- install.domain, server_types.compute
    value             TEXT NOT NULL,                -- JSON, with *** in place of each secret
    sealed            BLOB                          -- the whole value, if it has secrets
) STRICT;
