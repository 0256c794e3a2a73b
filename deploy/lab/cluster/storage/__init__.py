"""Volumes with their data, the space of storages, and what replication and migration do to both."""
