CREATE TABLE future_dates (                         -- backups and replicas that provd has seen before their date
    vmid              INTEGER NOT NULL,
    dated_at          TEXT NOT NULL,
    PRIMARY KEY (vmid, dated_at)
) STRICT;
