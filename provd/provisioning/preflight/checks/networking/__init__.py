"""Whether the new system has its NICs and addresses, and provd can reach it."""
