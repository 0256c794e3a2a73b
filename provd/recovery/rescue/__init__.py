"""Plans how the guests of a dead node come up on the other nodes."""
