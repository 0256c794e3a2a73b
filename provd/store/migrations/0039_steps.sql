-- Any kind of operation is allowed, so that a new one needs no migration. See 0027_profile_operation.sql.
PRAGMA writable_schema = ON;
UPDATE sqlite_schema
   SET sql = replace(sql, ' CHECK (kind IN (''rebuild'', ''rejoin'', ''decommission'', ''profile'', ''wipe''))', '')
 WHERE type = 'table' AND name = 'operations';
PRAGMA writable_schema = RESET;

ALTER TABLE renewals ADD COLUMN kind TEXT NOT NULL DEFAULT 'rebuild';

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
    undone            INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (operation_id, name)
) STRICT, WITHOUT ROWID;

CREATE TABLE snapshots (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    operation_id      INTEGER REFERENCES operations (id) ON DELETE SET NULL,
    taken_at          TEXT NOT NULL,
    pinned            INTEGER NOT NULL DEFAULT 0,
    facts             TEXT NOT NULL,                -- JSON
    missing           TEXT,                         -- JSON: what the new system does not have
    seal_context      TEXT,
    sealed_archive    BLOB                          -- tar.gz
) STRICT;
CREATE UNIQUE INDEX one_pinned_snapshot_per_host ON snapshots (host_id) WHERE pinned;

CREATE TABLE leftovers (
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    step              TEXT NOT NULL,                -- the name of the step that resolves it
    message           TEXT NOT NULL DEFAULT '',
    failure           TEXT NOT NULL DEFAULT '',     -- why that step failed last time
    PRIMARY KEY (host_id, step)
) STRICT;

CREATE TABLE guests_away (
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    vmid              INTEGER NOT NULL,
    node              TEXT NOT NULL,
    may_restart       INTEGER NOT NULL,
    PRIMARY KEY (host_id, vmid)
) STRICT, WITHOUT ROWID;

-- The rest moves facts from operations to their hosts.
INSERT INTO snapshots (host_id, operation_id, taken_at, facts, missing, seal_context, sealed_archive)
SELECT host_id, id, coalesce(saved_at, started_at),
       json_object('membership', json_object('nodeid', nodeid, 'votes', coalesce(votes, 1), 'keep_entry', keep_entry IS 1)),
       missing, 'saved_settings/' || saved.operation_id, sealed_archive
  FROM operations LEFT JOIN departures ON departures.operation_id = id
                  LEFT JOIN saved_settings AS saved ON saved.operation_id = id
 WHERE host_id IS NOT NULL AND kind = 'rebuild' AND coalesce(node, saved_at) IS NOT NULL
 ORDER BY id;

-- Departures after which no rebuild has succeeded. `open`: the member is leaving, or has not come back.
CREATE VIEW attempts AS
SELECT departures.*, host_id, outcome,
       outcome IS NULL OR stage = 'left' AND state NOT IN ('ready', 'registered') AS open
  FROM departures JOIN operations AS one ON one.id = operation_id JOIN hosts ON hosts.id = host_id
 WHERE NOT EXISTS (SELECT * FROM operations AS later
                    WHERE later.host_id = one.host_id AND later.id >= one.id
                      AND later.outcome = 'done' AND later.kind IN ('rebuild', 'rejoin'));

UPDATE snapshots SET pinned = 1 WHERE id =
       (SELECT one.id FROM snapshots AS one JOIN attempts USING (operation_id)
         WHERE open AND one.host_id = snapshots.host_id ORDER BY seal_context IS NULL, one.id DESC LIMIT 1);

INSERT INTO guests_away
SELECT host_id, vmid, 'another member', max(guests = 'restart')
  FROM moved_guests JOIN attempts USING (operation_id) GROUP BY host_id, vmid;

INSERT INTO leftovers (host_id, step, message)
SELECT host_id, 'return_guests', 'provd has moved these guests to other members: ' || group_concat(vmid, ', ') || '.'
  FROM guests_away GROUP BY host_id
 UNION
SELECT host_id, 'end_maintenance', 'It is in HA maintenance.' FROM attempts WHERE drain AND open
 UNION
SELECT host_id, 'start_ceph', 'Its Ceph services are stopped.'
  FROM attempts JOIN profile_steps USING (operation_id) WHERE open AND title = 'stop Ceph'
 UNION
SELECT host_id, 'end_noout', 'Ceph has `noout` set for it.'
  FROM attempts JOIN profile_steps USING (operation_id) WHERE attempts.outcome IS NULL AND title = 'stop Ceph';

-- The last attempt to start Ceph decides.
CREATE VIEW ceph_starts AS
SELECT host_id, max(id), title, profile_steps.outcome
  FROM profile_steps JOIN operations ON id = operation_id
 WHERE title = 'Ceph' AND host_id IS NOT NULL GROUP BY host_id;

INSERT OR IGNORE INTO leftovers (host_id, step, message)
SELECT host_id, 'start_ceph', 'provd could not start its Ceph services.' FROM ceph_starts WHERE outcome = 'failed';

DELETE FROM leftovers WHERE step IN ('start_ceph', 'end_noout') AND host_id IN
       (SELECT host_id FROM attempts JOIN profile_steps USING (operation_id)
         WHERE attempts.outcome IS NULL AND title = 'Ceph' AND profile_steps.outcome = 'done');

DROP VIEW ceph_starts;
DROP VIEW attempts;
DROP TABLE saved_settings;
DROP TABLE moved_guests;
