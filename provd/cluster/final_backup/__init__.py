"""Plans, checks, makes and restores the final backups of guests that stay on a node while it is installed.

Guests that migrate instead are handled in `cluster/drain`. The restore of a single guest is in
`cluster/guests`, and backups of a node's configuration are in `host_os/config_backup`.
"""
