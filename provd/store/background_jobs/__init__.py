"""Regular work: its table, and the loop that runs it."""
