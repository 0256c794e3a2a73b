"""Restores the files, packages, network and mounts of a node's old system on its new one.

A `Plan` decides what is restored. `preview` describes it before the rebuild, `actions` carry it out, and
`compare` verifies the result. Reading and storing the old system is in `provd.host_os.config_backup`, and the
steps of a rebuild are in `provd.provisioning.rebuild`.
"""
