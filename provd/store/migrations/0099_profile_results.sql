CREATE TABLE had_pools (                            -- the data pools of its profile that a host has had
    host_id           INTEGER NOT NULL,             -- also of a removed host, which can return
    kind              TEXT NOT NULL,                -- as blkid names it
    name              TEXT NOT NULL,
    PRIMARY KEY (host_id, kind, name)
) STRICT;

CREATE TABLE pool_disks (                           -- the blank disks that the owner has confirmed for new pools
    operation_id      INTEGER NOT NULL REFERENCES operations (id) ON DELETE CASCADE,
    disk              TEXT NOT NULL,                -- its serial number, or else its device
    PRIMARY KEY (operation_id, disk)
) STRICT;

ALTER TABLE profile_steps ADD COLUMN sealed_output BLOB;    -- the last lines of a script that has failed
