-- A host's page asks which settings its profiles have had, without reading all of its operations.
CREATE INDEX profile_steps_by_title ON profile_steps (title);
