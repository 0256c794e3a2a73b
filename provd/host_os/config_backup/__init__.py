"""Reads, stores and browses the configuration backups of nodes, and the archives of their other files.

`read` turns a system into `SystemFiles`. The steps that save them before a node leaves are in
`provd.cluster.leave`. Restoring them on a new system is in `provd.host_os.restore`, and the SQL is in
`provd.store.host_os`.
"""
