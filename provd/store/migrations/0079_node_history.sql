CREATE TABLE node_history (                         -- provd has not watched a node between its rows
    name              TEXT NOT NULL,                -- in lower case
    since             TEXT NOT NULL,
    until             TEXT NOT NULL,
    presence          TEXT NOT NULL,
    PRIMARY KEY (name, since)
) STRICT;
