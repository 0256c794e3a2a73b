-- The names of the checks that the operator overrode, separated by spaces.
ALTER TABLE safeguards ADD COLUMN overridden TEXT NOT NULL DEFAULT '';
