"""Models of physical machines: hardware, identity, PXE boot, power settings and disk erasure.

The servers and drivers that talk to machines are in `provd/baremetal`. The rules that select disks for an
installation are in `provd/domain/disks`.
"""
