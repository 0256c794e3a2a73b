"""Gives provd its own access to an existing cluster, and takes it away again."""
