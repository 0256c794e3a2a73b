-- `options` has the options that apply. These columns say which of them the owner has declared, and which
-- address and system disks provd has learned.
ALTER TABLE hosts ADD COLUMN declared TEXT NOT NULL DEFAULT '{}';
ALTER TABLE hosts ADD COLUMN learned TEXT NOT NULL DEFAULT '{}';
-- The MAC address that the owner's file may still have, after a replacement by another machine.
ALTER TABLE hosts ADD COLUMN replaced_mac TEXT;

-- Who has set an option is unknown. As both, an address or disk stays whether or not a file has it.
UPDATE hosts SET declared = options, learned = json_patch('{}', json_object(
    'address', json(json_extract(options, '$.address')),
    'disks', json(json_extract(options, '$.disks')),
    'filesystem', json_extract(options, '$.filesystem'),
    'raid', json_extract(options, '$.raid')));

CREATE INDEX hosts_by_replaced_mac ON hosts (replaced_mac) WHERE replaced_mac IS NOT NULL;
