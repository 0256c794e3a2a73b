"""The copies that provd makes of itself, and the takeover from one."""
