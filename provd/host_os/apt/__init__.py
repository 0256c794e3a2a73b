"""Runs apt on a node: reads and checks what it plans, downloads and installs it, and caps its versions.

The update operation and rollouts are in `provd.updates`, and the step that matches a new node's versions is
in `provd.cluster.join`. Restoring the packages of an old system is in `provd.host_os.restore.apt`.
"""
