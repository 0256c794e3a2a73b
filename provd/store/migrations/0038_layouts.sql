ALTER TABLE hosts ADD COLUMN layout TEXT;           -- JSON: how it was installed before its last rebuild
