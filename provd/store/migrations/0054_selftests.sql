CREATE TABLE selftests (                            -- test installations, and their virtual machines
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id),
    test              TEXT NOT NULL,                -- JSON
    mac               TEXT NOT NULL UNIQUE,
    proof             TEXT,                         -- JSON. NULL: it has not passed
    keep_until        TEXT,
    is_gone           INTEGER NOT NULL DEFAULT 0,
    note              TEXT NOT NULL DEFAULT ''      -- why the machine is not destroyed
) STRICT;

CREATE TABLE proven_images (                        -- by checksum, so that a new import keeps the proof
    sha256            TEXT PRIMARY KEY,
    operation_id      INTEGER NOT NULL REFERENCES operations (id),  -- the last one that has installed it
    is_wrong          INTEGER NOT NULL              -- that was a test, and it has found a wrong result
) STRICT;

INSERT INTO proven_images
SELECT sha256, max(operations.id), 0 FROM operations JOIN images ON images.id = image_id
 WHERE kind IN ('rebuild', 'replacement') AND outcome = 'done'
 GROUP BY sha256;
