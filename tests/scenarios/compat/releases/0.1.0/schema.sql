PRAGMA user_version = 5;
CREATE TABLE activity (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,    -- the SSE event id
    at                TEXT NOT NULL,
    event             TEXT NOT NULL,
    level             TEXT NOT NULL CHECK (level IN ('info', 'warning', 'error')),
    message           TEXT NOT NULL,
    host_id           INTEGER,                      -- no foreign key: history outlives what it tells of
    hostname          TEXT NOT NULL DEFAULT '',
    operation_id      INTEGER,
    before            TEXT,
    after             TEXT
) STRICT;
CREATE TABLE cluster_members (                      -- whom to ask when the configured one is away
    name              TEXT PRIMARY KEY COLLATE NOCASE,
    address           TEXT NOT NULL,
    fingerprint       TEXT NOT NULL,                -- of the certificate that its API served
    ssh_host_keys     TEXT NOT NULL DEFAULT '[]',   -- pinned at the first contact
    seen_at           TEXT NOT NULL
) STRICT;
CREATE TABLE departures (                           -- members that operations take out of their cluster
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    node              TEXT NOT NULL,
    nodeid            INTEGER NOT NULL,             -- to be given back to it
    votes             INTEGER NOT NULL,
    drain             INTEGER NOT NULL CHECK (drain IN (0, 1)),    -- into HA maintenance first
    keep_entry        INTEGER NOT NULL CHECK (keep_entry IN (0, 1)),   -- pvecm add --force, no delnode
    -- asked: works as it did. released: may go away at any moment. left: struck out of the cluster.
    stage             TEXT NOT NULL CHECK (stage IN ('asked', 'released', 'left'))
) STRICT;
CREATE TABLE hardware (                             -- what a machine told of itself when it was installed last
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    reported_at       TEXT NOT NULL,
    report            TEXT NOT NULL CHECK (length(report) <= 131072)
) STRICT;
CREATE TABLE hosts (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    hostname          TEXT NOT NULL UNIQUE COLLATE NOCASE,
    mac               TEXT NOT NULL UNIQUE CHECK (mac = lower(mac) AND length(mac) = 17),
    server_type       TEXT NOT NULL,
    options           TEXT NOT NULL DEFAULT '{}',
    state             TEXT NOT NULL CHECK (state IN ('registered', 'pxe_ready', 'pxe_booted', 'installing',
                                                     'installed', 'first_boot', 'joining', 'ready', 'failed')),
    state_since       TEXT NOT NULL,
    registered_at     TEXT NOT NULL,
    ip                TEXT,
    hardware_id       TEXT,
    host_keys         TEXT NOT NULL DEFAULT '[]'    -- OpenSSH public host keys of the present installation
, memory_mib INTEGER) STRICT;
CREATE TABLE images (                               -- installers that lie under the state directory
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    name              TEXT NOT NULL UNIQUE,         -- of its directory, e.g. 'proxmox-ve_9.2-1'
    product           TEXT NOT NULL,                -- as the ISO says: 'pve'
    release           TEXT NOT NULL,                -- '9.2-1'
    sha256            TEXT NOT NULL CHECK (length(sha256) = 64),    -- of the ISO as it was imported
    size              INTEGER NOT NULL,             -- bytes, likewise
    mode_offset       INTEGER NOT NULL,             -- where auto-installer-mode.toml lies in the prepared ISO
    prepared_sha256   TEXT NOT NULL CHECK (length(prepared_sha256) = 64),   -- of the ISO as it is stored
    imported_at       TEXT NOT NULL,
    is_default        INTEGER NOT NULL DEFAULT 0 CHECK (is_default IN (0, 1))
) STRICT;
CREATE TABLE locks (
    name              TEXT PRIMARY KEY,             -- 'host/7'; 'cluster': whose turn it is to change members
    operation_id      INTEGER NOT NULL REFERENCES operations (id),
    taken_at          TEXT NOT NULL
) STRICT;
CREATE TABLE "operations" (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    host_id           INTEGER REFERENCES hosts (id) ON DELETE SET NULL,
    hostname          TEXT NOT NULL,
    kind              TEXT NOT NULL CHECK (kind IN ('rebuild', 'rejoin', 'decommission')),
    started_by        TEXT NOT NULL,
    started_at        TEXT NOT NULL,
    outcome           TEXT CHECK (outcome IN ('done', 'failed', 'cancelled')),    -- NULL: active
    detail            TEXT NOT NULL DEFAULT '',
    finished_at       TEXT CHECK ((finished_at IS NULL) = (outcome IS NULL)),
    -- What exists only while the operation does; see operation_ends.
    public_key        TEXT,
    sealed_key        BLOB,
    token_hash        BLOB,
    sealed_answer     BLOB,
    answered_at       TEXT,
    answered_to       TEXT,
    answers_served    INTEGER NOT NULL DEFAULT 0,
    management_mac    TEXT,                         -- the NIC that the answer asked to be managed by
    image_id          INTEGER                       -- what it installs, which may be removed later
) STRICT;
CREATE TABLE registrations (                        -- the outbox to the inventory
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    hardware_id       TEXT NOT NULL,
    hostname          TEXT NOT NULL,
    ip                TEXT NOT NULL,
    mac               TEXT NOT NULL,
    server_type_id    TEXT NOT NULL,
    operation_id      INTEGER,
    attempts          INTEGER NOT NULL DEFAULT 0,
    next_try_at       TEXT NOT NULL,
    last_error        TEXT NOT NULL DEFAULT ''
) STRICT;
CREATE TABLE retries (                              -- hosts whose failed join can be tried again
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    operation_id      INTEGER NOT NULL,             -- whose key still opens the host
    public_key        TEXT NOT NULL,
    sealed_key        BLOB NOT NULL,
    expires_at        TEXT NOT NULL                 -- the host itself forgets the key then
) STRICT;
CREATE TABLE sessions (
    hash              BLOB PRIMARY KEY,
    created_at        TEXT NOT NULL,
    last_seen_at      TEXT NOT NULL
) STRICT;
CREATE TABLE sightings (
    mac               TEXT PRIMARY KEY,
    address           TEXT NOT NULL,
    via               TEXT NOT NULL,
    first_seen        TEXT NOT NULL,
    last_seen         TEXT NOT NULL,
    times             INTEGER NOT NULL
, firmware TEXT NOT NULL DEFAULT '', ignored INTEGER NOT NULL DEFAULT 0 CHECK (ignored IN (0, 1))) STRICT;
CREATE TABLE sign_in_links (
    hash              BLOB PRIMARY KEY,
    created_at        TEXT NOT NULL,
    expires_at        TEXT NOT NULL,
    used_at           TEXT
) STRICT;
CREATE TABLE tokens (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    name              TEXT NOT NULL UNIQUE,
    hash              BLOB NOT NULL UNIQUE,
    created_at        TEXT NOT NULL,
    last_used_at      TEXT,
    revoked_at        TEXT
) STRICT;
CREATE INDEX activity_by_operation ON activity (operation_id, id);
CREATE INDEX activity_by_host ON activity (host_id, id);
CREATE UNIQUE INDEX one_default_image ON images (is_default) WHERE is_default = 1;
CREATE UNIQUE INDEX one_active_operation_per_host ON operations (host_id) WHERE outcome IS NULL;
CREATE INDEX operations_by_host ON operations (host_id, id);
CREATE TRIGGER operation_begins AFTER INSERT ON operations WHEN NEW.outcome IS NULL
BEGIN
    INSERT INTO locks (name, operation_id, taken_at)
    VALUES ('host/' || NEW.host_id, NEW.id, NEW.started_at);
END;
CREATE TRIGGER operation_ends AFTER UPDATE OF outcome ON operations WHEN NEW.outcome IS NOT NULL
BEGIN
    DELETE FROM locks WHERE operation_id = NEW.id;
    UPDATE operations
       SET sealed_key = NULL, token_hash = NULL, sealed_answer = NULL, answered_to = NULL
     WHERE id = NEW.id;
END;
