CREATE TABLE known_copies (                         -- those that this state has written, or may replace
    name              TEXT NOT NULL,
    place             TEXT NOT NULL,                -- empty: in any place
    PRIMARY KEY (name, place)
) STRICT, WITHOUT ROWID;

-- Copies with a time up to this one in their name are known without a row.
ALTER TABLE recovery ADD COLUMN known_until TEXT;
UPDATE recovery SET known_until = named_at;

-- The names of the copies that are not known, by place.
ALTER TABLE recovery ADD COLUMN newer TEXT NOT NULL DEFAULT '{}';
