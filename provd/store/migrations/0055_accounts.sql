CREATE TABLE accounts (                             -- of Proxmox VE, which can sign in. root@pam needs no row
    name              TEXT PRIMARY KEY,             -- user@realm
    role              TEXT NOT NULL
) STRICT;

CREATE TABLE cluster_certificates (                 -- all that the cluster of these accounts has had
    fingerprint       TEXT PRIMARY KEY
) STRICT;

ALTER TABLE sessions ADD COLUMN account TEXT;       -- NULL: it began with a sign-in link
