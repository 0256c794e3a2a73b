"""The tables about the system on a node: configuration backups, archives, their content, and profile steps.

The code that reads, restores and sets up that system is in `provd/host_os`.
"""
