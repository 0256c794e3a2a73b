"""Holds saved files: as tar streams, in temporary files, and in the database."""
