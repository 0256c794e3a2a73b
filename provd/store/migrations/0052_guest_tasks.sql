CREATE TABLE guest_tasks (                          -- what remains to be done for the guests of a dead member
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    vmid              INTEGER NOT NULL,
    finding           TEXT NOT NULL,                -- JSON
    checked_at        TEXT NOT NULL,
    provisional       INTEGER NOT NULL,
    came_without      TEXT NOT NULL DEFAULT '',     -- keys of volumes, separated by spaces
    PRIMARY KEY (host_id, vmid)
) STRICT;

CREATE TABLE guest_orders (
    operation_id      INTEGER PRIMARY KEY REFERENCES operations (id) ON DELETE CASCADE,
    orders            TEXT NOT NULL                 -- JSON
) STRICT;

ALTER TABLE replacements ADD COLUMN former TEXT;    -- JSON: the host before it got its new machine
