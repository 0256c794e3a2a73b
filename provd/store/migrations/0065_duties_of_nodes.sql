DROP TABLE snapshot_attempts;                       -- Its rows are in the table of duties.

INSERT OR IGNORE INTO duties
SELECT 'updates', hostname, asked_at, asked_at, iif(error = '', asked_at, NULL), NULL, error != '', error
  FROM (SELECT hostname, asked_at,
               iif(json_type(report) = 'text', json_extract(report, '$'),
                   coalesce(json_extract(report, '$.repository_errors[0]'),
                            json_extract(report, '$.apt_errors[0]'), '')) AS error
          FROM pending_updates JOIN hosts ON hosts.id = host_id);
