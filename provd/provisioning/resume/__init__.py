"""Keeps a provd with an outdated database from repeating what an operation has done since.

Pausing and resuming itself is in `provd/operations`, and restoring a backup of provd is in
`admin/self_backup`.
"""
