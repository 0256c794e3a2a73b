-- The operator has resumed the renewal although steps of this operation failed.
ALTER TABLE renewal_hosts ADD COLUMN accepted_operation INTEGER;
