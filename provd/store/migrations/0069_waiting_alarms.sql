CREATE TABLE waiting_alarms (                       -- the concerns whose grace has not passed yet
    id                TEXT PRIMARY KEY,
    since             TEXT NOT NULL
) STRICT;
