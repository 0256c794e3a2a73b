-- 0.9.0 forgot the hold on the guests of an only node with the answer file, also if its old system survived.
INSERT OR IGNORE INTO leftovers (host_id, step, message)
SELECT hosts.id, 'release_guests',
       'If ' || hosts.hostname || ' still has its old system, that starts no guest at boot. A new installation '
       || 'ends this hold. To keep that system, start it. Run `provd host repair ' || hosts.hostname
       || ' --mark-ready` if the host has failed, and then `provd host repair ' || hosts.hostname || '`.'
  FROM steps
  JOIN operations ON operations.id = steps.operation_id
  JOIN hosts ON hosts.id = operations.host_id
  JOIN activity AS held ON held.operation_id = operations.id AND held.event = 'rebuild.way_back'
 WHERE steps.name = 'save_cluster' AND steps.planned AND operations.answered_at IS NOT NULL
   AND NOT EXISTS (SELECT 1 FROM activity AS later
                    WHERE later.host_id = hosts.id AND later.id > held.id
                      AND (later.after IN ('installed', 'first_boot', 'registered')
                           OR later.event = 'cluster.services_enabled'));
