ALTER TABLE renewals ADD COLUMN restore TEXT NOT NULL DEFAULT 'essentials';
