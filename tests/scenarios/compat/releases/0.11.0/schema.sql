PRAGMA user_version = 106;
CREATE TABLE accepted_failures (                    -- updates and restarts that no longer suspend the schedule
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE
) STRICT;
CREATE TABLE accounts (                             -- of Proxmox VE, which can sign in. root@pam needs no row
    name              TEXT PRIMARY KEY,             -- user@realm
    role              TEXT NOT NULL
) STRICT;
CREATE TABLE activity (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,    -- the SSE event id
    at                TEXT NOT NULL,
    event             TEXT NOT NULL,
    level             TEXT NOT NULL CHECK (level IN ('info', 'warning', 'error')),
    message           TEXT NOT NULL,
    host_id           INTEGER,                      -- no foreign key: rows remain when the host is removed
    hostname          TEXT NOT NULL DEFAULT '',
    operation_id      INTEGER,
    before            TEXT,
    after             TEXT
, concern TEXT NOT NULL DEFAULT '') STRICT;
CREATE TABLE alarms (                               -- the concerns that were notified or accepted
    id                TEXT PRIMARY KEY,
    alarm             TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE announced_packages (                   -- pending updates that provd has notified about
    id                INTEGER PRIMARY KEY,
    package           TEXT NOT NULL UNIQUE,         -- name=version
    at                TEXT NOT NULL
) STRICT;
CREATE TABLE baselines (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    baseline          TEXT NOT NULL
) STRICT;
CREATE TABLE boot_consents (                        -- doubts about a PXE boot that the owner has accepted
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    mac               TEXT NOT NULL,
    doubt             TEXT NOT NULL,                -- the sentence that the owner was shown
    operation_id      INTEGER REFERENCES operations (id) ON DELETE SET NULL,  -- the last rebuild that relied on it
    PRIMARY KEY (host_id, doubt)
) STRICT;
CREATE TABLE boot_loaders (                         -- which boot loaders work on a host's machine
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    mac               TEXT NOT NULL,                -- the record does not apply to another machine
    record            TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE boot_once (                            -- what hosts boot at their next network boot
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    program           TEXT NOT NULL,                -- names of tools
    initrd            TEXT,
    arguments         TEXT NOT NULL,
    set_by            TEXT NOT NULL,
    set_at            TEXT NOT NULL,
    until             TEXT NOT NULL,
    started_at        TEXT                          -- when the machine got its boot script
) STRICT;
CREATE TABLE chunks (
    id                BLOB PRIMARY KEY,             -- a keyed hash of the content
    sealed            BLOB NOT NULL                 -- zlib
) STRICT;
CREATE TABLE cluster_certificates (                 -- all that the cluster of these accounts has had
    fingerprint       TEXT PRIMARY KEY
) STRICT;
CREATE TABLE cluster_members (                      -- used when the configured one is unreachable
    name              TEXT PRIMARY KEY COLLATE NOCASE,
    address           TEXT NOT NULL,
    fingerprint       TEXT NOT NULL,                -- of the certificate that its API served
    ssh_host_keys     TEXT NOT NULL DEFAULT '[]',   -- pinned at the first contact
    seen_at           TEXT NOT NULL
) STRICT;
CREATE TABLE copy_places (
    name              TEXT PRIMARY KEY,             -- of a node, or a path
    kind              TEXT NOT NULL,
    taken_at          TEXT,                         -- of its newest verified copy
    is_elsewhere      INTEGER NOT NULL,             -- it is not on provd's machine
    problem           TEXT NOT NULL                 -- of the last attempt
, is_offline INTEGER NOT NULL DEFAULT 0) STRICT;
CREATE TABLE created_cluster (                      -- by provd; at most one row
    name              TEXT NOT NULL,
    first_host        INTEGER REFERENCES hosts (id) ON DELETE SET NULL,    -- creates it. NULL: it has done so
    sealed_key        BLOB NOT NULL,                -- SSH key for its members
    sealed_token      BLOB,                         -- API token. NULL, like the rest, until the cluster exists
    address           TEXT,
    fingerprint       TEXT
, no_subscription INTEGER NOT NULL DEFAULT 0) STRICT;
CREATE TABLE departures (                           -- members that operations remove from their cluster
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    node              TEXT NOT NULL,
    nodeid            INTEGER NOT NULL,             -- reused when the host joins again
    votes             INTEGER NOT NULL,
    drain             INTEGER NOT NULL CHECK (drain IN (0, 1)),    -- enter HA maintenance first
    keep_entry        INTEGER NOT NULL CHECK (keep_entry IN (0, 1)),   -- pvecm add --force, no delnode
    -- asked: still a normal member. released: can be shut down at any time. left: removed from the cluster.
    stage             TEXT NOT NULL CHECK (stage IN ('asked', 'released', 'left'))
, guests TEXT NOT NULL DEFAULT 'stay' CHECK (guests IN ('stay', 'move', 'restart'))) STRICT;
CREATE TABLE discarded_old_data (                   -- replication may overwrite what the guest has left on the host
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    vmid              INTEGER NOT NULL,
    PRIMARY KEY (host_id, vmid)
) STRICT;
CREATE TABLE disk_selections (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL                 -- JSON: the disks that the rebuild may erase
) STRICT;
CREATE TABLE duties (
    duty              TEXT NOT NULL,
    subject           TEXT NOT NULL,                -- empty if the duty has only one
    owed_since        TEXT NOT NULL,
    tried_at          TEXT,
    succeeded_at      TEXT,
    late_since        TEXT,                         -- when provd noticed that the last success is too old
    failures          INTEGER NOT NULL,             -- in a row
    error             TEXT NOT NULL,
    PRIMARY KEY (duty, subject)
) STRICT;
CREATE TABLE first_networks (                       -- the VLAN tag and the bond for the first boot of a new system
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    network           TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE forecast_record (                      -- the marks, and what the last round has seen and notified
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    record            TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE forecasts (                            -- what would happen if a node died
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    result            TEXT NOT NULL                 -- JSON, without the marks of the owner
) STRICT;
CREATE TABLE found_guests (                         -- the guests of the cluster when a new node's plan was made
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE future_dates (                         -- backups and replicas that provd has seen before their date
    vmid              INTEGER NOT NULL,
    dated_at          TEXT NOT NULL,
    PRIMARY KEY (vmid, dated_at)
) STRICT;
CREATE TABLE guest_orders (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    orders            TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE guest_progress (                       -- how far an operation has come with each guest
    operation_id      INTEGER NOT NULL REFERENCES operations (id) ON DELETE CASCADE,
    vmid              INTEGER NOT NULL,
    stage             TEXT NOT NULL,
    node              TEXT NOT NULL,
    detail            TEXT NOT NULL,
    PRIMARY KEY (operation_id, vmid)
) STRICT;
CREATE TABLE guest_tasks (                          -- what remains to be done for the guests of a dead member
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    vmid              INTEGER NOT NULL,
    finding           TEXT NOT NULL,                -- JSON
    checked_at        TEXT NOT NULL,
    provisional       INTEGER NOT NULL,
    came_without      TEXT NOT NULL DEFAULT '',     -- keys of volumes, separated by spaces
    PRIMARY KEY (host_id, vmid)
) STRICT;
CREATE TABLE guide (                                -- the first steps on the dashboard; no row: they are open
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    choice            TEXT NOT NULL
) STRICT;
CREATE TABLE had_pools (                            -- the data pools of its profile that a host has had
    host_id           INTEGER NOT NULL,             -- also of a removed host, which can return
    kind              TEXT NOT NULL,                -- as blkid names it
    name              TEXT NOT NULL,
    PRIMARY KEY (host_id, kind, name)
) STRICT;
CREATE TABLE hand_installed (                       -- the system that an operation takes from the owner
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    system            TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE hardware (                             -- reported by each machine at its last installation
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    reported_at       TEXT NOT NULL,
    report            TEXT NOT NULL CHECK (length(report) <= 131072)
) STRICT;
CREATE TABLE hardware_history (                     -- hardware of the machines over time, a row for each difference
    id                INTEGER PRIMARY KEY,
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    first_at          TEXT NOT NULL,                -- reported for the first and last time
    last_at           TEXT NOT NULL,
    report            TEXT NOT NULL CHECK (length(report) <= 131072)
) STRICT;
CREATE TABLE holds (
    host_id           INTEGER NOT NULL,
    step              TEXT NOT NULL,                -- the unfinished step that lists it
    kind              TEXT NOT NULL,
    subject           TEXT NOT NULL,                -- 100, vm:100, or a node
    original          TEXT NOT NULL,
    operation_id      INTEGER,
    taken_in          TEXT NOT NULL DEFAULT '',     -- the step of that operation
    PRIMARY KEY (kind, subject, host_id, step),
    FOREIGN KEY (host_id, step) REFERENCES leftovers ON DELETE CASCADE ON UPDATE CASCADE
) STRICT;
CREATE TABLE hosted_members (                       -- members that have had a host
    name              TEXT PRIMARY KEY              -- in lower case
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
    host_keys         TEXT NOT NULL DEFAULT '[]'    -- OpenSSH public host keys of the current installation
, memory_mib INTEGER, armed_until TEXT, protected TEXT NOT NULL DEFAULT '', layout TEXT, address_used_at TEXT, needs TEXT, declared TEXT NOT NULL DEFAULT '{}', learned TEXT NOT NULL DEFAULT '{}', replaced_mac TEXT) STRICT;
CREATE TABLE idempotency_keys (                     -- POST requests that provd has executed, or is executing
    key               TEXT PRIMARY KEY,             -- a hash of the user and the key
    request           TEXT NOT NULL,                -- a hash of method, URL and body
    received_at       TEXT NOT NULL
) STRICT;
CREATE TABLE identities (                           -- how the machine of a host is recognized
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    known             TEXT,                         -- NULL: it was not seen yet
    confirmed         INTEGER NOT NULL DEFAULT 0 CHECK (confirmed IN (0, 1)),
    undecided         TEXT                          -- a machine that an operator may have to confirm
, trusts_first INTEGER NOT NULL DEFAULT 0 CHECK (trusts_first IN (0, 1))) STRICT;
CREATE TABLE images (                               -- installers in the state directory
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    name              TEXT NOT NULL UNIQUE,         -- of the directory, e.g. 'proxmox-ve_9.2-1'
    product           TEXT NOT NULL,                -- from the ISO: 'pve'
    release           TEXT NOT NULL,                -- '9.2-1'
    sha256            TEXT NOT NULL CHECK (length(sha256) = 64),    -- of the ISO as it was imported
    size              INTEGER NOT NULL,             -- bytes, of the ISO as it was imported
    mode_offset       INTEGER NOT NULL,             -- position of auto-installer-mode.toml in the prepared ISO
    prepared_sha256   TEXT NOT NULL CHECK (length(prepared_sha256) = 64),   -- of the ISO as it is stored
    imported_at       TEXT NOT NULL,
    is_default        INTEGER NOT NULL DEFAULT 0 CHECK (is_default IN (0, 1))
) STRICT;
CREATE TABLE inspections (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL                 -- JSON: machine, disks and lease
) STRICT;
CREATE TABLE installed_root_hashes (digest TEXT PRIMARY KEY) STRICT;
CREATE TABLE installer_logs (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    log               TEXT NOT NULL                 -- the last report of the relay, without secrets
) STRICT;
CREATE TABLE inventory_deliveries (
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    hardware_id       TEXT NOT NULL,
    delivered_at      TEXT NOT NULL
) STRICT;
CREATE TABLE inventory_entries (
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    service           TEXT NOT NULL,
    origin            TEXT NOT NULL,
    entry_id          TEXT NOT NULL,                -- JSON: a number, a text or null
    host_values       TEXT NOT NULL,                -- JSON
    since             TEXT,
    may_repeat        INTEGER NOT NULL,
    may_be_older      INTEGER NOT NULL
) STRICT;
CREATE TABLE known_copies (                         -- those that this state has written, or may replace
    name              TEXT NOT NULL,
    place             TEXT NOT NULL,                -- empty: in any place
    PRIMARY KEY (name, place)
) STRICT, WITHOUT ROWID;
CREATE TABLE known_guests (                         -- as the cluster listed them last
    vmid              INTEGER PRIMARY KEY,
    kind              TEXT NOT NULL,
    node              TEXT NOT NULL COLLATE NOCASE,
    name              TEXT NOT NULL
) STRICT;
CREATE TABLE lags (                                 -- packages that are older on a host than on other nodes
    operation_id      INTEGER NOT NULL REFERENCES operations (id) ON DELETE CASCADE,  -- which has reported it
    name              TEXT NOT NULL,
    has               TEXT NOT NULL,
    wanted            TEXT NOT NULL,
    is_accepted       INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (operation_id, name, has, wanted)
) STRICT, WITHOUT ROWID;
CREATE TABLE leftovers (
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    step              TEXT NOT NULL,                -- the name of the step that resolves it
    message           TEXT NOT NULL DEFAULT '',
    failure           TEXT NOT NULL DEFAULT '', failed_in INTEGER, listed_in INTEGER,     -- why that step failed last time
    PRIMARY KEY (host_id, step)
) STRICT;
CREATE TABLE locks (
    name              TEXT PRIMARY KEY,             -- 'host/7', or 'cluster' to add or remove a member
    operation_id      INTEGER NOT NULL REFERENCES operations (id),
    taken_at          TEXT NOT NULL
) STRICT;
CREATE TABLE member_machines (                      -- to recognize a member under another name
    name              TEXT NOT NULL COLLATE NOCASE,
    cluster           TEXT NOT NULL,
    addresses         TEXT NOT NULL,                -- JSON
    machine           TEXT NOT NULL,                -- JSON
    read_at           TEXT,
    former            INTEGER NOT NULL              -- provd no longer manages its cluster
) STRICT;
CREATE TABLE network_boots (                        -- the cards that have fetched a boot script; it outlasts the activity
    mac               TEXT PRIMARY KEY
) STRICT;
CREATE TABLE node_history (                         -- provd has not watched a node between its rows
    name              TEXT NOT NULL,                -- in lower case
    since             TEXT NOT NULL,
    until             TEXT NOT NULL,
    presence          TEXT NOT NULL,
    PRIMARY KEY (name, since)
) STRICT;
CREATE TABLE node_readings (                        -- what provd last saw of each node of the cluster
    name              TEXT PRIMARY KEY,             -- in lower case, like a host name
    reading           TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE notifications (                        -- how far the targets under `notify` have read the activity log
    target            TEXT PRIMARY KEY,
    last_id           INTEGER NOT NULL,             -- everything up to this activity row was delivered or skipped
    delivered_at      TEXT,                         -- the last success; NULL: none yet
    error             TEXT NOT NULL DEFAULT ''      -- of the last attempt; empty: it succeeded
, topics TEXT NOT NULL DEFAULT '', is_behind INTEGER NOT NULL DEFAULT 0) STRICT;
CREATE TABLE "operations" (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    host_id           INTEGER REFERENCES hosts (id) ON DELETE SET NULL,
    hostname          TEXT NOT NULL,
    kind              TEXT NOT NULL,
    started_by        TEXT NOT NULL,
    started_at        TEXT NOT NULL,
    outcome           TEXT CHECK (outcome IN ('done', 'failed', 'cancelled')),    -- NULL: active
    cause            TEXT NOT NULL DEFAULT '',
    finished_at       TEXT CHECK ((finished_at IS NULL) = (outcome IS NULL)),
    -- The secrets are deleted when the operation ends; see operation_ends.
    public_key        TEXT,
    sealed_key        BLOB,
    sealed_answer     BLOB,
    answered_at       TEXT,
    answered_to       TEXT,
    answers_served    INTEGER NOT NULL DEFAULT 0,
    management_mac    TEXT,                         -- of the NIC for the management address, from the answer file
    image_id          INTEGER                       -- no foreign key, because the image may be removed later
, evidence TEXT NOT NULL DEFAULT '[]', advice TEXT NOT NULL DEFAULT '[]', paused TEXT NOT NULL DEFAULT '', test_minutes INTEGER NOT NULL DEFAULT 0, ending TEXT CHECK (ending IN ('done', 'failed', 'cancelled')), is_first_installation INTEGER NOT NULL DEFAULT 0, unfinished_steps TEXT NOT NULL DEFAULT '[]', can_resume INTEGER NOT NULL DEFAULT 1) STRICT;
CREATE TABLE own_access (                           -- what provd knows about its access, beside created_cluster
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    user              TEXT,                         -- in the cluster. NULL: derived from the sealing key
    sealed_token      BLOB                          -- the successor of a token from a file
) STRICT;
CREATE TABLE paused_replication (                   -- jobs that provd has disabled or removed, and puts back
    vmid              INTEGER PRIMARY KEY,
    record            TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE pending_updates (
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    asked_at          TEXT NOT NULL,
    report            TEXT NOT NULL                 -- JSON: an object, or why the member did not answer
, hindered_seconds REAL, kernel TEXT NOT NULL DEFAULT '', previous_kernel TEXT NOT NULL DEFAULT '') STRICT;
CREATE TABLE pool_disks (                           -- the blank disks that the owner has confirmed for new pools
    operation_id      INTEGER NOT NULL REFERENCES operations (id) ON DELETE CASCADE,
    disk              TEXT NOT NULL,                -- its serial number, or else its device
    PRIMARY KEY (operation_id, disk)
) STRICT;
CREATE TABLE power_certificates (                   -- of BMCs, pinned at the first contact
    url               TEXT PRIMARY KEY,
    fingerprint       TEXT NOT NULL,                -- SHA-256: upper-case pairs with colons
    pinned_at         TEXT NOT NULL
) STRICT;
CREATE TABLE power_passwords (
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    driver            TEXT NOT NULL,                -- JSON: all other settings. The password is used only with these
    sealed            BLOB NOT NULL,
    PRIMARY KEY (host_id, driver)
) STRICT;
CREATE TABLE profile_steps (                        -- in order, what an operation sets up on its host
    operation_id      INTEGER NOT NULL REFERENCES operations (id) ON DELETE CASCADE,
    title             TEXT NOT NULL,
    state             TEXT NOT NULL,                -- of the host, in which provd runs the step
    outcome           TEXT CHECK (outcome IN ('done', 'failed')),    -- NULL: not run yet
    detail            TEXT NOT NULL DEFAULT '', sealed_output BLOB,
    PRIMARY KEY (operation_id, title)
) STRICT;
CREATE TABLE proven_images (                        -- by checksum, so that a new import keeps the proof
    sha256            TEXT PRIMARY KEY,
    operation_id      INTEGER NOT NULL REFERENCES operations (id),  -- the last one that has installed it
    is_wrong          INTEGER NOT NULL              -- that was a test, and it has found a wrong result
) STRICT;
CREATE TABLE recovery (
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    lineage           TEXT NOT NULL,                -- a new database never removes the copies of another one
    sealed_key        BLOB,                         -- encrypts the copies. NULL: they are off
    keyed_at          TEXT,
    declined          INTEGER NOT NULL DEFAULT 0,
    directory         TEXT NOT NULL DEFAULT '',
    named_at          TEXT,                         -- the time in the name of the last copy
    tried_at          TEXT,
    mark              TEXT NOT NULL DEFAULT '',     -- the last important change before that attempt
    notified          TEXT NOT NULL DEFAULT '',     -- the last message about a copy that is too old
    other_copies      TEXT NOT NULL DEFAULT '[]',   -- the nodes with copies of another provd
    other_access      TEXT NOT NULL DEFAULT '[]',   -- its users, tokens and keys
    sealed_former     BLOB,                         -- credentials to lock out after a recovery
    recovered_at      TEXT,
    notes             TEXT NOT NULL DEFAULT '[]'    -- of that recovery
, known_until TEXT, newer TEXT NOT NULL DEFAULT '{}') STRICT;
CREATE TABLE registrations (                        -- not yet sent to the inventory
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
CREATE TABLE rehearsals (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL
) STRICT;
CREATE TABLE removed_hosts (
    id                INTEGER PRIMARY KEY,          -- the one that it had in hosts
    hostname          TEXT NOT NULL,
    mac               TEXT NOT NULL,
    registered_at     TEXT NOT NULL,
    expires_at        TEXT NOT NULL,                -- of its configuration backups
    is_dated          INTEGER NOT NULL DEFAULT 0    -- expires_at comes from a clock that was not in doubt
) STRICT;
CREATE TABLE renewal_hosts (
    renewal_id          INTEGER NOT NULL REFERENCES renewals (id) ON DELETE CASCADE,
    position            INTEGER NOT NULL,
    host_id             INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    since_operation     INTEGER NOT NULL, accepted_operation INTEGER, baseline TEXT NOT NULL DEFAULT '{}',           -- rebuilds up to this one do not count
    PRIMARY KEY (renewal_id, host_id)
) STRICT, WITHOUT ROWID;
CREATE TABLE renewals (                             -- of the cluster; at most one without ended_at
    id                  INTEGER PRIMARY KEY,
    started_by          TEXT NOT NULL,
    started_at          TEXT NOT NULL,
    ended_at            TEXT,
    restart_guests  INTEGER NOT NULL,
    window              TEXT NOT NULL,              -- local time, 22:00-06:00. Empty: always
    paused              TEXT NOT NULL DEFAULT ''    -- why it waits for an operator
, kind TEXT NOT NULL DEFAULT 'rebuild', accept_untested TEXT NOT NULL DEFAULT '', restart_hosts INTEGER NOT NULL DEFAULT 1, shut_down_guests INTEGER NOT NULL DEFAULT 0, closes_at TEXT, accepted_troubles TEXT NOT NULL DEFAULT '[]', paused_for_troubles TEXT NOT NULL DEFAULT '[]', paused_for_operation INTEGER, after_operation INTEGER NOT NULL DEFAULT 0, last_operation INTEGER, nodes TEXT NOT NULL DEFAULT '{}', restore TEXT, keep_root_password INTEGER, timezone TEXT) STRICT;
CREATE TABLE replacements (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    replacement       TEXT NOT NULL                 -- JSON
, former TEXT) STRICT;
CREATE TABLE rescued_guests (                       -- guests that have left a dead member, until they return
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    vmid              INTEGER NOT NULL,
    record            TEXT NOT NULL,                -- JSON
    PRIMARY KEY (host_id, vmid)
) STRICT;
CREATE TABLE retries (                              -- hosts whose failed join can be tried again
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    operation_id      INTEGER NOT NULL,             -- whose SSH key the host still accepts
    public_key        TEXT NOT NULL,
    sealed_key        BLOB NOT NULL,
    expires_at        TEXT NOT NULL                 -- when the host itself removes the key
) STRICT;
CREATE TABLE return_orders (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    orders            TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE safeguards (                           -- what must hold before a member leaves
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    ceph              INTEGER NOT NULL,
    saved_settings    INTEGER NOT NULL,
    no_guests         INTEGER NOT NULL
, overridden TEXT NOT NULL DEFAULT '', given_up TEXT NOT NULL DEFAULT '', unread TEXT, stayed TEXT, archive_room INTEGER NOT NULL DEFAULT 0, unarchived TEXT, sit_out TEXT) STRICT;
CREATE TABLE scheduled_runs (                       -- one for each window in which provd has acted
    id                INTEGER PRIMARY KEY,
    opening           TEXT NOT NULL UNIQUE,         -- local time, 2026-10-25 02:00
    at                TEXT NOT NULL,
    result            TEXT NOT NULL,
    message           TEXT NOT NULL
, after_operation INTEGER NOT NULL DEFAULT 0) STRICT;
CREATE TABLE selftests (                            -- test installations, and their virtual machines
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id),
    test              TEXT NOT NULL,                -- JSON
    mac               TEXT NOT NULL UNIQUE,
    proof             TEXT,                         -- JSON. NULL: it has not passed
    keep_until        TEXT,
    is_gone           INTEGER NOT NULL DEFAULT 0,
    note              TEXT NOT NULL DEFAULT ''      -- why the machine is not destroyed
, has_ended INTEGER NOT NULL DEFAULT 0) STRICT;
CREATE TABLE servers (                              -- which guests are servers; no row: nothing was seen
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    record            TEXT NOT NULL                 -- JSON
) STRICT;
CREATE TABLE sessions (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    hash              BLOB NOT NULL UNIQUE,
    user              TEXT NOT NULL,
    role              TEXT NOT NULL,
    address           TEXT NOT NULL,
    browser           TEXT NOT NULL,
    created_at        TEXT NOT NULL,
    last_seen_at      TEXT NOT NULL
, account TEXT) STRICT;
CREATE TABLE settings (                             -- changed by administrators; the YAML files win
    key               TEXT PRIMARY KEY,             -- install.domain, server_types.compute
    value             TEXT NOT NULL,                -- JSON, with *** in place of each secret
    sealed            BLOB                          -- the whole value, if it has secrets
) STRICT;
CREATE TABLE sightings (
    mac               TEXT PRIMARY KEY,
    address           TEXT NOT NULL,
    via               TEXT NOT NULL,
    first_seen        TEXT NOT NULL,
    last_seen         TEXT NOT NULL,
    times             INTEGER NOT NULL
, firmware TEXT NOT NULL DEFAULT '', ignored INTEGER NOT NULL DEFAULT 0 CHECK (ignored IN (0, 1)), label TEXT NOT NULL DEFAULT '', model TEXT NOT NULL DEFAULT '') STRICT;
CREATE TABLE sign_in_links (
    hash              BLOB PRIMARY KEY,
    created_at        TEXT NOT NULL,
    expires_at        TEXT NOT NULL,
    used_at           TEXT
, user TEXT NOT NULL DEFAULT '', role TEXT NOT NULL DEFAULT 'admin') STRICT;
CREATE TABLE snapshots (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    host_id           INTEGER REFERENCES hosts (id) ON DELETE CASCADE,
    operation_id      INTEGER REFERENCES operations (id) ON DELETE SET NULL,
    taken_at          TEXT NOT NULL,
    pinned            INTEGER NOT NULL DEFAULT 0,
    facts             TEXT NOT NULL,                -- JSON
    missing           TEXT,                         -- JSON: what the new system does not have
    seal_context      TEXT,
    sealed_archive    BLOB,                         -- tar.gz
    changes           TEXT,                         -- JSON, since the one before. NULL: an operation took it
    tree_id           INTEGER REFERENCES trees (id),    -- instead of sealed_archive
    lost              TEXT NOT NULL DEFAULT '[]',   -- JSON: essential files that are gone
    held              INTEGER NOT NULL DEFAULT 0,   -- the next one has lost such files
    removed_host_id   INTEGER REFERENCES removed_hosts (id), has_old_form INTEGER NOT NULL DEFAULT 0,
    CHECK ((host_id IS NULL) != (removed_host_id IS NULL))
) STRICT;
CREATE TABLE spare_volumes (                        -- volumes that a rescued guest no longer uses
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    name              TEXT NOT NULL,
    record            TEXT NOT NULL,                -- JSON
    PRIMARY KEY (host_id, name)
) STRICT;
CREATE TABLE steps (
    operation_id      INTEGER NOT NULL REFERENCES operations (id) ON DELETE CASCADE,
    position          INTEGER NOT NULL,
    name              TEXT NOT NULL,
    title             TEXT NOT NULL,
    phase             TEXT NOT NULL,
    planned           INTEGER NOT NULL,
    started_at        TEXT,
    ended_at          TEXT,
    outcome           TEXT CHECK (outcome IN ('done', 'failed', 'cancelled')),
    detail            TEXT NOT NULL DEFAULT '',
    line              INTEGER,
    undone            INTEGER NOT NULL DEFAULT 0, idle INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (operation_id, name)
) STRICT, WITHOUT ROWID;
CREATE TABLE tokens (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    name              TEXT NOT NULL UNIQUE,
    hash              BLOB NOT NULL UNIQUE,
    created_at        TEXT NOT NULL,
    last_used_at      TEXT,
    revoked_at        TEXT
, role TEXT NOT NULL DEFAULT 'admin', expires_at TEXT) STRICT;
CREATE TABLE tree_chunks (
    tree_id           INTEGER NOT NULL REFERENCES trees (id) ON DELETE CASCADE,
    chunk_id          BLOB NOT NULL,
    PRIMARY KEY (tree_id, chunk_id)
) STRICT, WITHOUT ROWID;
CREATE TABLE trees (
    id                INTEGER PRIMARY KEY,          -- random
    key_id            TEXT NOT NULL,                -- tells which sealing key it needs
    sealed_root       BLOB,                         -- the IDs of the chunks that list its files. NULL: unfinished
    damaged           INTEGER NOT NULL DEFAULT 0    -- when it was read last
) STRICT;
CREATE TABLE update_results (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    result            TEXT NOT NULL,                -- JSON: see domain/cluster/update_results.py
    looks             TEXT                          -- JSON: see domain/cluster/update_looks.py
) STRICT;
CREATE TABLE update_schedule (                      -- no row: off
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    weekday           TEXT NOT NULL,
    week              TEXT NOT NULL,
    window            TEXT NOT NULL,                -- local time, 22:00-06:00
    restart_guests    INTEGER NOT NULL,
    shut_down_guests  INTEGER NOT NULL,
    restart_hosts     INTEGER NOT NULL,
    skipped           TEXT NOT NULL                 -- the window that was open when it was saved
, timezone TEXT) STRICT;
CREATE TABLE updates (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    may_restart       INTEGER NOT NULL,
    logged_lines      INTEGER NOT NULL DEFAULT 0,
    before_restart    TEXT                          -- JSON
, shut_down_guests INTEGER NOT NULL DEFAULT 0, before_apt TEXT, next_kernel TEXT NOT NULL DEFAULT '', old_kernel TEXT NOT NULL DEFAULT '', reset_helps INTEGER NOT NULL DEFAULT 0, is_scheduled INTEGER NOT NULL DEFAULT 0, unpin_kernel INTEGER NOT NULL DEFAULT 0) STRICT;
CREATE TABLE waiting_alarms (                       -- the concerns whose grace has not passed yet
    id                TEXT PRIMARY KEY,
    since             TEXT NOT NULL
) STRICT;
CREATE TABLE ways_back (                            -- old systems that a rebuild has not erased yet
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    record            TEXT NOT NULL
) STRICT;
CREATE TABLE wipes (                                -- kept as certificates, also after the host was removed
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    record            TEXT NOT NULL                 -- JSON: machine and disks
) STRICT;
CREATE INDEX activity_by_operation ON activity (operation_id, id);
CREATE INDEX activity_by_host ON activity (host_id, id);
CREATE UNIQUE INDEX one_active_operation_per_host ON operations (host_id) WHERE outcome IS NULL;
CREATE INDEX operations_by_host ON operations (host_id, id);
CREATE TRIGGER operation_begins AFTER INSERT ON operations WHEN NEW.outcome IS NULL
BEGIN
    INSERT INTO locks (name, operation_id, taken_at)
    VALUES ('host/' || NEW.host_id, NEW.id, NEW.started_at);
END;
CREATE INDEX done_rebuilds ON operations (id) WHERE kind = 'rebuild' AND outcome = 'done';
CREATE INDEX activity_state_changes ON activity (operation_id, id) WHERE before IS NOT after;
CREATE TRIGGER operation_ends AFTER UPDATE OF outcome ON operations WHEN NEW.outcome IS NOT NULL
BEGIN
    DELETE FROM locks WHERE operation_id = NEW.id;
    UPDATE operations SET sealed_key = NULL, sealed_answer = NULL, answered_to = NULL WHERE id = NEW.id;
END;
CREATE INDEX activity_by_event ON activity (operation_id, event);
CREATE INDEX operation_results ON operations (kind, outcome, started_at, finished_at);
CREATE INDEX hardware_history_by_host ON hardware_history (host_id);
CREATE TRIGGER operation_replaces_boot_once AFTER INSERT ON operations
BEGIN
    DELETE FROM boot_once WHERE host_id = NEW.host_id;
END;
CREATE UNIQUE INDEX one_default_image ON images (product) WHERE is_default = 1;
CREATE UNIQUE INDEX member_machines_by_name ON member_machines (name) WHERE NOT former;
CREATE INDEX trees_by_chunk ON tree_chunks (chunk_id);
CREATE TRIGGER boot_script_proves_network_boot AFTER INSERT ON activity WHEN NEW.event = 'host.script_fetched'
BEGIN
    INSERT OR IGNORE INTO network_boots SELECT mac FROM hosts WHERE id = NEW.host_id;
END;
CREATE INDEX open_update_results ON update_results (operation_id) WHERE looks IS NOT NULL;
CREATE INDEX boot_consents_by_operation ON boot_consents (operation_id);
CREATE INDEX answered_operations ON operations (host_id, answered_at) WHERE answered_at IS NOT NULL;
CREATE INDEX planned_steps ON steps (name) WHERE planned;
CREATE UNIQUE INDEX one_pinned_snapshot_per_host ON snapshots (host_id) WHERE pinned;
CREATE INDEX hosts_by_replaced_mac ON hosts (replaced_mac) WHERE replaced_mac IS NOT NULL;
CREATE INDEX holds_of_step ON holds (host_id, step);
