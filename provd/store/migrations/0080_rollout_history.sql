-- The history follows the numbers of operations, because the clock can be wrong.
ALTER TABLE scheduled_runs ADD COLUMN after_operation INTEGER NOT NULL DEFAULT 0;
ALTER TABLE renewals ADD COLUMN after_operation INTEGER NOT NULL DEFAULT 0;
ALTER TABLE renewals ADD COLUMN last_operation INTEGER;             -- the newest one at its end
-- JSON: the name of each node that it was meant for, with '', 'offline' or 'left out'. It outlives the hosts.
ALTER TABLE renewals ADD COLUMN nodes TEXT NOT NULL DEFAULT '{}';

UPDATE scheduled_runs SET after_operation =
    (SELECT coalesce(max(id), 0) FROM operations WHERE started_at < scheduled_runs.at);
UPDATE renewals SET after_operation =
    (SELECT coalesce(max(id), 0) FROM operations WHERE started_at < renewals.started_at);
UPDATE renewals SET last_operation =
    (SELECT coalesce(max(id), 0) FROM operations WHERE started_at <= renewals.ended_at)
 WHERE ended_at IS NOT NULL;

WITH attempts AS (
    SELECT renewals.id AS renewal_id, host_id, hostname FROM renewals JOIN operations USING (kind)
     WHERE operations.id > after_operation AND operations.id <= coalesce(last_operation, operations.id)
), names AS (
    SELECT renewal_id, hostname FROM attempts
     UNION
    SELECT renewal_id, hostname
      FROM (SELECT renewal_id, host_id FROM renewal_hosts EXCEPT SELECT renewal_id, host_id FROM attempts)
      JOIN hosts ON id = host_id
)
UPDATE renewals SET nodes = (SELECT json_group_object(hostname, '') FROM names WHERE renewal_id = renewals.id);
