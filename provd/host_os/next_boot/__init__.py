"""What the next boot of a member needs, and the way back from a kernel that does not work."""
