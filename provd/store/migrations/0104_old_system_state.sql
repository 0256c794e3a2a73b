-- One state replaces the five flags of a way back. An untouched system gets a mark that no node has.
UPDATE ways_back SET record = json_remove(
    json_set(
        record,
        '$.state', CASE
            WHEN record ->> 'is_back' THEN 'back'
            WHEN record ->> 'was_seen_enabled' THEN iif(record ->> 'is_half_enabled', 'enabling', 'in_use')
            WHEN record ->> 'is_disabled' THEN 'disabled'
            WHEN record ->> 'is_half_enabled' THEN iif(
                record ->> 'operation_id' IN (SELECT id FROM operations WHERE outcome ISNULL AND ending ISNULL),
                'disabling', 'enabling')
            WHEN record ->> 'is_untouched' THEN 'untouched'
            WHEN record ->> 'rebooted_at' ISNULL THEN 'disabling'
            WHEN record ->> 'rebooted_at' < (SELECT started_at FROM operations
                                              WHERE id = record ->> 'operation_id' AND outcome ISNULL)
                THEN 'disabling'
            ELSE 'in_use'
        END,
        '$.mark', iif(record ->> 'is_untouched', CAST(record ->> 'operation_id' AS TEXT), '')
    ),
    '$.is_back', '$.was_seen_enabled', '$.is_disabled', '$.is_half_enabled', '$.is_untouched'
);

-- An only node has not left while it has a way back.
UPDATE departures SET stage = 'released'
 WHERE stage = 'left'
   AND operation_id IN (SELECT record ->> 'operation_id' FROM ways_back WHERE record ->> 'is_only_node');

-- Before 0.9.0 it had none. Such a rebuild can only be cancelled, and has not touched the old system.
UPDATE departures SET stage = 'asked'
 WHERE stage = 'left'
   AND operation_id IN (SELECT id FROM operations WHERE NOT can_resume AND answered_at ISNULL)
   AND operation_id IN (SELECT operation_id FROM steps WHERE name = 'save_cluster' AND planned)
   AND operation_id NOT IN (SELECT operation_id FROM activity WHERE event = 'disks.erasing' AND operation_id NOTNULL);
