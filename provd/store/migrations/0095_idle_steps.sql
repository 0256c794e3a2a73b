ALTER TABLE steps ADD COLUMN idle INTEGER NOT NULL DEFAULT 0;   -- it had nothing to do
