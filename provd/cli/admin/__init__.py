"""The commands that lead from the installation to the first new node."""
