-- In the last rebuild, the machine that gets the answer file needs no confirmation.
ALTER TABLE identities ADD COLUMN trusts_first INTEGER NOT NULL DEFAULT 0 CHECK (trusts_first IN (0, 1));
