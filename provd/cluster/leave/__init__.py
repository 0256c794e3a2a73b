"""Saves a node's configuration and files, removes it from the cluster, and cleans up after it.

Its guests are moved away in `cluster/drain`, and `cluster/ok_to_stop` decides when it may leave. The
operations that use these steps are in `provisioning` and `recovery`.
"""
