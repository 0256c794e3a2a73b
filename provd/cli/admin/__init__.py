"""The commands that administer provd itself: setup, settings, access, doctor, manual and backups of provd.

The commands for hosts and the cluster are in the neighbouring packages, and the logic is in `provd/admin`.
"""
