-- A removed host's system may still be on its disks. Of earlier ones, only the MAC address is known.
ALTER TABLE removed_hosts ADD COLUMN had_system INTEGER NOT NULL DEFAULT 1;
ALTER TABLE removed_hosts ADD COLUMN hardware TEXT;     -- JSON: its last report

-- Three states replace six flags of a disk selection, and a clearance replaces the accepted contents.
CREATE TEMP TABLE selections AS
SELECT operation_id, record FROM disk_selections
UNION ALL SELECT operation_id, record -> 'disks' FROM rehearsals;

-- After the answer file, nothing is left to ask.
UPDATE selections SET record = json_remove(record, '$.accepted')
 WHERE operation_id IN (SELECT id FROM operations WHERE outcome NOTNULL OR answered_at NOTNULL);

UPDATE selections SET record = json_remove(
    json_set(
        record,
        '$.listing', CASE
            WHEN record ->> 'boots_original' THEN 'original'
            WHEN record ->> 'expects_list' THEN 'expected'
            ELSE 'none'
        END,
        '$.pick', iif(record ->> 'only_blank', iif(record ->> 'takes_blank', 'any_blank', 'named_if_blank'), 'named'),
        '$.list_state', iif(record ->> 'current', iif(record ->> 'unlisted', 'unconfirmed', 'current'), 'outdated'),
        '$.clearance', json(iif(record ->> 'accepted' ISNULL, NULL, json_object(
            'serials', json((SELECT json_group_array(value) FROM json_each(record, '$.names')
                              WHERE value NOT LIKE '% %' AND (value NOT LIKE '/%' OR value LIKE '/dev/disk/%'))),
            'discards_system', json(iif(record ->> 'accepted' LIKE '%"guest_volumes"%', 'true', 'false')),
            'takes_unread', json(iif(record ->> 'accepted' LIKE '%"unread"%', 'true', 'false')))))
    ),
    '$.boots_original', '$.expects_list', '$.only_blank', '$.takes_blank', '$.current', '$.unlisted', '$.accepted'
);

UPDATE disk_selections SET record = selections.record
  FROM selections WHERE selections.operation_id = disk_selections.operation_id;
UPDATE rehearsals SET record = json_set(rehearsals.record, '$.disks', json(selections.record))
  FROM selections WHERE selections.operation_id = rehearsals.operation_id;
DROP TABLE selections;
