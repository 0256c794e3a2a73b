ALTER TABLE operations ADD COLUMN is_first_installation INTEGER NOT NULL DEFAULT 0;
