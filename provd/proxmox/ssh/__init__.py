"""SSH to hosts and members, and the temporary key of an operation."""
