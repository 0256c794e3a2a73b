-- The SHA-256 of each hash of root's password that was in an answer file.
CREATE TABLE installed_root_hashes (digest TEXT PRIMARY KEY) STRICT;

-- NULL: each node of the rollout gets the default.
ALTER TABLE renewals RENAME COLUMN restore TO old_restore;
ALTER TABLE renewals RENAME COLUMN keep_root_password TO old_keep_root_password;
ALTER TABLE renewals ADD COLUMN restore TEXT;
ALTER TABLE renewals ADD COLUMN keep_root_password INTEGER;
UPDATE renewals SET restore = old_restore, keep_root_password = old_keep_root_password;
ALTER TABLE renewals DROP COLUMN old_restore;
ALTER TABLE renewals DROP COLUMN old_keep_root_password;

-- The checks of each node now block what does not fit into its archive.
ALTER TABLE renewal_hosts DROP COLUMN unarchived;
