CREATE TABLE boot_consents (                        -- doubts about a PXE boot that the owner has accepted
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    mac               TEXT NOT NULL,
    doubt             TEXT NOT NULL,                -- the sentence that the owner was shown
    operation_id      INTEGER REFERENCES operations (id) ON DELETE SET NULL,  -- the last rebuild that relied on it
    PRIMARY KEY (host_id, doubt)
) STRICT;

CREATE INDEX boot_consents_by_operation ON boot_consents (operation_id);
