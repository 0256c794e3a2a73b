-- What a node was when the work on it began, as JSON: see domain/cluster/baseline.py.
CREATE TABLE baselines (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    baseline          TEXT NOT NULL
) STRICT;

ALTER TABLE renewal_hosts ADD COLUMN baseline TEXT NOT NULL DEFAULT '{}';

-- For work that is under way, the last known certificate stands in.
INSERT OR IGNORE INTO baselines
SELECT operations.id, json_object('certificate', fingerprint)
  FROM operations JOIN cluster_members ON lower(name) = hostname
 WHERE outcome IS NULL;

UPDATE renewal_hosts SET baseline = coalesce(
       (SELECT json_object('certificate', fingerprint)
          FROM hosts JOIN cluster_members ON lower(name) = hostname
         WHERE hosts.id = host_id), '{}')
 WHERE renewal_id IN (SELECT id FROM renewals WHERE ended_at IS NULL);
