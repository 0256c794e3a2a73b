CREATE TABLE temporary_options (                    -- of a guest's volumes, for a backup or a migration
    vmid              INTEGER NOT NULL,
    key               TEXT NOT NULL,                -- mp0
    name              TEXT NOT NULL,                -- backup
    value             TEXT NOT NULL,
    original          TEXT,                         -- NULL: the owner has not set it
    PRIMARY KEY (vmid, key, name)
) STRICT;

-- 0.7.0 kept the undo of an unfinished final backup only in /etc/pve. The key `a volume` tells provd to read it there.
INSERT OR IGNORE INTO temporary_options
SELECT vmid, 'a volume', 'backup', '0', NULL FROM sitters
 WHERE json_array_length(record, '$.erased') > 0 AND coalesce(json_extract(record, '$.backup'), '') = '';

INSERT OR IGNORE INTO leftovers (host_id, step, message)
SELECT host_id, 'options_' || vmid,
       'Guest ' || vmid || ' may still have backup=0 in a volume. provd undoes that as soon as it can change the guest.'
  FROM sitters JOIN temporary_options USING (vmid);
