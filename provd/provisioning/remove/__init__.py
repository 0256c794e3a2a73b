"""The operation that removes a host for good: from the cluster, the inventory and provd.

The steps that leave the cluster are in `cluster/leave`, and erasing disks is in `provisioning/wipe`. Deleting
only the host's record is in `provisioning/hosts`.
"""
