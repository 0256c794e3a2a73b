"""The life cycle of a host: registering, inspecting, installing, rebuilding, wiping and removing it.

PXE boot, installer images and power control are in `provd/baremetal`. Joining and leaving a cluster is in
`provd/cluster`, and replacing a dead node in `provd/recovery`.
"""
