"""Sets up an installed host as its profile describes."""
