"""Reads a single node: its hardware, its installation, its packages and the services that it uses."""
