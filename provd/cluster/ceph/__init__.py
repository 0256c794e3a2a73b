"""The steps that stop a node's Ceph services before it leaves, and start them again afterwards.

The Ceph commands themselves are in `host_os/ceph`. The check whether Ceph can do without a node is in
`cluster/ok_to_stop`.
"""
