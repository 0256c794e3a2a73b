ALTER TABLE hosts ADD COLUMN needs TEXT;             -- JSON: kernel arguments and management NIC for the installer

-- A consent is stored as the text of its doubt, which has lost this sentence.
UPDATE OR REPLACE boot_consents
   SET doubt = replace(doubt, ' Otherwise it could leave the cluster, and not be installed.', '');
