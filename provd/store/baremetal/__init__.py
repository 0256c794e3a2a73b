"""The tables about physical machines: hardware, identity, disks, power, PXE boots and test installations.

The code that boots and switches machines is in `provd/baremetal`. The hosts themselves are in
`provd/store/hosts.py`.
"""
