ALTER TABLE updates ADD COLUMN unpin_kernel INTEGER NOT NULL DEFAULT 0;

-- The last two kernels that the node has run. They outlast a report that only has an error.
ALTER TABLE pending_updates ADD COLUMN kernel TEXT NOT NULL DEFAULT '';
ALTER TABLE pending_updates ADD COLUMN previous_kernel TEXT NOT NULL DEFAULT '';
UPDATE pending_updates SET kernel = coalesce(json_extract(report, '$.kernel'), '');
UPDATE pending_updates SET previous_kernel = coalesce(
    (SELECT old_kernel FROM updates JOIN operations ON id = operation_id
      WHERE operations.host_id = pending_updates.host_id AND old_kernel NOT IN ('', pending_updates.kernel)
      ORDER BY id DESC LIMIT 1), '');
