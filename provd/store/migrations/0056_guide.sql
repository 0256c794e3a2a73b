CREATE TABLE guide (                                -- the first steps on the dashboard; no row: they are open
    id                INTEGER PRIMARY KEY CHECK (id = 1),
    choice            TEXT NOT NULL
) STRICT;
