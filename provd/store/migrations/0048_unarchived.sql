-- JSON: the paths for which the checks found no room in the archive. NULL: no archive was promised.
ALTER TABLE safeguards ADD COLUMN unarchived TEXT;
ALTER TABLE renewal_hosts ADD COLUMN unarchived TEXT;
