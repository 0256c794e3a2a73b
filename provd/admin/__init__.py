"""The administration of provd itself: its settings, its backups, the doctor's checks and the manual.

Monitoring of the cluster is in `provd.monitoring`. The pages and commands are in `provd.web` and `provd.cli`,
and the SQL is in `provd.store.admin`.
"""
