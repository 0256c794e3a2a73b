CREATE TABLE discarded_old_data (                   -- replication may overwrite what the guest has left on the host
    host_id           INTEGER NOT NULL REFERENCES hosts (id) ON DELETE CASCADE,
    vmid              INTEGER NOT NULL,
    PRIMARY KEY (host_id, vmid)
) STRICT;
