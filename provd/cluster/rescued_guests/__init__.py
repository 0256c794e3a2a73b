"""Records and checks what a rescued guest has left on its node, and works out how it gets that back.

The rescue is in `recovery/rescue`, and the failback operation is in `recovery/failback`. The protection of
old volumes from replication is in `cluster/old_volumes`.
"""
