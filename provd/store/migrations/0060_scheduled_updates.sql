ALTER TABLE updates ADD COLUMN is_scheduled INTEGER NOT NULL DEFAULT 0;

UPDATE updates SET is_scheduled = 1 WHERE operation_id IN (SELECT id FROM operations WHERE started_by = 'the schedule');
