-- Both are JSON lists with the keys of troubles in the cluster.
ALTER TABLE renewals ADD COLUMN accepted_troubles TEXT NOT NULL DEFAULT '[]';
ALTER TABLE renewals ADD COLUMN paused_for_troubles TEXT NOT NULL DEFAULT '[]';
-- The pause has named the failed steps of this operation.
ALTER TABLE renewals ADD COLUMN paused_for_operation INTEGER;

UPDATE renewals SET paused_for_operation = (
    SELECT max(operations.id)
      FROM renewal_hosts JOIN operations USING (host_id)
     WHERE renewal_id = renewals.id AND operations.id > since_operation
       AND (operations.kind = renewals.kind OR (operations.kind = 'rejoin' AND renewals.kind = 'rebuild'))
       AND instr(renewals.paused, operations.hostname || ' is done, but these steps failed: ') = 1
);
