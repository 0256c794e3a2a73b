-- A rebuild has written the owner's kernel arguments into the same file as a profile, with the same comment.
-- The file is that of the step which has run last. A repair may have restored other files than this one.
ALTER TABLE hosts ADD COLUMN has_restored_arguments INTEGER NOT NULL DEFAULT 0;

UPDATE hosts SET has_restored_arguments = 1 WHERE 'old files' = (
    SELECT title FROM profile_steps JOIN operations ON operations.id = operation_id
     WHERE host_id = hosts.id AND profile_steps.outcome NOTNULL AND CASE title
         WHEN 'kernel arguments' THEN 1
         WHEN 'old files' THEN kind != 'repair' OR detail LIKE 'kernel arguments%'
     END
     ORDER BY operation_id DESC, profile_steps.rowid DESC LIMIT 1
);
