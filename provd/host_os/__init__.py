"""The operating system on a node: its packages, kernels, network, Ceph services and configuration files.

Work on a whole cluster is in `provd.cluster`, and PXE boot and power control are in `provd.baremetal`. The
operations that use this package are in `provd.provisioning`, `provd.updates` and `provd.recovery`.
"""
