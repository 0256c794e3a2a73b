"""The SSH servers of a simulated machine."""
