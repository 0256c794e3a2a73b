-- Earlier releases kept these facts only in their messages. The sentences below are theirs.

ALTER TABLE leftovers ADD COLUMN failed_in INTEGER; -- the operation in which its step failed last

WITH RECURSIVE listed (host_id, vmid, rest) AS (
    SELECT host_id, '', rtrim(substr(message, instr(message, ':') + 1), '.') || ',' FROM leftovers
     WHERE step = 'start_guests' AND message GLOB 'These guests still have to start: *.'
    UNION ALL
    SELECT host_id, trim(substr(rest, 1, instr(rest, ',') - 1)), substr(rest, instr(rest, ',') + 1)
      FROM listed WHERE rest <> ''
)
INSERT OR IGNORE INTO owed_guests SELECT host_id, 'start_guests', vmid FROM listed WHERE vmid <> '';

CREATE TABLE lags (                                 -- packages that are older on a host than on other nodes
    operation_id      INTEGER NOT NULL REFERENCES operations (id) ON DELETE CASCADE,  -- which has reported it
    name              TEXT NOT NULL,
    has               TEXT NOT NULL,
    wanted            TEXT NOT NULL,
    is_accepted       INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (operation_id, name, has, wanted)
) STRICT, WITHOUT ROWID;

-- A window of five words moves over each error, and finds "NAME HAS instead of WANTED".
WITH RECURSIVE words (operation_id, name, has, third, fourth, wanted, rest) AS (
    SELECT operation_id, '', '', '', '', '', detail || ' ' FROM steps
     WHERE outcome = 'failed' AND detail GLOB '* instead of *'
    UNION ALL
    SELECT operation_id, has, third, fourth, wanted,
           substr(rest, 1, instr(rest, ' ') - 1), substr(rest, instr(rest, ' ') + 1)
      FROM words WHERE rest <> ''
)
INSERT OR IGNORE INTO lags
SELECT operation_id, name, has, rtrim(wanted, '.,;:)'),
       NOT EXISTS (SELECT 1 FROM leftovers WHERE host_id = operations.host_id AND step = 'match_versions')
  FROM words JOIN operations ON id = operation_id
 WHERE name IN ('pve-qemu-kvm', 'qemu-server') AND third = 'instead' AND fourth = 'of';

ALTER TABLE copy_places ADD COLUMN is_offline INTEGER NOT NULL DEFAULT 0;
UPDATE copy_places SET is_offline = 1 WHERE problem = 'it is offline';

ALTER TABLE selftests ADD COLUMN has_ended INTEGER NOT NULL DEFAULT 0;  -- its machine stopped during the test
UPDATE selftests SET has_ended = 1 WHERE operation_id IN
    (SELECT id FROM operations WHERE instr(advice, 'Check the tasks and the system log of that node.'));

UPDATE hosts SET layout = json_set(layout, '$.is_encrypted', json('true'))
 WHERE instr(layout, '"its root pool is encrypted"');
