ALTER TABLE leftovers ADD COLUMN listed_in INTEGER;   -- the operation that ran on the host when it was last written
ALTER TABLE operations ADD COLUMN unfinished_steps TEXT NOT NULL DEFAULT '[]';   -- JSON: what it left at its end
