"""Runs apt on a node: reads and checks what it plans, downloads and installs it, and caps its versions.

The update operation and rollouts are in `provd.updates`. Restoring the packages of an old system is in
`provd.host_os.restore.apt`.
"""
